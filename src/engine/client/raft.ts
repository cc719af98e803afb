import type { Readable } from 'node:stream';
import * as z from 'zod';
import { dataOf } from './answer.js';
import type { CallOptions } from './options.js';
import type { Transport } from './transport.js';

/** How a node joins. The certificate is a PEM text, not a file name. */
export interface RaftJoinRequest {
  readonly leader_api_addr: string;
  readonly leader_ca_cert?: string;
  readonly leader_tls_servername?: string;
  readonly retry?: boolean;
  /** Only for engines that have non-voters. Vault Community Edition refuses it. */
  readonly non_voter?: boolean;
}

const raftServer = z.object({
  node_id: z.string(),
  address: z.string(),
  leader: z.boolean(),
  voter: z.boolean(),
  protocol_version: z.string().optional(),
});
export type RaftServer = z.infer<typeof raftServer>;

const configurationBody = dataOf(z.object({ config: z.object({ index: z.number(), servers: z.array(raftServer) }) }));

/** Raft membership and snapshots. */
export class RaftApi {
  constructor(private readonly transport: Transport) {}

  /** Needs no token. Returns true if the node joined, now or earlier. */
  async join(body: RaftJoinRequest, options?: CallOptions): Promise<boolean> {
    const reply = z.object({ joined: z.boolean() });
    return (await this.transport.json({ method: 'POST', path: 'sys/storage/raft/join', body }, reply, options)).joined;
  }

  /** The members. Ask only a node with health code 200: others may answer from their own stale state. */
  async configuration(options?: CallOptions): Promise<readonly RaftServer[]> {
    const path = 'sys/storage/raft/configuration';
    return (await this.transport.json({ method: 'GET', path }, configurationBody, options)).config.servers;
  }

  /** Also accepts unknown ids, and a newly promoted voter may come back: read the configuration afterwards, twice. */
  removePeer(nodeId: string, options?: CallOptions): Promise<void> {
    return this.peer('remove-peer', nodeId, options);
  }

  /** OpenBao only. The engine answers at once and promotes the node at autopilot's next run. */
  promote(nodeId: string, options?: CallOptions): Promise<void> {
    return this.peer('promote', nodeId, options);
  }

  /** OpenBao only. For the leader, the engine records the request, and the next leader carries it out. */
  demote(nodeId: string, options?: CallOptions): Promise<void> {
    return this.peer('demote', nodeId, options);
  }

  /** Streams a snapshot from the active node. The caller has to check it: a truncated one ends like a complete one. */
  snapshot(options?: CallOptions): Promise<Readable> {
    return this.transport.download({ method: 'GET', path: 'sys/storage/raft/snapshot' }, options);
  }

  /**
   * The engine answers before the restore is complete. `force` accepts another cluster's snapshot: isolate the copy
   * from the original cluster.
   */
  snapshotRestore(archive: Readable, restore: { readonly force: boolean }, options?: CallOptions): Promise<void> {
    const path = restore.force ? 'sys/storage/raft/snapshot-force' : 'sys/storage/raft/snapshot';
    return this.transport.upload({ method: 'POST', path }, archive, options);
  }

  private peer(verb: string, nodeId: string, options: CallOptions | undefined): Promise<void> {
    const request = { method: 'POST', path: `sys/storage/raft/${verb}`, body: { server_id: nodeId } } as const;
    return this.transport.send(request, options);
  }
}
