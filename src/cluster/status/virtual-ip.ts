import { PORTS, type StatusReport } from '../../schema/index.js';
import type { Observation } from '../observe/observe.js';
import type { ClusterSpec } from '../spec/cluster-spec.js';

/** Who holds the cluster's virtual IP address, as the agents say; nothing where the stack has none. */
export function virtualIpOf(
  { balancer_address: address, port }: Pick<ClusterSpec, 'balancer_address' | 'port'>,
  { nodes }: Pick<Observation, 'nodes'>,
): Pick<StatusReport, 'virtual_ip'> {
  // While the stack moves to another address, the old machines still hold the former one.
  const sharing = nodes.filter(
    ({ status }) => status?.holds_virtual_ip !== undefined && status.identity.virtual_ip?.address === address,
  );
  if (address === null || sharing.length === 0) return {};
  const holders = sharing.filter(({ status }) => status?.holds_virtual_ip).map(({ machine }) => machine.id);
  return { virtual_ip: { address, port: port ?? PORTS.api, holders } };
}
