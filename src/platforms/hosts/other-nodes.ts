import { type HostShell, type NodeOnHost, nodesOnHost } from '../../drivers/index.js';
import { QuorateError } from '../../schema/index.js';
import { missingStore, outdatedStore, readIdentity } from '../../state/index.js';
import { hasRecordOf } from '../pins.js';
import type { SiteOwner } from '../platform.js';
import type { HostAddresses } from '../site.js';

/**
 * Checks that a host has no node of this environment that its store does not list, and no node of another environment
 * on its addresses. Changes nothing.
 *
 * @throws QuorateError `QRT-STORE-MISSING`, `QRT-STORE-OUTDATED` or `QRT-ADDRESS-IN-USE`; also those of the login
 */
export async function assertNoOtherNodes(
  shell: HostShell,
  owner: Pick<SiteOwner, 'name' | 'store'>,
  addresses: HostAddresses,
): Promise<void> {
  const { name, store } = owner;
  const host = shell.host.address;
  for (const node of await nodesOnHost(shell)) {
    if (node.environment === name) {
      if (await hasRecordOf(store, node.id)) continue;
      const isOurs = node.identity !== null && node.identity === (await readIdentity(store))?.id;
      const evidence = `${host} has its node ${node.id}`;
      throw isOurs ? outdatedStore(owner, evidence) : missingStore(owner, evidence);
    }
    const taken = takenBy(node, addresses);
    if (taken === undefined) continue;
    throw new QuorateError(
      'QRT-ADDRESS-IN-USE',
      `${taken} belongs to the environment ${node.environment}, whose node ${node.id} is on ${host}`,
      `Nothing was changed. To rename ${node.environment}, run \`quorate rename ${node.environment} ${name}\`. A new environment needs its own \`nodeAddresses\` and its own virtual IP address.`,
    );
  }
}

function takenBy({ address, virtualIp }: NodeOnHost, { nodes, virtual }: HostAddresses): string | undefined {
  if (nodes.includes(address)) return address;
  return virtualIp === virtual ? virtual : undefined;
}
