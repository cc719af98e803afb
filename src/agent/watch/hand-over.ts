import { setTimeout as delay } from 'node:timers/promises';
import { waitUntil } from '../../lib/wait-until.js';
import { CERTIFICATE_MOUNT } from '../../protocol/index.js';
import type { Node } from '../node.js';
import { OtherMembers } from './members.js';
import { Succession } from './succession.js';

const WITHIN = { deadlineMs: 5_000 };
/** Clients that were redirected here during the move are still relayed for this long. */
const REDIRECTED_MS = 2_000;

/** Before a shutdown, makes a leader step down while its engine and agent still serve, if the others can elect one. */
export async function handOver(node: Node): Promise<void> {
  if (node.identity.role !== 'member' || node.supervisor.process !== 'running') return;
  const engine = node.engine.asMember();
  try {
    const own = await engine.leader(WITHIN);
    if (!own.is_self || !(await new Succession(node, new OtherMembers(node)).mayHandOver(own, Date.now()))) return;
    const { client_token } = await engine.cert(CERTIFICATE_MOUNT).login('agent', WITHIN);
    await engine.withToken(client_token).stepDown({ ...WITHIN, onlySelf: true });
    const hasSuccessor = async () => {
      // Behind a load balancer, all nodes can have the same `api_addr`.
      const { leader_cluster_address: address } = await engine.leader(WITHIN);
      return address && address !== own.leader_cluster_address ? true : undefined;
    };
    if (!(await waitUntil(hasSuccessor, { ...WITHIN, intervalMs: 100 }))) return;
    node.log.info({}, 'leadership was handed over before the shutdown');
    await delay(REDIRECTED_MS);
  } finally {
    await engine.close();
  }
}
