import { type Decision, held, type Stage, step, together, waitFor } from '../decision.js';
import { factsOf, list, nodeOf, type Situation } from '../situation.js';
import { mayRestart } from './open-joined.js';
import { hasFault } from './wake.js';

/** Delivers changed configuration. Where the engine has to restart for it, one voter restarts at a time. */
export const convergeConfiguration: Stage = (situation) => {
  const { wanted, leader, voters } = situation;
  const state = (id: string) => nodeOf(situation, id).configuration;
  const outdated = wanted.filter((id) => state(id) === 'none' || state(id) === 'outdated');
  const delivered = together(
    'restart',
    outdated,
    (node) => ({ type: 'configure', node }),
    (node) => `the configuration of ${node} has changed`,
  );
  if (delivered !== null) return delivered;
  const pending = wanted.filter((id) => state(id) === 'restart' || hasFault(situation, id, 'port'));
  const next = pending.find((id) => id !== leader) ?? pending[0];
  if (next === undefined) return null;
  if (mayRestart(situation, next) && (next !== leader || voters.length === 1 || isLeaderRested(situation))) {
    const why = state(next) === 'restart' ? 'with its new configuration' : 'again to open its cluster port';
    return step('restart', { type: 'restart', node: next }, `${next} has to start ${why}`);
  }
  return waitFor(situation, {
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
export function configureFallen(situation: Situation, nodes: readonly string[]): Decision | null {
  return together(
    'restart',
    nodes.filter((id) => {
      const { report, configuration } = nodeOf(situation, id);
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
export function startFallen(situation: Situation, nodes: readonly string[]): Decision | null {
  if (situation.desired.seal !== 'transit') return null;
  const fallen = nodes.filter((id) => {
    const isFallen = nodeOf(situation, id).report?.process === 'backing-off' && !hasFault(situation, id, 'data');
    return isFallen && !hasFault(situation, id, 'disk') && factsOf(situation, id).startAskedAt === null;
  });
  const reason = (node: string) =>
    `the engine of ${node} exits whenever it is started: it gets a new token for its seal`;
  return together('restart', fallen, (node) => ({ type: 'start', node }), reason);
}

function isLeaderRested({ facts, observed, desired, now }: Situation): boolean {
  const last = Math.max(facts.lastLeadershipMoveAt ?? 0, observed.cluster?.activeSince ?? 0);
  return now - last >= desired.timing.leadershipSpacing;
}
