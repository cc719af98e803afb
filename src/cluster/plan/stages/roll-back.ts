import { deployCommand } from '../../../schema/index.js';
import { votingOf } from '../../model/index.js';
import { list, nodeOf, type PlanContext, recordOf } from '../context.js';
import { type Decision, held, type Stage, step } from '../decision.js';
import { isPastReturn, leastToGoBackTo } from '../downgrade.js';
import { findingOf, findingsOf } from '../gate.js';
import { isProvenDead } from '../node-state.js';
import { keepsQuorumWithout } from '../quorum.js';
import { isRollout } from '../rollout.js';
import { confirmRemovals } from './confirm.js';

/** Holds the plan when an operator's rollback has become impossible: the operator did not agree to go forward. */
export const checkWayBack: Stage = ({ opState, noWayBack, desired, observed }) => {
  if (noWayBack === null || opState.rollback?.by !== 'operator' || observed.cluster?.membership == null) return null;
  return held(
    'QRT-NO-WAY-BACK',
    `The rollback cannot be finished: ${noWayBack}. Nothing more was changed.`,
    `The rollback is abandoned: ${deployCommand(desired.environment)} finishes the upgrade; quorate rollback ${desired.environment} --restore shows what a restore would lose.`,
  );
};

/** If one new node fails a gate, all new nodes are taken out again, as long as a rollback is possible (law 7). */
export const judgeNewcomers: Stage = (ctx) => {
  if (ctx.rollingBack) return null;
  const findings = [...findingsOf(ctx)];
  const { hookFinding } = ctx.opState;
  if (hookFinding !== null && isRollout(ctx)) findings.push(`the hook rejected them: ${hookFinding}`);
  if (findings.length === 0) return null;
  return takeVoteBack(ctx) ?? turnDown(ctx, findings.join('; '));
};

/**
 * Removes a replacement that failed verification after autopilot gave it a vote: a repair has no full cluster to roll
 * back to, and the node would count in the quorum and in elections (law 3).
 */
function takeVoteBack(ctx: PlanContext): Decision | null {
  const { newcomers, voters, leader, bootstrapping } = ctx;
  if (bootstrapping || isRollout(ctx) || canGoBack(ctx)) return null;
  const unconfirmed = confirmRemovals(ctx);
  if (unconfirmed !== null) return unconfirmed;
  for (const node of newcomers.filter((id) => voters.includes(id) && id !== leader)) {
    const finding = findingOf(ctx, node);
    const isKnown = nodeOf(ctx, node).report !== null;
    if (finding !== null && isKnown && keepsQuorumWithout(ctx, node))
      return step(
        'retire',
        { type: 'remove', node, finding },
        `${node} has a vote and failed verification: ${finding}`,
      );
  }
  return null;
}

/** Takes the new nodes out again if a rollback is possible; otherwise says what was found and how to continue (law 7). */
export function turnDown(ctx: PlanContext, reason: string): Decision {
  const inside = ctx.newcomers.filter((id) => ctx.members.has(id));
  if (ctx.bootstrapping || inside.length === 0) {
    const wasRemoved = ctx.newcomers.some((id) => recordOf(ctx, id).removeAskedAt !== null);
    return failed(ctx, reason, wasRemoved ? 'It was removed again.' : 'No member was touched.');
  }
  if (isPastReturn(ctx)) {
    return failed(
      ctx,
      reason,
      'A node of the new version has been the leader: finish the upgrade, or restore the snapshot.',
    );
  }
  if (!canGoBack(ctx)) return failed(ctx, reason, 'The old nodes alone are not a full cluster: finish the upgrade.');
  const nodes = ctx.desired.nodes.map(({ id }) => id).filter((id) => ctx.newcomers.includes(id));
  return step('roll-back', { type: 'roll-back', nodes, reason }, `the new nodes are rejected: ${reason}`);
}

/** Whether the old nodes are enough: all that are not verified dead are live, and they are a full cluster. */
function canGoBack(ctx: PlanContext): boolean {
  const { established, live, observed, desired, opState } = ctx;
  const left = established.filter((id) => !isProvenDead(nodeOf(ctx, id), observed));
  const asked = votingOf(
    desired.nodes.map(({ id }) => id),
    opState,
  );
  return (
    left.every((id) => live.has(id)) && votingOf(left, opState).length >= leastToGoBackTo(asked, opState.peakVoters)
  );
}

function failed(ctx: PlanContext, reason: string, where: string): Decision {
  const spent = ctx.newcomers.length === 0 ? '' : ` New nodes: ${list(ctx.newcomers)}.`;
  return held(
    'QRT-GATE-FAILED',
    `A new node failed verification: ${reason}. ${where}${spent}`,
    `Correct the image or the machine and deploy again; quorate status ${ctx.desired.environment} shows the nodes.`,
  );
}
