// Tells the agents of other members whether this node could lead in place of a sick leader (decision 083).
import { listenerOf, nodeAt } from '../../protocol/index.js';
import type { Fitness } from '../guard/members.js';
import { type Node, ownHealthCode, ownLeader, slownessAt } from '../node.js';
import { connectToEngine } from '../watch/connection-watch.js';
import { probePort } from '../watch/probe-port.js';
import { STANDBY_CODES } from '../watch/succession.js';

const RECENTLY_MS = 15 * 60_000;
const FORWARDING_MS = 500;
/** Includes one repetition of a lost handshake. */
const CONNECTING_MS = 1_200;

/** @param trial as it was requested; see `Trial` */
export async function fitnessOf(node: Node, trial: string | null): Promise<Fitness> {
  const { admitted, recovery } = node.memory.get();
  // A standby that is asked for its leader during a move forwards nothing for another second.
  const own = node.holdsClients || recovery !== 'off' ? null : await ownLeader(node);
  const isStandby = own !== null && admitted && STANDBY_CODES.includes((await ownHealthCode(node)) ?? 0);
  const reaches = trial === 'paths' && isStandby && !(await forwards(node)) ? await reachedMembers(node) : undefined;
  // Its own watch may need seconds more to notice a trouble that the leader has too.
  const isBlocked = trial === 'connection' && (await connectToEngine(node, CONNECTING_MS)).failure !== null;
  const recent = [...(node.gaveWayAt ?? [])].filter(([, at]) => performance.now() - at < RECENTLY_MS);
  return {
    address: node.identity.address,
    fit: isStandby && !isBlocked && !node.faults.areLocal,
    gave_way: recent.map(([cause]) => cause),
    leader: own?.leader_cluster_address ? nodeAt(own.leader_cluster_address) : null,
    index: own?.raft_applied_index ?? null,
    time: Date.now(),
    ...(reaches && { reaches }),
  };
}

function forwards(node: Node): Promise<boolean> {
  return node.engine.get().awaitForwarding({ deadlineMs: FORWARDING_MS });
}

/** The kernel accepts these connections, so an engine that is only slow counts as reached. */
async function reachedMembers(node: Node): Promise<string[]> {
  const members = node.memory.get().configuration?.peers.map(({ address }) => address) ?? [];
  const tryPort = async (address: string) => {
    const target = { ...listenerOf(address, 'cluster'), protocol: 'tcp' } as const;
    const { failure } = await probePort(target, CONNECTING_MS * slownessAt(node));
    return failure === null ? [address] : [];
  };
  return (await Promise.all(members.map(tryPort))).flat();
}
