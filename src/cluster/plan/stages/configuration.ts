import { list, nodeOf, type PlanContext, recordOf } from '../context.js';
import { type Decision, held, type Stage, step, together, waitFor } from '../decision.js';
import { mayRestart } from './open-joined.js';
import { hasFault } from './wake.js';

/** Delivers changed configuration. Where the engine has to restart for it, one voter restarts at a time. */
export const convergeConfiguration: Stage = (ctx) => {
  const { wanted, leader, voters } = ctx;
  const state = (id: string) => nodeOf(ctx, id).configuration;
  const outdated = wanted.filter((id) => state(id) === 'none' || state(id) === 'outdated');
  const delivered = together(
    'restart',
    outdated,
    (node) => ({ type: 'configure', node }),
    (node) => `the configuration of ${node} has changed`,
  );
  if (delivered !== null) return delivered;
  const pending = wanted.filter((id) => state(id) === 'restart' || hasFault(ctx, id, 'port'));
  const next = pending.find((id) => id !== leader) ?? pending[0];
  if (next === undefined) return null;
  if (mayRestart(ctx, next) && (next !== leader || voters.length === 1 || isLeaderRested(ctx))) {
    const why = state(next) === 'restart' ? 'with its new configuration' : 'again to open its cluster port';
    return step('restart', { type: 'restart', node: next }, `${next} has to start ${why}`);
  }
  return waitFor(ctx, {
    phase: 'restart',
    until: next === leader ? 'leadership-spacing' : 'sync',
    nodes: voters.filter((id) => id !== next),
    reason: `${next} restarts when the others are live and in sync`,
    late: () =>
      held(
        'QRT-RESTART-HELD',
        `${list(pending)} cannot restart: the other voters are not all live and in sync.`,
        'Bring the other voters back (quorate status lists them), then deploy again.',
      ),
  });
};

/**
 * Delivers new configuration to those of these nodes whose engine ends whenever it is started with the old one. Without
 * it they would never come back, and everything that waits for them would wait forever.
 */
export function configureFallen(ctx: PlanContext, nodes: readonly string[]): Decision | null {
  return together(
    'restart',
    nodes.filter((id) => {
      const { report, configuration } = nodeOf(ctx, id);
      return report?.process === 'backing-off' && configuration === 'outdated';
    }),
    (node) => ({ type: 'configure', node }),
    (node) => `the engine of ${node} exits whenever it is started, and its configuration has changed`,
  );
}

/**
 * Starts members again, once, whose engine ends whenever it is started although nothing has changed: with a transit seal
 * they get a new token with it. The one that they had ends when a node is off for a month.
 */
export function startFallen(ctx: PlanContext, nodes: readonly string[]): Decision | null {
  if (ctx.desired.seal !== 'transit') return null;
  const fallen = nodes.filter((id) => {
    const isFallen = nodeOf(ctx, id).report?.process === 'backing-off' && !hasFault(ctx, id, 'data');
    return isFallen && !hasFault(ctx, id, 'disk') && recordOf(ctx, id).startAskedAt === null;
  });
  const reason = (node: string) =>
    `the engine of ${node} exits whenever it is started: it gets a new token for its seal`;
  return together('restart', fallen, (node) => ({ type: 'start', node }), reason);
}

function isLeaderRested({ opState, observed, desired, now }: PlanContext): boolean {
  const last = Math.max(opState.lastLeadershipMoveAt ?? 0, observed.cluster?.activeSince ?? 0);
  return now - last >= desired.timing.leadershipSpacing;
}
