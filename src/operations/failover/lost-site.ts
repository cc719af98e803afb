import {
  isNonVoter,
  isProvenDead,
  list,
  type ObservedNode,
  type PlanContext,
  quorumOf,
  SilentNodes,
  type TakeoverRecord,
} from '../../cluster/index.js';
import { type AgentStatus, deployCommand, QuorateError } from '../../schema/index.js';

/** What is known of a failover before it begins. */
export interface LostSite extends Pick<TakeoverRecord, 'node' | 'number' | 'loss'> {
  /** All other nodes that have, or may have, data of the cluster. */
  readonly stale: readonly string[];
}

/** Non-voters ask the leader every second and wait a second for it: one that was heard within this time still is the leader. */
export const HEARD_MS = 4_000;

/**
 * Proves as far as possible that the leading site serves no more, and chooses the non-voter with the newest log. Pure.
 *
 * @param statuses of the agents that answer, by id
 * @param declaredLost nodes that do not run any more, as the operator says (law 9)
 * @throws QuorateError `QRT-NO-FOLLOWERS`, `QRT-FAILOVER-ALIVE` while a leader answers the operator or a non-voter,
 * `QRT-QUORUM-THERE`, `QRT-NODE-UNREACHABLE` while a voter is neither off nor declared lost, `QRT-NO-SURVIVOR`
 */
export function lostSite(
  planContext: PlanContext,
  statuses: ReadonlyMap<string, AgentStatus>,
  declaredLost: readonly string[],
): LostSite {
  const { observed, opState, desired } = planContext;
  const { environment } = desired;
  const nonVoters = observed.nodes.filter(({ id }) => isNonVoter(id, opState));
  if (!desired.nodes.some(({ id }) => isNonVoter(id, opState))) throw noNonVoters(environment);
  assertSilent(planContext, statuses);
  const voters = observed.nodes.filter((node) => !nonVoters.includes(node));
  assertDown(planContext, voters, declaredLost);
  const indexOf = ({ report }: ObservedNode) => report?.appliedIndex ?? 0;
  const isWanted = ({ id }: ObservedNode) => Number(planContext.wanted.includes(id));
  const [newest] = nonVoters
    .filter((node) => node.report?.follows === true && node.report.sealed === false && indexOf(node) > 0)
    .sort((a, b) => indexOf(b) - indexOf(a) || isWanted(b) - isWanted(a));
  if (newest === undefined) throw noSurvivor(environment);
  const notes = [...statuses.values()].flatMap((status) => status.followed ?? []);
  const known = Math.max(...notes.map(({ leader_index }) => leader_index), ...observed.nodes.map(indexOf));
  const own = statuses.get(newest.id);
  const mayHaveData = ({ id, machine, report }: ObservedNode) =>
    id !== newest.id && machine !== 'gone' && report?.hasData !== false;
  const unseen = opState.lastServers.filter(({ id }) => !observed.nodes.some((node) => node.id === id));
  return {
    node: newest.id,
    number: Math.max(own?.takeovers ?? 0, opState.takeover?.number ?? 0) + 1,
    stale: [...observed.nodes.filter(mayHaveData), ...unseen].map(({ id }) => id),
    loss: { index: indexOf(newest), entries: known - indexOf(newest), completeAt: own?.followed?.complete_at ?? null },
  };
}

/** Says what a failover loses, for the operator who has to agree to it and for the report. */
export function lossInWords({
  node,
  loss: { index, entries, completeAt },
}: Pick<TakeoverRecord, 'node' | 'loss'>): string {
  const since = completeAt === null ? 'shortly before the other site stopped responding' : `after ${completeAt}`;
  const lost =
    entries === 0
      ? 'No non-voter knows of a later entry, but'
      : `At least ${entries} ${entries === 1 ? 'entry is' : 'entries are'} lost;`;
  return [
    `${node} has the log up to entry ${index}. ${lost} any write that was acknowledged ${since} may be missing.`,
    'Credentials that were issued in that time have no lease and never expire: look for database users, cloud keys and certificates of that time, and revoke them manually.',
    'Tokens that were revoked in that time are valid again.',
  ].join('\n');
}

/** The non-voters that have heard a leader just now, by their own clocks. */
export function hearingALeader(statuses: ReadonlyMap<string, AgentStatus>): readonly string[] {
  const hears = ({ followed, agent }: AgentStatus) =>
    followed !== undefined && Date.parse(agent.time) - Date.parse(followed.heard_at) < HEARD_MS;
  return [...statuses].filter(([, status]) => hears(status)).map(([id]) => id);
}

function assertSilent({ leader, desired }: PlanContext, statuses: ReadonlyMap<string, AgentStatus>): void {
  const hearing = hearingALeader(statuses);
  if (leader === null && hearing.length === 0) return;
  throw new QuorateError(
    'QRT-FAILOVER-ALIVE',
    leader === null
      ? `a leader still answers ${list(hearing)}: only this host cannot reach it`
      : `${leader} of ${desired.environment} is the leader and serves clients; a failover is for a site that is down`,
    'A second cluster would revoke its leases. To abandon that site, switch its machines off first. Nothing was changed.',
  );
}

function assertDown(planContext: PlanContext, voters: readonly ObservedNode[], declaredLost: readonly string[]): void {
  const { observed, opState, desired } = planContext;
  const { environment } = desired;
  const known = [...observed.nodes, ...opState.lastServers].map(({ id }) => id);
  const strangers = declaredLost.filter((id) => !known.includes(id) && !opState.stale.includes(id));
  if (strangers.length > 0) {
    throw new QuorateError(
      'QRT-NOT-A-MEMBER',
      `--lost names ${list(strangers)}, which ${environment} does not have`,
      `\`quorate status ${environment}\` lists the nodes. Nothing was changed.`,
    );
  }
  const last = opState.lastServers.filter(({ voter }) => voter).map(({ id }) => id);
  const left = voters.filter(({ id, report }) => last.includes(id) && report?.hasData === true).map(({ id }) => id);
  if (left.length > 0 && left.length >= quorumOf(last.length)) {
    throw new QuorateError(
      'QRT-QUORUM-THERE',
      `the voters ${list(left)} answer and hold data: they elect a leader once they are unsealed and reach each other`,
      `${deployCommand(environment)} brings back what is missing and loses nothing. Nothing was changed.`,
    );
  }
  const unclear = voters
    .filter((node) => node.report === null && !isProvenDead(node, observed) && !declaredLost.includes(node.id))
    .map(({ id }) => id);
  if (unclear.length === 0) return;
  throw new SilentNodes(
    unclear,
    `${list(unclear)} cannot be reached and may still serve clients: the platform does not report the machines as off`,
    `Make sure that they are off or cut off from all clients, then confirm it: --lost ${[...declaredLost, ...unclear].join(' ')}. Nothing was changed.`,
  );
}

function noNonVoters(environment: string): QuorateError {
  return new QuorateError(
    'QRT-NO-FOLLOWERS',
    `the stack of ${environment} has no followers`,
    `Fail over to a standby environment (quorate failover ${environment} --to ENV2), or restore a snapshot. Nothing was changed.`,
  );
}

function noSurvivor(environment: string): QuorateError {
  return new QuorateError(
    'QRT-NO-SURVIVOR',
    `no follower of ${environment} has an unsealed engine that reports its log index`,
    `Start and unseal a follower (quorate unseal ${environment}), or restore a snapshot: quorate restore ${environment} --snapshot latest. Nothing was changed.`,
  );
}
