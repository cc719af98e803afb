import {
  hasUsableData,
  isNonVoter,
  list,
  type PlanContext,
  quorumOf,
  SilentNodes,
  unseenVoters,
  vaultBesideOpenBao,
} from '../../cluster/index.js';
import { deployCommand, QuorateError } from '../../schema/index.js';

/** A cluster that has too few voters left to elect a leader. */
export interface LostQuorum {
  /** The node with the newest log: it becomes the only member. */
  readonly node: string;
  /** Other nodes that still hold data; they are wiped. */
  readonly others: readonly string[];
  /** Voters that will not come back. */
  readonly lost: readonly string[];
  /** Says what may be lost, for the operator who has to agree to it. */
  readonly text: string;
}

/**
 * Finds the surviving nodes, and what may be lost by going on with the newest of them. Pure.
 *
 * @param declaredLost voters that will not come back, as the operator says (law 9). Of the nodes that answer, only those
 * of Vault in an unfinished migration to OpenBao can be declared lost. A failed joiner counts as a voter only if it is
 * declared lost.
 * @throws QuorateError `QRT-QUORUM-THERE` while a majority could elect a leader by itself, `QRT-NODE-UNREACHABLE` while
 * a voter is neither gone nor declared lost, `QRT-NO-SURVIVOR` when no engine tells how far its log goes.
 */
export function lostQuorum(planContext: PlanContext, declaredLost: readonly string[]): LostQuorum {
  const { observed, opState, leader, desired } = planContext;
  const { environment } = desired;
  const promoted = unseenVoters(observed).filter((id) => declaredLost.includes(id));
  const voters = opState.lastServers.filter(({ id, voter }) => voter || promoted.includes(id)).map(({ id }) => id);
  const holders = observed.nodes.filter(({ report }) => report?.hasData === true && report.removed !== true);
  const givenUp = vaultBesideOpenBao(observed).filter((id) => declaredLost.includes(id));
  const usable = holders.filter((node) => hasUsableData(node) && !givenUp.includes(node.id));
  const voting = usable.filter(({ id }) => voters.includes(id));
  const quorum = quorumOf(voters.length);
  if (leader !== null || voting.length >= quorum) throw stillThere(planContext, voting.length, quorum);
  // Autopilot may have promoted other joiners too after the membership was last read.
  const isOutdated = givenUp.length > 0 || promoted.length > 0;
  const members = opState.lastServers.filter(({ id }) => !isNonVoter(id, opState)).map(({ id }) => id);
  const survivors = isOutdated ? usable.filter(({ id }) => members.includes(id)) : voting;
  const lost = voters.filter((id) => !holders.some((node) => node.id === id));
  const unclear = lost.filter(
    (id) => !declaredLost.includes(id) && observed.nodes.some((node) => node.id === id && node.machine !== 'gone'),
  );
  if (unclear.length > 0) {
    throw new SilentNodes(
      unclear,
      `${list(unclear)} cannot be reached and may hold writes that nobody else has`,
      `Bring it back, and the cluster heals by itself. If it will not come back, declare it lost: quorate recover quorum ${environment} --lost ${unclear.join(' ')}.`,
    );
  }
  const [newest] = survivors
    .filter(({ report }) => report?.appliedIndex != null)
    .sort((a, b) => (b.report?.appliedIndex ?? 0) - (a.report?.appliedIndex ?? 0));
  if (newest === undefined) {
    const orNonVoters = planContext.following.length > 0 ? `run quorate failover ${environment} --to-followers, ` : '';
    throw new QuorateError(
      'QRT-NO-SURVIVOR',
      `none of ${list(voters)} has an unsealed engine that reports its log index`,
      `Unseal what is left (quorate unseal ${environment}), ${orNonVoters}or restore a snapshot: quorate restore ${environment} --snapshot latest.`,
    );
  }
  const others = holders.filter(({ id }) => id !== newest.id).map(({ id }) => id);
  const loss = { node: newest.id, others, lost };
  const failed = voters.filter((id) => !survivors.some((node) => node.id === id));
  return { ...loss, text: statement(loss, newest.report?.appliedIndex ?? 0, failed) };
}

/** @param failed voters that are lost, or cannot use their data */
function statement({ node, others, lost }: Omit<LostQuorum, 'text'>, index: number, failed: readonly string[]): string {
  return [
    `${node} continues alone with its log up to entry ${index}.`,
    `Lost permanently: every write that was acknowledged by ${list(failed)} and had not reached ${node}; their number is unknown.`,
    'Writes that were answered with an error may turn out to have been kept.',
    others.length === 0 ? '' : `${list(others)} is wiped and joins again.`,
    lost.length === 0 ? '' : `${list(lost)} must never be started again with its data.`,
  ]
    .filter((sentence) => sentence !== '')
    .join(' ');
}

function stillThere({ leader, desired }: PlanContext, alive: number, quorum: number): QuorateError {
  return new QuorateError(
    'QRT-QUORUM-THERE',
    leader === null
      ? `${alive} voters hold data and ${quorum} are needed: they elect a leader by themselves once they are unsealed and reach each other`
      : `${leader} is the leader: the quorum is not lost`,
    `${deployCommand(desired.environment)} brings back what is missing and loses nothing. Nothing was changed.`,
  );
}
