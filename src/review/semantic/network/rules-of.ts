import { field, isRecord, type JsonRecord, listField } from '../../value/json.js';
import { type Location, locationOf, rangesAt } from './locations.js';
import { makeRule, type Rule } from './rule.js';

/** True for a list of firewall rules inside a resource. */
export function isRuleList(type: string, attribute: string): boolean {
  return locationOf(type)?.lists?.includes(attribute) ?? false;
}

/** Attributes that name the firewall that a rule belongs to; none when the resource contains its own rules. */
export function ownersOf(type: string): readonly string[] {
  return locationOf(type)?.owners ?? [];
}

/** True for a firewall that stands before another one, and that lets everything through when it is new. */
export function isOuter(type: string): boolean {
  return locationOf(type)?.outer === true;
}

/** Rules of one list attribute, such as `ingress` or `security_rule`. */
export function rulesOfList(attribute: string, value: unknown, type = 'aws_security_group', whole?: unknown): Rule[] {
  if (!Array.isArray(value)) return [];
  const location = locationOf(type);
  const fallback = location?.direction ?? (/^(?:egress|outbound)/.test(attribute) ? 'egress' : 'ingress');
  // Action and priority can belong to the whole collection of rules.
  const common = Object.fromEntries(
    ['action', 'priority'].flatMap((name) => {
      const found = field(whole, name);
      return found ? [[name, found]] : [];
    }),
  );
  return value.filter(isRecord).flatMap((block) => rulesOfBlock({ ...common, ...block }, fallback, location));
}

/** Every rule of a resource, from its lists or from itself; none for a resource without firewall rules. */
export function rulesOfResource(type: string, values: unknown): Rule[] {
  const location = locationOf(type);
  if (location === undefined || !isRecord(values)) return [];
  if (location.lists !== undefined)
    return location.lists.flatMap((name) => rulesOfList(name, values[name], type, values));
  if (location.ranges !== undefined)
    return rulesOfBlock({ source_ranges: rangesAt(values, location.ranges) }, 'ingress', location);
  const blocks = location.inner === undefined ? [values] : location.inner(values);
  return blocks.flatMap((block) => rulesOfBlock(block, location.direction ?? 'ingress', location));
}

/** Attribute names for the same things on all clouds. Every cloud has its own names, and no name means two things. */
const FIELDS = {
  sources: [
    ...[
      'source_address_prefix',
      'source_address_prefixes',
      'source_application_security_group_ids',
      'source_addresses',
    ],
    ...['source_ip_groups', 'source_ranges', 'source_tags', 'source_service_accounts', 'source_ips', 'source'],
    ...['source_droplet_ids', 'source_load_balancer_uids', 'source_kubernetes_ids'],
    ...['src_ip_ranges', 'src_address_groups', 'src_fqdns', 'src_region_codes', 'src_threat_intelligences'],
    ...['src_secure_tags', 'src_networks'],
  ],
  targets: [
    ...['destination_address_prefix', 'destination_address_prefixes', 'destination_application_security_group_ids'],
    ...['destination_addresses', 'destination_ip_groups', 'destination_fqdns', 'target_fqdns', 'destination_ranges'],
    ...['destination_ips', 'destination', 'destination_droplet_ids', 'destination_tags', 'destination_kubernetes_ids'],
    ...['destination_load_balancer_uids', 'dest_ip_ranges', 'dest_address_groups', 'dest_fqdns', 'dest_region_codes'],
    ...['dest_threat_intelligences'],
  ],
  /** Peers of either direction. */
  peers: [
    ...['cidr_blocks', 'ipv6_cidr_blocks', 'prefix_list_ids', 'security_groups', 'cidr_ipv4', 'cidr_ipv6'],
    ...['prefix_list_id', 'referenced_security_group_id', 'source_security_group_id', 'cidr_block', 'ipv6_cidr_block'],
    ...['cidrs', 'ipv6_cidrs', 'ipv4', 'ipv6', 'ip_range', 'ip', 'v4_cidr_blocks', 'v6_cidr_blocks', 'cidr'],
    ...['public_security_group', 'user_security_group_id', 'predefined_target', 'remote_ip_prefix', 'remote_group_id'],
    ...['remote_address_group_id', 'remote', 'cidr_ip', 'ipv6_cidr_ip'],
  ],
  /** Machines behind the firewall that a rule of either direction is for. */
  own: ['target_tags', 'target_service_accounts', 'target_resources', 'target_secure_tags'],
  ports: [...['destination_port_range', 'destination_port_ranges', 'destination_ports', 'ports', 'port_range', 'port']],
  protocols: ['protocol', 'ip_protocol', 'protocols'],
} as const;

type Kind = keyof typeof FIELDS;

/** What each attribute is, and its place in the list above. */
const KINDS = new Map<string, { readonly kind: Kind; readonly index: number }>(
  (Object.keys(FIELDS) as Kind[]).flatMap((kind) =>
    FIELDS[kind].map((name, index) => [name, { kind, index }] as const),
  ),
);

/** The texts of a block by what they are. A plan can have thousands of blocks, each with few of the names above. */
function readBlock(block: JsonRecord): Record<Kind, string[]> {
  const found: Record<Kind, [place: number, texts: string[]][]> = {
    ...{ sources: [], targets: [], peers: [], own: [], ports: [], protocols: [] },
  };
  for (const name of Object.keys(block)) {
    const known = KINDS.get(name);
    if (known === undefined) continue;
    const texts = textsIn(block[name]);
    if (texts.length > 0) found[known.kind].push([known.index, texts]);
  }
  const inOrder = (kind: Kind) =>
    found[kind].length < 2
      ? (found[kind][0]?.[1] ?? [])
      : found[kind].sort(([a], [b]) => a - b).flatMap(([, texts]) => texts);
  return {
    sources: inOrder('sources'),
    targets: inOrder('targets'),
    peers: inOrder('peers'),
    own: inOrder('own'),
    ports: inOrder('ports'),
    protocols: inOrder('protocols'),
  };
}

const FIRST_PORT = ['from_port', 'port_range_min', 'port_min', 'start_port'];
const LAST_PORT = ['to_port', 'port_range_max', 'port_max', 'end_port'];
const PRIORITIES = ['priority', 'rule_no', 'rule_number'];

function rulesOfBlock(block: JsonRecord, fallback: Rule['direction'], location: Location | undefined): Rule[] {
  const direction = directionOf(block, fallback);
  const { sources, targets, own, ports, protocols, ...others } = readBlock(block);
  const [near, far] = direction === 'egress' ? [sources, targets] : [targets, sources];
  const peers = [...others.peers, ...far];
  if (block['self'] === true) peers.push('self');
  if (peers.length === 0 && location?.unnamed === true) peers.push('0.0.0.0/0');
  const address = firstText(block, 'translated_address', 'translated_fqdn');
  const port = firstText(block, 'translated_port');
  const translated = address === undefined || port === undefined ? address : `${address}:${port}`;
  const allows = !/^(?:deny|block|drop|reject)$/i.test(
    firstText(block, 'access', 'action', 'rule_action', 'policy') ?? '',
  );
  const reached = translated === undefined ? [...near, ...own] : [translated];
  const sourcePorts = [...textsIn(block['source_port_range']), ...textsIn(block['source_port_ranges'])]
    .filter((text) => text !== '*')
    .join(', ');
  const priority = PRIORITIES.map((key) => block[key]).find((value) => typeof value === 'number') ?? location?.priority;
  const name = firstText(block, 'name', 'label', 'description') ?? '';
  const spans = portsOf(block, ports);
  return (protocols.length === 0 ? ['all'] : protocols).flatMap((protocol) =>
    spans.flatMap(([from, to]) =>
      peers.map((peer) => {
        // Written out, because to copy an object takes longer than all the rest.
        const raw = { protocol, from, to, peer, allows, targets: reached, sourcePorts, priority, name };
        return makeRule(direction, raw);
      }),
    ),
  );
}

function directionOf(block: JsonRecord, fallback: Rule['direction']): Rule['direction'] {
  const said = String(block['direction'] ?? block['type'] ?? '').toLowerCase();
  if (/^(?:egress|outbound|out)$/.test(said)) return 'egress';
  if (said === 'transit') return 'transit';
  return /^(?:ingress|inbound|in)$/.test(said) ? 'ingress' : fallback;
}

const EVERY_PORT = /^(?:\*|any|all|0|-1\/-1)$/i;

/** Ports from a pair of numbers, or from texts such as `22`, `8000-8100`, `80, 443` and `*`. */
function portsOf(block: JsonRecord, ports: readonly string[]): (readonly [unknown, unknown])[] {
  const written = ports.flatMap((text) => text.split(',')).filter((text) => text !== '-1');
  if (written.length > 0) {
    return written.map((text) => {
      const [from = '', to = from] = text.trim().split(/[-:/]/);
      return EVERY_PORT.test(text.trim()) ? ([undefined, undefined] as const) : ([from.trim(), to.trim()] as const);
    });
  }
  const options = ['tcp_options', 'udp_options'].flatMap((name) => listField(block, name));
  const [range = options[0]] = options.flatMap((option) => listField(option, 'destination_port_range'));
  const first = (names: readonly string[]) => names.map((name) => block[name]).find((value) => value !== undefined);
  return [[first(FIRST_PORT) ?? field(range, 'min'), first(LAST_PORT) ?? field(range, 'max')]];
}

/** The first of these attributes that is set. */
function firstText(block: JsonRecord, ...names: readonly string[]): string | undefined {
  for (const name of names) {
    const [text] = textsIn(block[name]);
    if (text !== undefined) return text;
  }
  return undefined;
}

/** Texts and numbers of an attribute, and the names of its blocks. */
function textsIn(value: unknown): string[] {
  if (Array.isArray(value)) return value.flatMap(textsIn);
  if (typeof value === 'number') return [String(value)];
  const text = isRecord(value) ? value['name'] : value;
  return typeof text === 'string' && text !== '' ? [text] : [];
}
