import { readFileSync } from 'node:fs';
import { EngineError } from '../../engine/client/errors.js';
import type { NodeClient } from '../../engine/client/node-client.js';
import { identityOf } from '../../lib/process-identity.js';
import { hasPortBlock, hostPortOf, type JoinRequest } from '../../protocol/index.js';
import { awaitEngine } from '../engine/await.js';
import type { Node } from '../node.js';

const UNINITIALIZED = 501;

/**
 * Joins the cluster of this leader. Does nothing on a node that has already joined.
 *
 * With a Shamir seal, OpenBao 2.5 forgets `non_voter` when the join is asked without `retry` (its `vault/raft.go`
 * stores the flag only for joins that are retried). Such nodes therefore join with `retry`.
 */
export async function join(node: Node, request: JoinRequest): Promise<void> {
  const retry = request.non_voter && node.memory.get().configuration?.seal.type === 'shamir';
  const join = async (engine: NodeClient): Promise<true> => {
    if ((await engine.health()).code !== UNINITIALIZED) return true;
    const { pid } = node.supervisor;
    node.memory.update({
      used: true,
      takeovers: request.takeovers ?? 0,
      joiner: pid === null ? null : await identityOf(pid),
    });
    await engine.raft.join({
      leader_api_addr: request.outside?.api_addr ?? `https://${hostPortOf(request.leader.address, 'api')}`,
      // The nodes of one server have the same IP address in their certificates.
      ...(hasPortBlock(request.leader.address) && !request.outside && { leader_tls_servername: request.leader.id }),
      ...(request.outside?.server_name && { leader_tls_servername: request.outside.server_name }),
      leader_ca_cert: request.outside?.ca ?? readFileSync(node.home.tls.serverCa, 'utf8'),
      retry,
      ...(request.non_voter ? { non_voter: true } : {}),
    });
    return true;
  };
  await awaitEngine(node, 'join', join, { passing: isBusy });
  if (retry) await awaitEngine(node, 'hear from the leader', hasHeard);
}

/** Nobody can unseal this node before the leader has told it how the cluster is sealed. */
async function hasHeard(engine: NodeClient): Promise<true | undefined> {
  return (await engine.health()).code === UNINITIALIZED ? undefined : true;
}

/** A leader answers 500 while it takes in another node, or when it has only just begun to lead. */
function isBusy(error: unknown): boolean {
  return error instanceof EngineError && error.status >= 500;
}
