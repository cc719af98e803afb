import { type ClusterSpec, endpointUrl, membersOf } from '../../../cluster/index.js';
import { deployCommand, hasPortBlock, ipOf, isSecondary, SERVING_CODES } from '../../../schema/index.js';
import type { Check, ClusterObservation } from '../check.js';
import { CLUSTER, node, okUnless, type Problem } from '../finding.js';

/** Whether clients have one address that leads to a node: a load balancer, a virtual IP address or a DNS name. */
export const endpoint: Check<'cluster'> = {
  name: 'endpoint',
  observes: 'cluster',
  run: (observed) => okUnless([...balancer(observed), ...virtualIp(observed), ...dnsName(observed.spec)]),
};

function balancer({ spec, observation, report: { load_balancer } }: ClusterObservation): Problem[] {
  const { balancer_address, environment } = spec;
  // Until an adoption is finished, clients use the old installation.
  if (observation.observed.opState.joining !== null) return [];
  if (balancer_address !== null && !load_balancer) {
    return [
      {
        code: 'QRT-BALANCER-DOWN',
        severity: 'critical',
        subject: CLUSTER,
        message: `the load balancer on ${balancer_address} does not answer: clients reach the cluster only at its nodes`,
        fix: `Run \`${deployCommand(environment)}\`: it starts it again with the targets it had.`,
      },
    ];
  }
  if (!load_balancer?.failing_open) return [];
  return [
    {
      code: 'QRT-FAILING-OPEN',
      severity: 'critical',
      subject: CLUSTER,
      message: 'no target of the load balancer is healthy, so traffic goes to all of them',
      fix: 'The problems of the nodes say why they are not ready.',
    },
  ];
}

/** Whether several nodes hold the address, or none although one could. */
function virtualIp({ report: { virtual_ip: entry }, observation: { nodes } }: ClusterObservation): Problem[] {
  if (entry === undefined || entry.holders.length === 1) return [];
  const { address, holders } = entry;
  if (holders.length > 1) {
    return [
      {
        code: 'QRT-VIRTUAL-IP-SPLIT',
        severity: 'error',
        subject: node(...holders),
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
      severity: 'critical',
      subject: CLUSTER,
      message: `no node holds ${address}: clients reach the cluster only at its nodes`,
      fix: 'A move takes a few seconds. If it lasts, check that no machine has this address as its own, and that nothing else announces it with VRRP.',
    },
  ];
}

function dnsName(spec: ClusterSpec): Problem[] {
  const addresses = unnamedServers(spec);
  if (addresses.length === 0) return [];
  return [
    {
      code: 'QRT-NO-ENDPOINT',
      severity: 'notice',
      subject: CLUSTER,
      message: 'the stack has no DNS name for all servers, so a client fails while its server is down',
      fix: `Create one with A records for ${addresses.join(', ')}, and deploy it as \`entry: Entry.at('NAME')\`.`,
    },
  ];
}

/** The addresses that need one DNS name; none if the stack has an endpoint, or only one server. */
export function unnamedServers(spec: ClusterSpec): readonly string[] {
  const servers = membersOf(spec).filter(({ slot, address }) => hasPortBlock(address) && !isSecondary(slot));
  return endpointUrl(spec) !== null || servers.length < 2 ? [] : servers.map(({ address }) => ipOf(address));
}

export const CHECKS = [endpoint];
