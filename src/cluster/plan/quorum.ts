import {
  NO_NODE_RECORD,
  type Observed,
  type OperationState,
  type PlanProblem,
  type Quorum,
  quorumOf,
  toleranceInHosts,
  votingOf,
} from '../model/index.js';
import { nodeOf, type PlanContext } from './context.js';
import { isInSync } from './gate.js';
import { joiningProblem } from './joining.js';

/** Once a cluster has had this many voters, law 1 keeps at least as many live, even if the quorum is smaller. */
const FLOOR = 3;

/** Voters, quorum and tolerance as they are. Before the membership can be read, the active node is the only voter. */
export function countVotes(ctx: PlanContext): Quorum {
  const { voters, live, observed } = ctx;
  if (observed.cluster !== null && observed.cluster.membership === null) return { voters: 1, quorum: 1, tolerance: 0 };
  const hosts = voters.filter((id) => live.has(id)).map((id) => nodeOf(ctx, id).host);
  return { voters: voters.length, quorum: quorumOf(voters.length), tolerance: toleranceInHosts(voters.length, hosts) };
}

/** How many live voters law 1 demands once the Raft configuration has only `voters` voters. */
function minLive(ctx: PlanContext, voters: number): number {
  const { opState, desired } = ctx;
  const meant = Math.max(
    opState.peakVoters,
    Math.min(
      votingOf(
        desired.nodes.map(({ id }) => id),
        opState,
      ).length,
      ctx.voters.length,
    ),
  );
  return Math.max(meant >= FLOOR ? FLOOR : 1, quorumOf(voters));
}

/** Whether the cluster stays within laws 1 and 3 when this server loses its vote. */
export function canLoseVote(ctx: PlanContext, id: string): boolean {
  const left = ctx.voters.filter((voter) => voter !== id);
  if (left.length === ctx.voters.length) return true;
  const alive = left.filter((voter) => ctx.live.has(voter)).length;
  return alive >= minLive(ctx, left.length);
}

/** Whether the live voters are a quorum of those that are left without this one, however few that may be. */
export function keepsQuorumWithout({ voters, live }: PlanContext, id: string): boolean {
  const left = voters.filter((voter) => voter !== id);
  return left.filter((voter) => live.has(voter)).length >= quorumOf(left.length);
}

/**
 * Whether a voter whose data is lost may leave and join again: the others are a quorum of the current voters, live and
 * in sync, so that neither the quorum nor the last good copy depends on it. Once an operation, or a broken disk would
 * be filled again and again.
 */
export function mayRejoin(ctx: PlanContext, id: string): boolean {
  const { voters, live, observed, opState, leader } = ctx;
  const able = voters.filter((voter) => voter !== id && live.has(voter) && isInSync(nodeOf(ctx, voter), observed));
  const untried = (opState.nodes[id] ?? NO_NODE_RECORD).resetAskedAt === null;
  return id !== leader && untried && able.length >= quorumOf(voters.length);
}

/** Whether a machine may be stopped permanently; when not, why. */
export type StopVerdict = { readonly may: true } | { readonly may: false; readonly problem: PlanProblem };

/**
 * Whether two reads of the active node's configuration, at least `confirmation` milliseconds apart, both lacked the
 * node. A peer removed just after its promotion can be resurrected by autopilot, so that one read proves nothing.
 */
export function isRemovalConfirmed(opState: OperationState, id: string, confirmation: number): boolean {
  const { absentSince, absentSeenAt } = opState.nodes[id] ?? NO_NODE_RECORD;
  return absentSince !== null && absentSeenAt !== null && absentSeenAt - absentSince >= confirmation;
}

/**
 * Decides for every deletion of a machine whether it may be stopped: never while it is a member (law 2).
 *
 * @param observed a new observation, with the state from `noteObservation`
 * @param confirmation least time between the two readings, milliseconds
 */
export function mayStop(id: string, observed: Observed, confirmation: number): StopVerdict {
  const { cluster, custody, opState, nodes } = observed;
  const node = nodes.find((candidate) => candidate.id === id);
  if (node?.machine === 'gone') return { may: true };
  if (opState.joining !== null) return { may: false, problem: joiningProblem(opState.joining) };
  if (opState.dissolved) return { may: true };
  // A cluster whose keys are not confirmed has never had a client: a first deploy that failed can be destroyed.
  if (custody.state === 'none' || custody.state === 'intent' || custody.state === 'reply') return { may: true };
  const membership = cluster?.membership ?? null;
  if (membership === null) {
    return no(
      'QRT-MEMBERSHIP-UNREADABLE',
      `${id} cannot be stopped: without an active node it is unknown whether it is still a member.`,
      'Bring the cluster back to an active node (quorate status shows what is missing), then try again.',
    );
  }
  const server = membership.servers.find((candidate) => candidate.id === id);
  if (server !== undefined) {
    return no(
      'QRT-STILL-MEMBER',
      `${id} cannot be stopped: it is still a ${server.voter ? 'voter' : 'non-voter'} of ${membership.servers.length} servers.`,
      'Deploy, which removes it from Raft first. If its block was removed or renamed on purpose, put the block back and deploy.',
    );
  }
  if (isRemovalConfirmed(opState, id, confirmation)) return { may: true };
  return no(
    'QRT-REMOVAL-UNCONFIRMED',
    `${id} cannot be stopped yet: its removal has to be read back twice, ${confirmation} ms apart.`,
    'Try again in a moment.',
  );
}

function no(code: PlanProblem['code'], message: string, fix: string): StopVerdict {
  return { may: false, problem: { code, message, fix } };
}
