import * as z from 'zod';

/**
 * Why a node whose machine runs takes no part in its cluster, as its agent finds out.
 *
 * - `port`: its engine does not listen on its cluster port, and would after a restart.
 * - `port-taken`: another program listens there.
 * - `log`: the log of the cluster does not reach it any more.
 * - `leader`: it finds no node that is the leader.
 * - `data`: its engine ends whenever it is started, because its data is damaged.
 * - `disk`: its disk does not answer.
 * - `unwritable`: its disk rejects writes.
 * - `connections`: its engine answers on open connections, and accepts no new ones.
 * - `clock`: its clock differs from those of a quorum.
 * - `unreached`: it is the leader, and its standbys cannot connect to its cluster port.
 * - `audit`: its engine cannot write the audit log, so it fails requests as the leader. Another node takes over.
 * - `unrecorded`: it is the leader, and a request is not answered or not recorded, for no known reason.
 */
export const faultKind = z.enum([
  'port',
  'port-taken',
  'log',
  'leader',
  'data',
  'disk',
  'unwritable',
  'connections',
  'clock',
  'unreached',
  'audit',
  'unrecorded',
]);
export type FaultKind = z.infer<typeof faultKind>;

/** One such reason, since when it lasts (ISO 8601), and what was seen. */
export const nodeFault = z.object({ kind: faultKind, since: z.string(), reason: z.string() });
export type NodeFault = z.infer<typeof nodeFault>;
