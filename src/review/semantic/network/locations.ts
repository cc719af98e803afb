import { field, isRecord, isUnset, type JsonRecord, listField } from '../../value/json.js';
import { remembered } from '../../value/remembered.js';
import { UNKNOWN } from '../../value/show.js';
import type { Rule } from './rule.js';

/** Where a type of resource has its firewall rules: in list attributes, or in the resource itself. */
export interface Location {
  readonly type: RegExp;
  /** Attributes that are lists of rules. If there are none, the resource itself is one rule, or contains a few. */
  readonly lists?: readonly string[];
  /** Direction of rules that do not name one. @default `egress` for lists of that name, else `ingress` */
  readonly direction?: Rule['direction'];
  /** For rules that are separate resources: attributes that name the firewall that the rule belongs to. */
  readonly owners?: readonly string[];
  /** Finds rules that are nested deeper in the resource. @default the resource itself is the rule */
  readonly inner?: (values: JsonRecord) => readonly JsonRecord[];
  /** The way to the addresses that are let in, for services that know nothing but those. */
  readonly ranges?: readonly string[];
  /** A rule that names no peer is for everybody. @default it is none */
  readonly unnamed?: true;
  /** Priority of a rule that has none. @default none: the order of the rules makes no difference */
  readonly priority?: number;
  /** Another firewall decides, too, and new ones let everything through. @default false */
  readonly outer?: true;
}

const LOCATIONS: readonly Location[] = [
  { type: /^aws_(?:default_)?security_group$/, lists: ['ingress', 'egress'] },
  { type: /^aws_security_group_rule$/, owners: ['security_group_id'] },
  { type: /^aws_vpc_security_group_ingress_rule$/, direction: 'ingress', owners: ['security_group_id'] },
  { type: /^aws_vpc_security_group_egress_rule$/, direction: 'egress', owners: ['security_group_id'] },
  { type: /^aws_(?:default_)?network_acl$/, lists: ['ingress', 'egress'], outer: true },
  { type: /^aws_network_acl_rule$/, owners: ['network_acl_id'], inner: aclRule, outer: true },
  { type: /^aws_lightsail_instance_public_ports$/, inner: (values) => blocksAt(values, 'port_info') },
  { type: /^aws_eks_cluster$/, direction: 'ingress', inner: eksRules },
  { type: /^azurerm_kubernetes_cluster$/, direction: 'ingress', inner: aksRules },
  { type: /^azurerm_network_security_group$/, lists: ['security_rule'] },
  { type: /^azurerm_network_security_rule$/, owners: ['network_security_group_name'] },
  { type: /^azurerm_firewall_nat_rule_collection$/, lists: ['rule'], direction: 'ingress' },
  { type: /^azurerm_firewall_(?:network|application)_rule_collection$/, lists: ['rule'], direction: 'transit' },
  { type: /^azurerm_firewall_policy_rule_collection_group$/, inner: azureCollections },
  {
    type: /^azurerm_(?:\w+_)?firewall_rule$/,
    direction: 'ingress',
    owners: ['server_id', 'server_name', 'redis_cache_name', 'synapse_workspace_id'],
    inner: addressSpan,
  },
  { type: /^google_compute_firewall$/, owners: ['network'], inner: googleBlocks, priority: 1000 },
  {
    type: /^google_compute_(?:region_)?(?:network_)?firewall_policy_rule$/,
    owners: ['firewall_policy'],
    inner: googlePolicy,
  },
  { type: /^google_sql_database_instance$/, ranges: ['settings', 'ip_configuration', 'authorized_networks', 'value'] },
  { type: /^google_alloydb_instance$/, ranges: ['network_config', 'authorized_external_networks', 'cidr_range'] },
  { type: /^mongodbatlas_project_ip_(?:access_|white)list$/, ranges: ['cidr_block'], owners: ['project_id'] },
  { type: /^aiven_\w+$/, direction: 'ingress', inner: aivenFilter },
  { type: /^ec_deployment_traffic_filter$/, ranges: ['rule', 'source'] },
  { type: /^ec_serverless_traffic_filter$/, ranges: ['rules', 'source'] },
  { type: /^cockroach_allow_list$/, direction: 'ingress', owners: ['cluster_id'], inner: subnetRule },
  { type: /^rediscloud_\w*database$/, ranges: ['source_ips'] },
  { type: /^clickhouse_service$/, ranges: ['ip_access', 'source'] },
  { type: /^snowflake_network_policy$/, ranges: ['allowed_ip_list'] },
  { type: /^confluent_ip_group$/, ranges: ['cidr_blocks'] },
  { type: /^neon_project$/, ranges: ['allowed_ips'] },
  { type: /^digitalocean_database_firewall$/, ranges: ['rule', 'value'] },
  { type: /^scaleway_rdb_acl$/, ranges: ['acl_rules', 'ip'] },
  { type: /^linode_database_\w+$/, ranges: ['allow_list'] },
  { type: /^google_container_cluster$/, direction: 'ingress', inner: masterNetworks },
  { type: /^hcloud_firewall$/, lists: ['rule'] },
  { type: /^digitalocean_firewall$/, lists: ['inbound_rule', 'outbound_rule'] },
  { type: /^linode_firewall$/, lists: ['inbound', 'outbound'] },
  { type: /^scaleway_instance_security_group$/, lists: ['inbound_rule', 'outbound_rule'], unnamed: true },
  { type: /^yandex_vpc_(?:default_)?security_group$/, lists: ['ingress', 'egress'] },
  { type: /^yandex_vpc_security_group_rule$/, owners: ['security_group_binding'] },
  { type: /^exoscale_security_group_rule$/, owners: ['security_group_id'] },
  { type: /^openstack_networking_secgroup_rule_v2$/, owners: ['security_group_id'], unnamed: true },
  { type: /^ibm_is_security_group_rule$/, owners: ['group'], inner: ibmRule, unnamed: true },
  { type: /^alicloud_security_group_rule$/, owners: ['security_group_id'], priority: 1 },
  { type: /^vultr_firewall_rule$/, owners: ['firewall_group_id'], inner: subnetRule },
  { type: /^oci_core_(?:default_)?security_list$/, lists: ['ingress_security_rules', 'egress_security_rules'] },
  { type: /^oci_core_network_security_group_security_rule$/, owners: ['network_security_group_id'] },
];

export const locationOf = remembered((type): Location | undefined =>
  LOCATIONS.find((location) => location.type.test(type)),
);

/** Blocks at a path of nested blocks, such as `settings`, `ip_configuration`, `authorized_networks`. */
function blocksAt(value: unknown, ...path: readonly string[]): JsonRecord[] {
  const [name, ...rest] = path;
  if (name === undefined) return isRecord(value) ? [value] : [];
  const next = field(value, name);
  return (Array.isArray(next) ? next : [next]).flatMap((block) => blocksAt(block, ...rest));
}

function aclRule(values: JsonRecord): JsonRecord[] {
  return [{ ...values, direction: values['egress'] === true ? 'egress' : 'ingress' }];
}

/** Attributes by which a rule of Google Cloud names its peers. */
const GOOGLE_PEERS = ['source_ranges', 'source_tags', 'source_service_accounts'];

function googleBlocks(values: JsonRecord): JsonRecord[] {
  if (values['disabled'] === true) return [];
  const isNamed = (name: string) => !isUnset(values[name]) && values[name] !== UNKNOWN;
  const peers = GOOGLE_PEERS.filter(isNamed);
  // The cloud fills in the ranges that a new rule does not name: none beside other peers, else all.
  const computed = ['source_ranges', 'destination_ranges'].filter(
    (name) => values[name] === UNKNOWN && (name === 'destination_ranges' || peers.length > 0),
  );
  const rest = Object.fromEntries(Object.entries(values).filter(([name]) => !computed.includes(name)));
  // A rule for incoming traffic without a source applies to everybody. Newer providers refuse such a rule.
  const isOpen = peers.length === 0 && values['source_ranges'] !== UNKNOWN && values['direction'] !== 'EGRESS';
  const everybody = isOpen ? { source_ranges: ['0.0.0.0/0'] } : {};
  const with_ = (blocks: JsonRecord[], action: string) =>
    blocks.map((block) => ({ ...rest, ...everybody, ...block, action }));
  return [...with_(blocksAt(values, 'allow'), 'allow'), ...with_(blocksAt(values, 'deny'), 'deny')];
}

function googlePolicy(values: JsonRecord): JsonRecord[] {
  if (values['disabled'] === true) return [];
  const { action } = values;
  if (action !== 'allow' && action !== 'deny') return [];
  return blocksAt(values, 'match').flatMap((match) =>
    blocksAt(match, 'layer4_configs').map((layer) => ({ ...values, ...match, ...layer })),
  );
}

function azureCollections(values: JsonRecord): JsonRecord[] {
  const collect = (name: string, direction: string) =>
    blocksAt(values, name).flatMap((collection) =>
      blocksAt(collection, 'rule').map((rule) => ({
        ...rule,
        action: collection['action'],
        priority: collection['priority'],
        direction,
      })),
    );
  return [...collect('nat_rule_collection', 'inbound'), ...collect('network_rule_collection', 'transit')];
}

function addressSpan(values: JsonRecord): JsonRecord[] {
  const from = values['start_ip_address'] ?? values['start_ip'];
  const to = values['end_ip_address'] ?? values['end_ip'];
  // From 0.0.0.0 to 0.0.0.0 means the services of Azure, which is a setting of its own.
  const isRange = typeof from === 'string' && typeof to === 'string' && to !== '0.0.0.0';
  return isRange ? [{ source_ranges: [`${from}-${to}`] }] : [];
}

/** The addresses at a path of nested blocks. */
export function rangesAt(values: unknown, path: readonly string[]): unknown[] {
  const last = path.at(-1) ?? '';
  return blocksAt(values, ...path.slice(0, -1)).flatMap((block) => block[last]);
}

/** Every service has its own block of settings: `pg_user_config`, `kafka_user_config`. */
function aivenFilter(values: JsonRecord): JsonRecord[] {
  const settings = Object.keys(values).filter((name) => name.endsWith('_user_config'));
  const paths = [['ip_filter'], ['ip_filter_string'], ['ip_filter_object', 'network']];
  const ranges = settings.flatMap((name) => paths.flatMap((path) => rangesAt(values, [name, ...path])));
  return ranges.length === 0 ? [] : [{ source_ranges: ranges }];
}

/** The server of a Kubernetes cluster. Unless the user names somebody, every cloud lets everybody reach it. */
function server(ranges: readonly unknown[]): JsonRecord {
  return { protocol: 'tcp', ports: ['443'], source_ranges: ranges.length === 0 ? ['0.0.0.0/0'] : ranges };
}

function masterNetworks(values: JsonRecord): JsonRecord[] {
  if (blocksAt(values, 'private_cluster_config').some((config) => config['enable_private_endpoint'] === true))
    return [];
  const limits = blocksAt(values, 'master_authorized_networks_config');
  const ranges = blocksAt(limits[0], 'cidr_blocks').map(({ cidr_block: range }) => range);
  // A block without any range lets in nobody from outside.
  return limits.length > 0 && ranges.length === 0 ? [] : [server(ranges)];
}

function eksRules(values: JsonRecord): JsonRecord[] {
  const open = blocksAt(values, 'vpc_config').filter((config) => config['endpoint_public_access'] !== false);
  return open.map((config) => server(listField(config, 'public_access_cidrs')));
}

function aksRules(values: JsonRecord): JsonRecord[] {
  if (values['private_cluster_enabled'] === true) return [];
  const [profile] = blocksAt(values, 'api_server_access_profile');
  return [
    server([...listField(profile, 'authorized_ip_ranges'), ...listField(values, 'api_server_authorized_ip_ranges')]),
  ];
}

/** Older rules have the ports in a block that is named like the protocol. */
function ibmRule(values: JsonRecord): JsonRecord[] {
  const old = ['tcp', 'udp', 'icmp'].flatMap((protocol) =>
    blocksAt(values, protocol).map((block) => ({ ...values, ...block, protocol })),
  );
  return old.length > 0 ? old : [values];
}

function subnetRule(values: JsonRecord): JsonRecord[] {
  const { subnet = values['cidr_ip'], subnet_size: size = values['cidr_mask'] } = values;
  return [{ ...values, source_ranges: [`${subnet}/${size}`] }];
}
