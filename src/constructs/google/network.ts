import type { TerraformResource } from 'cdktf';
import { PORTS } from '../../schema/index.js';
import { type Blocks, idOf } from '../cloud/blocks.js';
import { OPEN_PORTS } from '../cloud/platform.js';
import type { Access } from '../self-managed.js';
import type { GooglePlatformProps } from './props.js';

/** Where the health checks of internal passthrough load balancers come from. */
export const HEALTH_CHECKS = ['35.191.0.0/16', '130.211.0.0/22'];

/** The part of a project that belongs to one environment. */
export interface Project {
  readonly blocks: Blocks;
  /** Beginning of the names of its objects. */
  readonly prefix: string;
  readonly labels: Readonly<Record<string, string>>;
}

/** Where the machines are. */
export interface Network {
  readonly network: string;
  readonly subnetwork: string;
  /** Of the network. */
  readonly project: string;
  /** What machines need while they exist. */
  readonly made: readonly TerraformResource[];
}

/** The stack's subnetwork, or a new network that reaches Google's APIs and the peers, and nothing else. */
export function networkOf(
  { blocks, prefix }: Project,
  { project, subnet, peers = [] }: GooglePlatformProps,
  cidr: string,
): Network {
  if (subnet)
    return {
      network: subnet.network,
      subnetwork: subnet.id,
      project: subnet.network.split('/')[1] ?? project,
      made: [],
    };
  const network = idOf(blocks.resource('compute_network', 'cluster', { name: prefix, auto_create_subnetworks: false }));
  const nodes = blocks.resource('compute_subnetwork', 'nodes', {
    name: prefix,
    network,
    ip_cidr_range: cidr,
    private_ip_google_access: true,
  });
  const made = [nodes];
  for (const peer of peers) {
    const [, theirs, , , name] = peer.split('/');
    const key = `${name}-${theirs}`.replaceAll(/[^a-z0-9-]/g, '-');
    // A network takes one change of its routes at a time.
    const add = (id: string, given: Record<string, string>) =>
      made.push(blocks.resource('compute_network_peering', id, given, { dependsOn: made.slice(-1) }));
    add(`to_${key}`, { name: key.slice(0, 63).replace(/-+$/, ''), network, peer_network: peer });
    add(`from_${key}`, { name: prefix, network: peer, peer_network: network });
  }
  return { network, subnetwork: idOf(nodes), project, made };
}

/**
 * Admits connections to the machines of this service account.
 *
 * @param port of the load balancer, which packets still have when they arrive
 */
export function firewallOf(
  { blocks, prefix }: Project,
  { network, project }: Network,
  account: string,
  access: Access,
  port: number,
): TerraformResource[] {
  const rule = (name: string, source_ranges: readonly string[], ports: readonly number[]) =>
    blocks.resource('compute_firewall', name, {
      ...{
        name: `${prefix}-${name}`,
        network,
        project,
        direction: 'INGRESS',
        source_ranges,
        target_service_accounts: [account],
      },
      allow: { protocol: 'tcp', ports: [...new Set(ports)].map(String) },
    });
  return [
    rule('operators', access.operators, [...OPEN_PORTS.operators, port]),
    rule('members', access.members, OPEN_PORTS.members),
    rule('clients', access.balancers, [...OPEN_PORTS.balancers, port]),
    rule('health-checks', HEALTH_CHECKS, [PORTS.probe]),
  ];
}

/** An internal passthrough Network Load Balancer with an instance group in each zone, open to clients of all regions. */
export function balancerOf(
  { blocks, prefix, labels }: Project,
  { network, subnetwork, made }: Network,
  zones: readonly string[],
  port: number,
) {
  const reserved = blocks.resource('compute_address', 'cluster', {
    name: prefix,
    address_type: 'INTERNAL',
    // For another port, the new rule is created beside the old one.
    purpose: 'SHARED_LOADBALANCER_VIP',

    subnetwork,
    labels,
  });
  const address = reserved.getStringAttribute('address');
  // An empty group has no network unless it is named, and no backend service takes one without.
  const groups = new Map(
    zones.map((zone) => [
      zone,
      blocks.resource('compute_instance_group', zone, { name: prefix, zone, network }, { dependsOn: [...made] }),
    ]),
  );
  const check = blocks.resource('compute_region_health_check', 'ready', {
    ...{ name: prefix, check_interval_sec: 2, timeout_sec: 2, healthy_threshold: 2, unhealthy_threshold: 2 },
    https_health_check: { port: PORTS.probe, request_path: '/ready' },
  });
  const internal = { name: prefix, load_balancing_scheme: 'INTERNAL', network };
  const service = blocks.resource('compute_region_backend_service', 'nodes', {
    ...{ ...internal, protocol: 'TCP', health_checks: [idOf(check)], connection_draining_timeout_sec: 0 },
    backend: [...groups.values()].map((group) => ({
      group: group.getStringAttribute('self_link'),
      balancing_mode: 'CONNECTION',
    })),
  });
  const rule = blocks.resource('compute_forwarding_rule', 'clients', {
    ...{
      ...internal,
      name: `${prefix}-${port}`,
      subnetwork,
      labels,
      ip_address: address,
      ip_protocol: 'TCP',
      ports: [String(port)],
    },
    ...{ backend_service: idOf(service), allow_global_access: true },
  });
  return { address, groups, rule };
}
