import { nodeOf, type PlanContext } from '../context.js';
import { type Decision, type DraftStep, held, type Stage, step, waitFor } from '../decision.js';
import { isInSync } from '../gate.js';
import { isProvenDead } from '../node-state.js';
import { leaderProblem } from '../unanswered.js';
import { joinStep } from './join.js';
import { isReadyToJoin } from './non-member.js';
import { wakeActiveNode } from './wake.js';

/** Sets the new cluster up so that operators can log in to it; empty nodes join meanwhile. */
export const secure: Stage = (ctx) => {
  const { observed, wanted } = ctx;
  const { cluster } = observed;
  if (cluster === null) return null;
  const { active } = cluster;
  if (nodeOf(ctx, active).report?.listener === 'closed') return openLeader(ctx, active);
  if (!observed.secured) {
    const reason = 'audit comes first, then policies and logins; root is revoked as soon as it is not needed';
    const first: DraftStep = { step: { type: 'secure', node: active }, phase: 'secure', reason, parallel: 'found' };
    const joins = wanted
      .filter((id) => id !== active && isReadyToJoin(ctx, id))
      .map((id) => ({ ...joinStep(ctx, id, active), parallel: 'found' }));
    return { kind: 'steps', steps: [first, ...joins] };
  }
  return cluster.membership === null ? (wakeActiveNode(ctx) ?? unreadable(ctx)) : null;
};

/**
 * A closed listener refuses operators, so only a restart gets past this leader. It is the first node, or a joiner that
 * got its vote and won an election before it was opened. If there are clients, the other nodes get time to catch up.
 */
function openLeader(ctx: PlanContext, node: string): Decision {
  const { observed, bootstrapping } = ctx;
  const open = () => step('initialize', { type: 'open', node }, `${node} is initialized and may serve`);
  const behind = observed.nodes
    .filter((other) => other.report?.hasData !== false && !isProvenDead(other, observed) && !isInSync(other, observed))
    .map(({ id }) => id);
  if (bootstrapping || !observed.secured || behind.length === 0) return open();
  const reason = `${node} is the leader, and restarts when the other nodes are in sync`;
  return waitFor(ctx, { phase: 'join', until: 'live', nodes: behind, reason, late: open });
}

function unreadable(ctx: PlanContext): Decision {
  const { cluster } = ctx.observed;
  const { code, message, fix } = leaderProblem(ctx.observed, ctx.desired.environment, 'the members are unknown');
  return waitFor(ctx, {
    phase: 'preflight',
    until: 'leader',
    nodes: [cluster?.active ?? ''],
    reason: message,
    ...(cluster?.loginFailure?.kind === 'mfa' && { patience: 0 }),
    late: () => held(code, `${message}.`, fix),
  });
}
