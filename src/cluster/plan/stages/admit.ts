import { list, nodeOf, type PlanContext } from '../context.js';
import { type Decision, held, type Stage, together, waitFor } from '../decision.js';
import { isTrusted } from '../gate.js';
import { isRollout } from '../rollout.js';
import { turnDown } from './roll-back.js';
import { hasFault } from './wake.js';

/** Gives traffic to trusted nodes but non-voters. They get a vote only once the load balancer finds them healthy. */
export const admit: Stage = (ctx) => {
  const { voting, following, voters, live, desired } = ctx;
  const isReady = (id: string) => live.has(id) && isTrusted(ctx, id);
  const serving = voting.filter(isReady);
  const admitted = together(
    'admit',
    serving.filter((id) => {
      const { report } = nodeOf(ctx, id);
      return report?.admitted === false || report?.follows === true;
    }),
    (node) => ({ type: 'admit', node }),
    (node) => `${node} is verified and may receive traffic`,
  );
  const kept = together(
    'admit',
    following.filter((id) => isReady(id) && !voters.includes(id) && nodeOf(ctx, id).report?.follows !== true),
    (node) => ({ type: 'follow', node }),
    (node) => `${node} is verified; as a non-voter it gets neither traffic nor a vote`,
  );
  if (admitted !== null || kept !== null || !desired.balancer) return admitted ?? kept;
  // No deploy repairs the audit log of a member, and that must not keep it from repairing others.
  const isExcused = (id: string) => ctx.established.includes(id) && hasFault(ctx, id, 'audit');
  const unseen = serving.filter((id) => nodeOf(ctx, id).target !== 'healthy' && !isExcused(id));
  if (unseen.length === 0) return null;
  return waitFor(ctx, {
    phase: 'admit',
    until: 'healthy-target',
    nodes: unseen,
    reason: `${list(unseen)} has to pass the balancer's health check`,
    patience: desired.timing.patience + (ctx.observed.balancerDelays?.registration ?? 0),
    late: () => late(ctx, unseen),
  });
};

/** A new node that the load balancer does not find healthy fails the rollout, as one that is not in sync does. */
function late(ctx: PlanContext, unseen: readonly string[]): Decision {
  const states = unseen.map((id) => `${id} ${nodeOf(ctx, id).target}`).join(', ');
  const message = `The balancer does not find ${list(unseen)} healthy: ${states}.`;
  if (isRollout(ctx) && unseen.some((id) => ctx.newcomers.includes(id))) {
    return turnDown(ctx, `the balancer does not find them healthy: ${states}`);
  }
  return held(
    'QRT-TARGET-UNHEALTHY',
    message,
    'Check that the balancer reaches the probe port of these nodes, then deploy again.',
  );
}
