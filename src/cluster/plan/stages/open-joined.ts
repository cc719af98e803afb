import { quorumOf } from '../../model/index.js';
import { list, nodeOf, type PlanContext, recordOf } from '../context.js';
import { type Decision, held, type Stage, step, together, waitedFor, waitFor } from '../decision.js';
import { gateTime, isInSync } from '../gate.js';
import { isProvenDead } from '../node-state.js';
import { takesShares } from '../seal-change.js';
import { unsealOrHold } from './unseal.js';
import { awaitDisks, wakeMember } from './wake.js';

/** Brings joined nodes from their first log to a public listener and an unsealed engine. */
export const openJoined: Stage = (ctx) => {
  const arriving = ctx.wanted.filter((id) => ctx.members.has(id) && nodeOf(ctx, id).report !== null);
  const report = (id: string) => nodeOf(ctx, id).report;
  const hanging = awaitDisks(ctx, arriving);
  if (hanging !== null) return hanging;
  const bricked = arriving.filter((id) => isBricked(ctx, id));
  const reset = together(
    'join',
    bricked,
    (node) => ({ type: 'reset', node, member: true }),
    (node) => `${node} was restarted before it received any log entries and can never unseal`,
  );
  if (reset !== null) return reset;
  const closed = arriving.filter((id) => report(id)?.listener === 'closed' && report(id)?.process === 'running');
  const openable = closed.filter((id) => (report(id)?.shares ?? 0) > 0);
  const opened = open(ctx, openable);
  if (opened !== null) return opened;
  const early = closed.filter((id) => (report(id)?.shares ?? 0) === 0);
  if (early.length > 0)
    return awaitState(ctx, 'first-log', early, 'no restart before the node has received log entries');
  const sealed = arriving.filter((id) => report(id)?.sealed !== false);
  if (sealed.length === 0) return null;
  // An engine that answers nothing takes no shares either.
  const shared = sealed.filter((id) => report(id)?.sealed === true && takesShares(ctx, report(id)));
  if (shared.length > 0) return unsealOrHold(ctx, shared);
  return (
    startAgain(ctx, sealed) ??
    wakeMember(ctx, sealed) ??
    awaitState(ctx, 'unsealed', sealed, 'it unseals automatically')
  );
};

/** Restarts nodes that stay sealed for longer than auto-unseal takes, each of them once. */
function startAgain(ctx: PlanContext, sealed: readonly string[]): Decision | null {
  if (waitedFor(ctx, 'unsealed', sealed) <= ctx.desired.timing.autoUnseal) return null;
  const stuck = sealed.filter((id) => {
    const { report } = nodeOf(ctx, id);
    const untried = recordOf(ctx, id).startAskedAt === null;
    return untried && report?.process === 'running' && report.sealed === true && (report.shares ?? 0) > 0;
  });
  return together(
    'join',
    stuck,
    (node) => ({ type: 'start', node }),
    (node) => `${node} stays sealed, as if sealed manually: a restart unseals it`,
  );
}

/** Opens nodes without a vote, or that do not serve, all together; other voters one at a time. */
function open(ctx: PlanContext, openable: readonly string[]) {
  const reason = (node: string) => `${node} has received log entries: a restart with the public listener unseals it`;
  const free = openable.filter((id) => !ctx.voters.includes(id) || !ctx.live.has(id));
  const opened = together('join', free, (node) => ({ type: 'open', node }), reason);
  if (opened !== null) return opened;
  const followers = openable.filter((id) => id !== ctx.leader);
  const next = [...followers, ...openable].find((id) => mayRestart(ctx, id) || isUnusedPair(ctx, id));
  if (next !== undefined) return step('join', { type: 'open', node: next }, reason(next));
  if (openable.length === 0) return null;
  return awaitState(ctx, 'live', openable, 'a voter restarts when the others are a quorum without it');
}

/** Whether a voter may restart (law 2): all others, except dead ones, are live and in sync, and they are a quorum. */
export function mayRestart(ctx: PlanContext, id: string): boolean {
  const { voters, live, observed } = ctx;
  const others = voters.filter((voter) => voter !== id).map((voter) => nodeOf(ctx, voter));
  const steady = others.filter((node) => live.has(node.id) && isInSync(node, observed));
  const away = others.filter((node) => !steady.includes(node) && !isProvenDead(node, observed));
  return others.length === 0 || (away.length === 0 && steady.length >= quorumOf(voters.length));
}

/** Whether only two voters are left of an interrupted first deploy: one may restart, because there are no clients. */
function isUnusedPair(ctx: PlanContext, id: string): boolean {
  const { voters, live } = ctx;
  const isUnused = voters.every((voter) => nodeOf(ctx, voter).report?.admitted === false);
  return isUnused && voters.length === 2 && voters.every((voter) => voter === id || live.has(voter));
}

function isBricked(ctx: PlanContext, id: string): boolean {
  const { report } = nodeOf(ctx, id);
  if (report === null || ctx.voters.includes(id)) return false;
  const asked = recordOf(ctx, id).joinAskedAt ?? recordOf(ctx, id).memberSince;
  const late = asked !== null && ctx.now - asked > ctx.desired.timing.firstLog;
  const started = report.process === 'running' && report.restarted === true;
  return started && report.sealed === true && report.shares === 0 && late;
}

function awaitState(
  ctx: PlanContext,
  until: 'first-log' | 'unsealed' | 'live',
  nodes: readonly string[],
  what: string,
) {
  return waitFor(ctx, {
    phase: 'join',
    until,
    nodes,
    reason: `${list(nodes)}: ${what}`,
    patience: gateTime(ctx),
    late: () =>
      held(
        'QRT-NODE-SEALED',
        `${list(nodes)} did not unseal: ${nodes.map((id) => `${id} says ${nodeOf(ctx, id).report?.lastError ?? 'nothing'}`).join(', ')}.`,
        'Check that the machine reaches its seal, and that the seal still has the same key. Then deploy again.',
      ),
  });
}
