import { PORTS, type Problem, SERVING_CODES, type StatusReport } from '../../schema/index.js';
import type { Observation } from '../observe/observe.js';
import type { ClusterSpec } from '../spec/cluster-spec.js';

type ClusterView = Pick<Observation, 'nodes'>;

/** Who holds the cluster's virtual IP address, as the agents say; nothing where the stack has none. */
export function virtualIpOf(
  { balancer_address: address, port }: Pick<ClusterSpec, 'balancer_address' | 'port'>,
  { nodes }: ClusterView,
): Pick<StatusReport, 'virtual_ip'> {
  // While the stack moves to another address, the old machines still hold the former one.
  const sharing = nodes.filter(
    ({ status }) => status?.holds_virtual_ip !== undefined && status.identity.virtual_ip?.address === address,
  );
  if (address === null || sharing.length === 0) return {};
  const holders = sharing.filter(({ status }) => status?.holds_virtual_ip).map(({ machine }) => machine.id);
  return { virtual_ip: { address, port: port ?? PORTS.api, holders } };
}

/** Whether several nodes hold the address, or none although one could. */
export function virtualIpProblems(
  { virtual_ip: entry }: Pick<StatusReport, 'virtual_ip'>,
  { nodes }: ClusterView,
): Problem[] {
  if (entry === undefined || entry.holders.length === 1) return [];
  const { address, holders } = entry;
  if (holders.length > 1) {
    return [
      {
        code: 'QRT-VIRTUAL-IP-SPLIT',
        message: `${holders.join(', ')} all hold ${address}: they do not receive each other's VRRP announcements`,
        fix: 'Let the network between them carry protocol 112 to 224.0.0.18. If it cannot, use Entry.at with a load balancer or a DNS name.',
      },
    ];
  }
  // A node that does not answer may hold it, and where none serves, their own problems say why.
  const isSilent = nodes.some(({ machine, status }) => status === null && !['stopped', 'gone'].includes(machine.state));
  const couldHold = nodes.some(({ status }) => status?.admitted && SERVING_CODES.has(status.engine.health_code ?? 0));
  if (isSilent || !couldHold) return [];
  return [
    {
      code: 'QRT-VIRTUAL-IP-FREE',
      message: `no node holds ${address}: clients reach the cluster only at its nodes`,
      fix: 'A move takes a few seconds. If it lasts, check that no machine has this address as its own, and that nothing else announces it with VRRP.',
    },
  ];
}
