import * as z from 'zod';
import { toleranceInHosts } from '../cluster/index.js';

/** A node at one moment: `outside` is a machine that is not a member of the Raft configuration. */
export const nodeMoment = z.object({
  id: z.string(),
  member: z.enum(['voter', 'non-voter', 'outside']),
  /** Whether its engine answers as the active node, or as a standby that hears the active node. */
  live: z.boolean(),
  /** False while its engine does not tell its state: `live` keeps its last value. */
  told: z.boolean(),
  /** Version of its engine; null while the engine does not tell it. */
  version: z.string().nullable(),
  /** The server that it runs on; left out where nodes share none. */
  host: z.string().optional(),
});
export type NodeMoment = z.infer<typeof nodeMoment>;

/** The membership from this moment to the next, as the active node reports it, or the last known one without it. */
export const membershipMoment = z.object({
  /** Milliseconds since the epoch. */
  at: z.number(),
  leader: z.string().nullable(),
  nodes: z.array(nodeMoment),
});
export type MembershipMoment = z.infer<typeof membershipMoment>;

/** Number of voters, the quorum, and how many servers may still fail. A silent voter is not counted as lost. */
export function quorumOf({ nodes }: MembershipMoment): {
  voters: number;
  quorum: number;
  tolerance: number;
  isLost: boolean;
} {
  const voters = nodes.filter(({ member }) => member === 'voter');
  const quorum = voters.length === 0 ? 0 : Math.floor(voters.length / 2) + 1;
  const hosts = voters.filter(({ live, told }) => live || !told).map(({ host }) => host);
  const spare = toleranceInHosts(voters.length, hosts);
  return { voters: voters.length, quorum, tolerance: Math.max(0, spare), isLost: spare < 0 };
}

/** Total time, in milliseconds, in which the loss of one server could have cost the quorum. */
export function timeWithoutTolerance(moments: readonly MembershipMoment[], ended: number): number {
  return moments.reduce((total, moment, index) => {
    const { voters, tolerance } = quorumOf(moment);
    const end = Math.min(moments[index + 1]?.at ?? ended, ended);
    return voters > 0 && tolerance === 0 ? total + Math.max(0, end - moment.at) : total;
  }, 0);
}

/** The leaders in order. A node that leads several moments in a row counts once. */
export function leadersOf(moments: readonly MembershipMoment[]): string[] {
  const leaders: string[] = [];
  for (const { leader } of moments) if (leader !== null && leader !== leaders.at(-1)) leaders.push(leader);
  return leaders;
}
