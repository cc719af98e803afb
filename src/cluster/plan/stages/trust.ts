import { list, nodeOf, type PlanContext, recordOf, verb } from '../context.js';
import { type Decision, held, type Stage, together, waitFor } from '../decision.js';
import { gateTime, isInSync, isLate, isTrusted } from '../gate.js';

/** The gates of law 5: in sync for the whole stabilization time, then a write through the node. */
export const buildTrust: Stage = (ctx) => {
  const open = ctx.newcomers.filter((id) => ctx.members.has(id) && !isTrusted(ctx, id));
  if (open.length === 0) return null;
  const steady = open.filter((id) => ctx.live.has(id) && isSteady(ctx, id));
  const proven = together(
    'trust',
    steady.filter((id) => recordOf(ctx, id).writeProvenAt === null),
    (node) => ({ type: 'prove', node }),
    (node) => `${node} is in sync; a write through it shows that it forwards`,
  );
  if (proven !== null) return proven;
  const synced = open.filter((id) => ctx.live.has(id) && isInSync(nodeOf(ctx, id), ctx.observed));
  const behind = open.filter((id) => !synced.includes(id));
  if (behind.length > 0) return gateWait(ctx, 'sync', behind, 'serve and catch up with the leader');
  return gateWait(ctx, 'stabilization', synced, 'stay in sync for a while');
};

function isSteady(ctx: PlanContext, id: string): boolean {
  const { inSyncSince } = recordOf(ctx, id);
  const { stabilization, bootstrapStabilization } = ctx.desired.timing;
  const needed = ctx.bootstrapping ? bootstrapStabilization : stabilization;
  return inSyncSince !== null && ctx.now - inSyncSince >= needed;
}

function gateWait(ctx: PlanContext, until: 'sync' | 'stabilization', nodes: readonly string[], what: string): Decision {
  return waitFor(ctx, {
    phase: until === 'sync' ? 'sync' : 'trust',
    until,
    nodes,
    reason: `${list(nodes)} ${verb(nodes, 'has', 'have')} to ${what}`,
    patience: gateTime(ctx),
    ...(nodes.some((id) => isLate(ctx, id)) ? { late: () => neverTrusted(ctx, nodes) } : {}),
  });
}

function neverTrusted(ctx: PlanContext, nodes: readonly string[]): Decision {
  return held(
    'QRT-GATE-FAILED',
    `${list(nodes)} did not pass verification in ${Math.round(gateTime(ctx) / 1000)} s.`,
    `Check \`quorate logs ${ctx.desired.environment} ${nodes[0]}\`, then deploy again.`,
  );
}
