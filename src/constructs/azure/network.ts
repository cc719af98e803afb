import type { TerraformResource } from 'cdktf';
import { PORTS } from '../../schema/index.js';
import { idOf } from '../cloud/blocks.js';
import { OPEN_PORTS } from '../cloud/platform.js';
import type { Access } from '../self-managed.js';
import { type Group, withSuffix } from './group.js';
import type { AzurePlatformProps } from './props.js';

/** Where the machines are. */
export interface Network {
  readonly id: string;
  readonly subnet: string;
  /** Ids of the networks that operators are in. */
  readonly peers: readonly string[];
  /** What machines need while they exist. */
  readonly made: readonly TerraformResource[];
}

/** The stack's subnet, or a new network that is connected to the peers, and not to the internet. */
export function networkOf(
  { blocks, prefix, within, located }: Group,
  { subnet, peers = [] }: AzurePlatformProps,
  cidr: string,
): Network {
  if (subnet !== undefined) return { id: subnet.slice(0, subnet.lastIndexOf('/subnets/')), subnet, peers, made: [] };
  const network = blocks.resource('virtual_network', 'cluster', { ...located, name: prefix, address_space: [cidr] });
  const own = { ...within, virtual_network_name: network.getStringAttribute('name') };
  const nodes = blocks.resource('subnet', 'nodes', {
    ...own,
    name: 'nodes',
    address_prefixes: [cidr],
    default_outbound_access_enabled: false,
  });
  const made = peers.flatMap((peer) => {
    const [, , , , group, , , , name] = peer.split('/');
    const after = { dependsOn: [nodes] };
    const theirs = { resource_group_name: group, virtual_network_name: name, remote_virtual_network_id: idOf(network) };
    return [
      blocks.resource(
        'virtual_network_peering',
        `to_${keyOf(peer)}`,
        { ...own, name: keyOf(peer), remote_virtual_network_id: peer },
        after,
      ),
      blocks.resource('virtual_network_peering', `from_${keyOf(peer)}`, { ...theirs, name: prefix }, after),
    ];
  });
  return { id: idOf(network), subnet: idOf(nodes), peers, made };
}

/** Leads the subnet of a new network to the internet. */
export function natOf({ blocks, prefix, located }: Group, { subnet, made }: Network): TerraformResource[] {
  const named = { ...located, name: `${prefix}-nat` };
  const address = blocks.resource('public_ip', 'nat', { ...named, sku: 'Standard', allocation_method: 'Static' });
  const nat = { nat_gateway_id: idOf(blocks.resource('nat_gateway', 'nat', named)) };
  return [
    blocks.resource('nat_gateway_public_ip_association', 'nat', { ...nat, public_ip_address_id: idOf(address) }),
    blocks.resource('subnet_nat_gateway_association', 'nat', { ...nat, subnet_id: subnet }, { dependsOn: [...made] }),
  ];
}

/** Names a network by its group and name, so that the order of `peers` does not matter. */
function keyOf(network: string): string {
  const [, , , , group = '', , , , name = ''] = network.toLowerCase().split('/');
  return `${group.slice(0, 38)}-${name.slice(0, 40)}`.replaceAll(/[^a-z0-9_-]/g, '_').replace(/-$/, '_');
}

/** The security group of the machines' network interfaces. Azure's default rules would admit every peered network. */
export function securityGroupOf(
  { blocks, prefix, within, located }: Group,
  access: Access,
  { reach = [] }: AzurePlatformProps,
) {
  const group = blocks.resource('network_security_group', 'nodes', { ...located, name: `${prefix}-nodes` });
  const rule = (name: string, priority: number, direction: 'Inbound' | 'Outbound', what: object) =>
    blocks.resource('network_security_rule', name, {
      ...within,
      network_security_group_name: group.getStringAttribute('name'),
      ...{ name, priority, direction, access: 'Allow', protocol: 'Tcp', source_port_range: '*' },
      ...what,
    });
  const toNodes = { destination_address_prefixes: access.members };
  const out = { source_address_prefixes: access.members };
  const nothing = {
    access: 'Deny',
    protocol: '*',
    source_address_prefix: '*',
    destination_address_prefix: '*',
    destination_port_range: '*',
  };
  const rules = [
    ...(['operators', 'members', 'balancers'] as const).map((who, at) =>
      rule(who.replace('balancers', 'clients'), 100 + at, 'Inbound', {
        ...toNodes,
        source_address_prefixes: access[who],
        destination_port_ranges: OPEN_PORTS[who].map(String),
      }),
    ),
    rule('probes', 110, 'Inbound', {
      ...toNodes,
      source_address_prefix: 'AzureLoadBalancer',
      destination_port_range: String(PORTS.probe),
    }),
    rule('nothing_in', 4096, 'Inbound', nothing),
    // Port 443 is that of the private endpoints.
    rule('own_subnet', 100, 'Outbound', {
      ...out,
      ...toNodes,
      destination_port_ranges: [443, ...OPEN_PORTS.members].map(String),
    }),
    ...reach.map(({ network, port }, at) =>
      rule(`reach_${at}`, 200 + at, 'Outbound', {
        ...out,
        destination_address_prefix: network,
        destination_port_range: String(port),
        ...(port === 53 && { protocol: '*' }),
      }),
    ),
    rule('nothing_out', 4096, 'Outbound', nothing),
  ];
  const anywhere = { ...out, destination_address_prefix: '*', destination_port_range: '443' };
  return { id: idOf(group), rules, allowHttps: () => rule('outbound_https', 110, 'Outbound', anywhere) };
}

/** An object that is reached by a private endpoint. */
interface Service {
  readonly id: string;
  readonly subresource: 'vault' | 'blob';
  /** The name to which its public name points. */
  readonly privateName: string;
}

/**
 * A private endpoint, and its name. The DNS zone has that one name: a zone for the whole service would hide the other
 * endpoints of a network, or collide with the zone that it has. Peered networks resolve it too, because operators fetch
 * snapshots and run restore drills there.
 */
export function endpointOf(
  { blocks, prefix, within, located }: Group,
  network: Network,
  { id, subresource, privateName }: Service,
): TerraformResource[] {
  const name = `${prefix}-${subresource}`;
  const connection = {
    name,
    private_connection_resource_id: id,
    subresource_names: [subresource],
    is_manual_connection: false,
  };
  const endpoint = blocks.resource(
    'private_endpoint',
    subresource,
    { ...located, name: withSuffix(name), subnet_id: network.subnet, private_service_connection: connection },
    { lifecycle: { ignoreChanges: ['name'] } },
  );
  const tagged = { ...within, tags: located.tags };
  const zone = blocks
    .resource('private_dns_zone', subresource, { ...tagged, name: privateName })
    .getStringAttribute('name');
  const records = [endpoint.getStringAttribute('private_service_connection[0].private_ip_address')];
  const link = (key: string, virtual_network_id: string) =>
    blocks.resource('private_dns_zone_virtual_network_link', `${subresource}_${key}`, {
      ...tagged,
      name: key,
      private_dns_zone_name: zone,
      virtual_network_id,
    });
  return [
    blocks.resource('private_dns_a_record', subresource, { ...tagged, name: '@', zone_name: zone, ttl: 10, records }),
    link('cluster', network.id),
    ...network.peers.map((peer) => link(keyOf(peer), peer)),
  ];
}

/** An internal Standard Load Balancer in all zones. While no node is ready it sends no new connection anywhere. */
export function balancerOf(
  { blocks, prefix, located }: Group,
  { subnet }: Network,
  zones: readonly string[],
  ports: { port: number; nodePort: number },
) {
  const frontend = { name: 'clients', subnet_id: subnet, private_ip_address_allocation: 'Dynamic', zones };
  // Other zones would give it another address.
  const lifecycle = { ignoreChanges: ['frontend_ip_configuration[0].zones'] };
  const balancer = blocks.resource(
    'lb',
    'cluster',
    { ...located, name: prefix, sku: 'Standard', frontend_ip_configuration: frontend },
    { lifecycle },
  );
  const of = { loadbalancer_id: idOf(balancer) };
  const pool = idOf(blocks.resource('lb_backend_address_pool', 'nodes', { ...of, name: 'nodes' }));
  const probe = {
    ...of,
    name: 'ready',
    protocol: 'Https',
    port: PORTS.probe,
    request_path: '/ready',
    interval_in_seconds: 5,
    probe_threshold: 1,
  };
  const rule = blocks.resource('lb_rule', 'clients', {
    ...of,
    ...{
      name: 'clients',
      protocol: 'Tcp',
      frontend_ip_configuration_name: frontend.name,
      frontend_port: ports.port,
      backend_port: ports.nodePort,
    },
    backend_address_pool_ids: [pool],
    probe_id: idOf(blocks.resource('lb_probe', 'ready', probe)),
    tcp_reset_enabled: true,
  });
  return { address: balancer.getStringAttribute('private_ip_address'), pool, rule };
}
