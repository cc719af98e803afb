import { type AddressRange, isEverywhere, parseRange } from '../../../schema/index.js';
import { canonical } from '../../value/equal.js';

/** A firewall rule in its simplest form: one direction, one protocol, one range of ports, one peer. */
export interface Rule {
  /** `transit` is traffic through a firewall that stands between networks. */
  readonly direction: 'ingress' | 'egress' | 'transit';
  /** False for a rule that denies. */
  readonly allows: boolean;
  /** A known name in lower case, anything else as written; `all` covers every protocol. */
  readonly protocol: string;
  readonly fromPort: number;
  readonly toPort: number;
  /** The peer as written: a range, a group, a prefix list, `self`. */
  readonly peer: string;
  readonly range: AddressRange | undefined;
  /** Machines behind the firewall that the rule reaches, or the destinations of `transit`; none for all of them. */
  readonly targets: readonly string[];
  /** Ports of the sender, as written; empty for all of them. */
  readonly sourcePorts: string;
  /** The rule with the lowest number decides. Undefined where the order of the rules makes no difference. */
  readonly priority: number | undefined;
  /** Name of the rule. It is ignored when rules are compared. */
  readonly name: string;
}

/** The values of a rule as they are in the plan. */
export interface RawRule {
  readonly protocol: unknown;
  readonly from: unknown;
  readonly to: unknown;
  readonly peer: string;
  readonly allows?: boolean;
  readonly targets?: readonly string[];
  readonly sourcePorts?: string;
  readonly priority?: number | undefined;
  readonly name?: string;
}

const LAST_PORT = 65_535;
const NAMES: Readonly<Record<string, string>> = {
  '-1': 'all',
  '*': 'all',
  any: 'all',
  all: 'all',
  '6': 'tcp',
  tcp: 'tcp',
  '17': 'udp',
  udp: 'udp',
  '1': 'icmp',
  icmp: 'icmp',
  '58': 'icmpv6',
  icmpv6: 'icmpv6',
};

/** Words that clouds use for all addresses. */
const EVERYWHERE = new Set(['*', 'any', 'internet']);

/** The same for the machines behind a firewall. Those are all inside the network. */
const isEveryTarget = (text: string) => /^(?:\*|any|0\.0\.0\.0\/0|VirtualNetwork)$/i.test(text);

/** Makes a rule from the values in a plan. */
export function makeRule(direction: Rule['direction'], raw: RawRule): Rule {
  const name = typeof raw.protocol === 'string' || typeof raw.protocol === 'number' ? String(raw.protocol) : 'all';
  const known = name.toLowerCase();
  const protocol = Object.hasOwn(NAMES, known) ? (NAMES[known] ?? name) : name;
  const everyPort = protocol === 'all' || (raw.from === -1 && raw.to === -1);
  // On AWS, "every protocol" includes every port. On other clouds, it can have its own range of ports.
  const narrowed = protocol === 'all' && typeof raw.from === 'string';
  return {
    direction,
    allows: raw.allows ?? true,
    protocol,
    fromPort: everyPort && !narrowed ? 0 : port(raw.from, 0),
    toPort: everyPort && !narrowed ? LAST_PORT : port(raw.to, port(raw.from, LAST_PORT)),
    peer: raw.peer,
    range: parseRange(EVERYWHERE.has(raw.peer.toLowerCase()) ? '0.0.0.0/0' : raw.peer),
    targets: direction !== 'transit' && raw.targets?.some(isEveryTarget) ? [] : (raw.targets ?? []),
    sourcePorts: raw.sourcePorts ?? '',
    priority: raw.priority,
    name: raw.name ?? '',
  };
}

/** True when anybody on the internet is the peer. */
export function isWorld(rule: Rule): boolean {
  return rule.range !== undefined && isEverywhere(rule.range);
}

/** A key that is equal for rules with the same meaning. */
export function ruleKey(rule: Rule): string {
  const { direction, allows, protocol, fromPort, toPort, range, targets, sourcePorts, priority } = rule;
  const peer = range === undefined ? rule.peer : `${range.family}:${range.low}-${range.high}`;
  return canonical([
    ...[direction, allows, protocol, fromPort, toPort, peer],
    ...[[...targets].sort(), sourcePorts, priority],
  ]);
}

/** True for rules that only differ in what they reach, in their priority or in their name. */
export function isSameTraffic(a: Rule, b: Rule): boolean {
  const bare = (rule: Rule) => ruleKey({ ...rule, targets: [], priority: undefined });
  return bare(a) === bare(b);
}

/** `tcp 8200`, `tcp every port`, `port 53`, `everything`. */
export function trafficOf({ protocol, fromPort, toPort, sourcePorts }: Rule): string {
  const every = fromPort === 0 && toPort === LAST_PORT;
  const sent = sourcePorts === '' ? '' : ` sent from port ${sourcePorts}`;
  if (protocol === 'all' && every) return `everything${sent}`;
  if (protocol.startsWith('icmp') && every) return `${protocol}${sent}`;
  const ports = every ? 'every port' : fromPort === toPort ? `${fromPort}` : `${fromPort}-${toPort}`;
  return `${protocol === 'all' ? 'port' : protocol} ${ports}${sent}`;
}

/** `ingress tcp 8200 from 10.0.0.0/8`, `egress tcp 443 to 10.0.0.0/8`. */
export function describeRule(rule: Rule): string {
  const { direction, allows, peer, targets } = rule;
  const start = `${allows ? '' : 'deny '}${direction} ${trafficOf(rule)}`;
  const reached = targets.join(', ');
  if (direction === 'egress') return `${start} to ${peer}${reached === '' ? '' : ` from ${reached}`}`;
  return `${start} from ${peer}${reached === '' ? '' : ` to ${reached}`}`;
}

/** Ports for the administration of machines and for databases, with the names of their services. */
const SERVICES: Readonly<Record<number, string>> = {
  22: 'SSH',
  23: 'Telnet',
  445: 'SMB',
  1433: 'SQL Server',
  1521: 'Oracle',
  2375: 'Docker',
  3306: 'MySQL',
  3389: 'RDP',
  5432: 'PostgreSQL',
  5900: 'VNC',
  5985: 'WinRM',
  6379: 'Redis',
  8200: 'Vault',
  9200: 'Elasticsearch',
  11211: 'memcached',
  27017: 'MongoDB',
};

/** Name of a well-known service that the rule opens, such as `SSH`; the first one if there are several. */
export function serviceOf({ protocol, fromPort, toPort }: Rule): string | undefined {
  if (protocol !== 'tcp' && protocol !== 'all') return undefined;
  const known = Object.keys(SERVICES).find((text) => fromPort <= Number(text) && Number(text) <= toPort);
  return known === undefined ? undefined : SERVICES[Number(known)];
}

/** True for traffic that is usually open to everybody: web sites and ping. */
export function isForEverybody({ protocol, fromPort, toPort }: Rule): boolean {
  if (protocol === 'icmp' || protocol === 'icmpv6') return true;
  return (protocol === 'tcp' || protocol === 'udp') && fromPort === toPort && (fromPort === 80 || fromPort === 443);
}

function port(value: unknown, fallback: number): number {
  const number = typeof value === 'string' && value !== '' ? Number(value) : value;
  return typeof number === 'number' && Number.isFinite(number) ? number : fallback;
}
