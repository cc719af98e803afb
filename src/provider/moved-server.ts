// A server that has another address in the stack, and still has its node.
import { membersOf, readSpec } from '../cluster/index.js';
import { type Environment, movedNode } from '../environment/index.js';
import type { Hosting, ServerFindings } from '../platforms/index.js';
import { type Host, hasPortBlock, ipOf } from '../schema/index.js';
import type { Deployment } from './deployment.js';

interface Server {
  readonly host: Host;
  readonly addresses: readonly string[];
}

/**
 * Refuses the plan of a new node while the cluster is down because its servers have moved: a node can only join a leader.
 * If a plan cannot log in, the deploy finds no leader.
 *
 * @throws QuorateError `QRT-HOST-MOVED`
 */
export async function refuseMovedQuorum(provider: Deployment, name: string, server: Server, signal: AbortSignal) {
  const environment = provider.environment(name);
  const spec = await readSpec(environment.store);
  const ips = server.addresses.filter(hasPortBlock).map(ipOf);
  if (!spec || ips.length === 0 || membersOf(spec).some(({ address }) => ips.includes(ipOf(address)))) return;
  if ((await provider.observed(name))?.observation?.observed.cluster !== null) return;
  const { hosting } = await environment.platformClient();
  for (const member of membersOf(spec)) {
    const isHere = await hosting?.isOn(member.machine_id, server.host, signal).catch(() => false);
    if (isHere) throw movedNode(name, server.host.address, { id: member.machine_id, address: member.address }, false);
  }
}

/**
 * Stops the nodes that cannot take part because this server no longer has their address, so that they count as down and
 * are replaced. A node that answers at its address has a clone here.
 */
export async function retireMoved(
  environment: Environment,
  hosting: Hosting,
  { host, moved }: ServerFindings,
  { signal, progress }: { readonly signal: AbortSignal; readonly progress: (line: string) => void },
): Promise<void> {
  const client = await environment.platformClient();
  for (const { id, address } of moved) {
    const isElsewhere = (await client.machine(id))?.host !== host.address && (await client.state(id)) === 'running';
    if (isElsewhere && client.refusal?.(id) !== undefined) continue;
    await hosting.retire(id, host, signal);
    progress(`machine ${id} is stopped: ${host.address} no longer has its address ${ipOf(address)}`);
  }
}
