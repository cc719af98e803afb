import { deployCommand } from '../../../schema/index.js';
import { votingOf } from '../../model/index.js';
import { type Decision, held, type Stage, step } from '../decision.js';
import { isPastReturn, leastToGoBackTo } from '../downgrade.js';
import { findingOf, findingsOf } from '../gate.js';
import { isProvenDead } from '../node-state.js';
import { isRollout } from '../rollout.js';
import { factsOf, list, nodeOf, type Situation } from '../situation.js';
import { keepsQuorumWithout } from '../tally.js';
import { confirmRemovals } from './confirm.js';

/** Holds the plan when an operator's rollback has become impossible: the operator did not agree to go forward. */
export const checkWayBack: Stage = ({ facts, noWayBack, desired, observed }) => {
  if (noWayBack === null || facts.rollback?.by !== 'operator' || observed.cluster?.membership == null) return null;
  return held(
    'QRT-NO-WAY-BACK',
    `The rollback cannot be finished: ${noWayBack}. Nothing more was changed.`,
    `The rollback is abandoned: ${deployCommand(desired.environment)} finishes the upgrade; quorate rollback ${desired.environment} --restore shows what a restore would lose.`,
  );
};

/** If one new node fails a gate, all new nodes are taken out again, as long as a rollback is possible (law 7). */
export const judgeNewcomers: Stage = (situation) => {
  if (situation.rollingBack) return null;
  const findings = [...findingsOf(situation)];
  const { hookFinding } = situation.facts;
  if (hookFinding !== null && isRollout(situation)) findings.push(`the hook rejected them: ${hookFinding}`);
  if (findings.length === 0) return null;
  return takeVoteBack(situation) ?? turnDown(situation, findings.join('; '));
};

/**
 * Removes a replacement that failed verification after autopilot gave it a vote: a repair has no full cluster to roll
 * back to, and the node would count in the quorum and in elections (law 3).
 */
function takeVoteBack(situation: Situation): Decision | null {
  const { newcomers, voters, leader, founding } = situation;
  if (founding || isRollout(situation) || canGoBack(situation)) return null;
  const unconfirmed = confirmRemovals(situation);
  if (unconfirmed !== null) return unconfirmed;
  for (const node of newcomers.filter((id) => voters.includes(id) && id !== leader)) {
    const finding = findingOf(situation, node);
    const isKnown = nodeOf(situation, node).report !== null;
    if (finding !== null && isKnown && keepsQuorumWithout(situation, node))
      return step(
        'retire',
        { type: 'remove', node, finding },
        `${node} has a vote and failed verification: ${finding}`,
      );
  }
  return null;
}

/** Takes the new nodes out again if a rollback is possible; otherwise says what was found and how to continue (law 7). */
export function turnDown(situation: Situation, reason: string): Decision {
  const inside = situation.newcomers.filter((id) => situation.members.has(id));
  if (situation.founding || inside.length === 0) {
    const wasRemoved = situation.newcomers.some((id) => factsOf(situation, id).removeAskedAt !== null);
    return failed(situation, reason, wasRemoved ? 'It was removed again.' : 'No member was touched.');
  }
  if (isPastReturn(situation)) {
    return failed(
      situation,
      reason,
      'A node of the new version has been the leader: finish the upgrade, or restore the snapshot.',
    );
  }
  if (!canGoBack(situation))
    return failed(situation, reason, 'The old nodes alone are not a full cluster: finish the upgrade.');
  const nodes = situation.desired.nodes.map(({ id }) => id).filter((id) => situation.newcomers.includes(id));
  return step('roll-back', { type: 'roll-back', nodes, reason }, `the new nodes are rejected: ${reason}`);
}

/** Whether the old nodes are enough: all that are not verified dead are live, and they are a full cluster. */
function canGoBack(situation: Situation): boolean {
  const { established, live, observed, desired, facts } = situation;
  const left = established.filter((id) => !isProvenDead(nodeOf(situation, id), observed));
  const asked = votingOf(
    desired.nodes.map(({ id }) => id),
    facts,
  );
  return left.every((id) => live.has(id)) && votingOf(left, facts).length >= leastToGoBackTo(asked, facts.peakVoters);
}

function failed(situation: Situation, reason: string, where: string): Decision {
  const spent = situation.newcomers.length === 0 ? '' : ` New nodes: ${list(situation.newcomers)}.`;
  return held(
    'QRT-GATE-FAILED',
    `A new node failed verification: ${reason}. ${where}${spent}`,
    `Correct the image or the machine and deploy again; quorate status ${situation.desired.environment} shows the nodes.`,
  );
}
