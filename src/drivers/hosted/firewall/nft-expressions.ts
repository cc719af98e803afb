// The conditions of nftables rules, as libnftables-json(5) describes them.

import { AddressSet } from '../../../schema/index.js';
import type { Routes } from './routes.js';
import {
  allIf,
  allOf,
  anyOf,
  type Condition,
  exactly,
  goesTo,
  negated,
  type Packet,
  UNKNOWN,
  VARYING,
} from './ruleset.js';

/** What a rule can refer to. */
export interface Scope {
  readonly routes: Routes;
  /** The elements of the table's sets and maps, by `@NAME`. Those that change by themselves are missing. */
  readonly sets: ReadonlyMap<string, readonly unknown[]>;
}

/** A member of a JSON value, if it has one. */
export function member(value: unknown, ...path: readonly string[]): unknown {
  return path.reduce((at, name) => (typeof at === 'object' && at !== null ? Reflect.get(at, name) : undefined), value);
}

/** The elements of a set, a map, a list of flags or a single value; undefined if they are not known. */
export function elementsOf(value: unknown, { sets }: Scope): readonly unknown[] | undefined {
  if (typeof value === 'string' && value.startsWith('@')) return sets.get(value);
  const listed = member(value, 'set') ?? member(value, '|') ?? value;
  return Array.isArray(listed) ? listed : [listed];
}

/** An element without its comment or counter. */
const bare = (element: unknown) => member(element, 'elem', 'val') ?? element;

/** As nft prints the left side of a comparison, for example `tcp dport`. */
function nameOf(left: unknown): string {
  const words = [
    member(left, 'payload', 'protocol'),
    member(left, 'payload', 'field'),
    member(left, 'meta', 'key'),
    ...(member(left, 'ct') ? ['ct', member(left, 'ct', 'dir'), member(left, 'ct', 'key')] : []),
    ...(member(left, 'fib') ? ['fib', member(left, 'fib', 'flags'), member(left, 'fib', 'result')] : []),
  ];
  return words.filter(Boolean).join(' ');
}

/** Headers that a TCP packet in IPv4 does not have. A rule that reads one never matches, also with `!=`. */
const OTHER_HEADER = /^(ip6|icmp|icmpv6|igmp|udp|udplite|sctp|dccp|esp|ah|arp|gre|vrrp) /;

/** What does not depend on the source: numbers, and all names of a value. */
const VALUES: Readonly<Record<string, (packet: Packet) => readonly (string | number)[]>> = {
  'tcp dport': ({ port }) => [port],
  'th dport': ({ port }) => [port],
  'ct original proto-dst': ({ originalPort }) => [originalPort],
  'ct state': () => ['new'],
  'ct status': ({ port, originalPort }) => (port === originalPort ? [] : ['dnat']),
  'ip protocol': () => ['tcp', 6],
  l4proto: () => ['tcp', 6],
  nfproto: () => ['ipv4'],
  protocol: () => ['ip'],
  pkttype: () => ['host', 'unicast'],
  'fib daddr type': () => ['local'],
};

const ORDERS: Readonly<Record<string, (a: number, b: number) => boolean>> = {
  '<': (a, b) => a < b,
  '<=': (a, b) => a <= b,
  '>': (a, b) => a > b,
  '>=': (a, b) => a >= b,
};

export function conditionOf(op: unknown, left: unknown, right: unknown, scope: Scope): Condition {
  const name = nameOf(left);
  if (OTHER_HEADER.test(name)) return () => allIf(false);
  const order = ORDERS[`${op}`];
  if (order) {
    const isPort = name.endsWith('dport') && typeof right === 'number';
    return ({ port }) => (isPort ? allIf(order(port, right)) : UNKNOWN);
  }
  const elements = elementsOf(right, scope)?.map(bare);
  if (/^(tcp sport|th sport|fib saddr)/.test(name) || (name === 'ip saddr' && elements === undefined))
    return () => VARYING;
  if (elements === undefined || !['==', '!=', 'in'].includes(`${op}`)) return () => UNKNOWN;
  const isAmong = flagsCondition(op, left, right) ?? amongCondition(left, elements, scope);
  return op === '!=' ? (packet) => negated(isAmong(packet)) : isAmong;
}

/** Undefined unless it compares TCP flags. The first packet has only SYN. */
function flagsCondition(op: unknown, left: unknown, right: unknown): Condition | undefined {
  const [masked = left, mask = 'syn'] = [member(left, '&', '0'), member(left, '&', '1')];
  if (nameOf(masked) !== 'tcp flags') return undefined;
  if (member(right, 'set') || /[1-9@]/.test(JSON.stringify([mask, right]))) return () => UNKNOWN;
  const flagsIn = (value: unknown): string[] => JSON.stringify(value).match(/[a-z]+/g) ?? [];
  const actual = flagsIn(mask).includes('syn') ? 'syn' : '';
  return () => allIf(op === 'in' ? flagsIn(right).includes(actual) : flagsIn(right).join() === actual);
}

function amongCondition(left: unknown, elements: readonly unknown[], scope: Scope): Condition {
  const parts = member(left, 'concat');
  if (Array.isArray(parts)) {
    const rows = elements.map((element) =>
      parts.map((part, at) => conditionOf('==', part, member(element, 'concat', `${at}`), scope)),
    );
    return (packet) => anyOf(rows.map((row) => allOf(row.map((condition) => condition(packet)))));
  }
  const name = nameOf(left);
  const values = VALUES[name];
  if (values) return (packet) => allIf(values(packet).some((value) => elements.some((one) => has(one, value))));
  if (name === 'iif' || name === 'iifname')
    return () => anyOf(elements.map((one) => scope.routes.arrivingOn(`${one}`)));
  const texts = elements.map(addressTextOf);
  if (!/^ip [sd]addr$/.test(name) || !texts.every(AddressSet.canParse)) return () => UNKNOWN;
  const addresses = AddressSet.of(texts);
  return (packet) => (name === 'ip saddr' ? exactly(addresses) : goesTo(packet, addresses));
}

function has(element: unknown, value: string | number): boolean {
  const range = member(element, 'range');
  return Array.isArray(range) ? range[0] <= value && value <= range[1] : element === value;
}

function addressTextOf(element: unknown): string {
  const [range, prefix] = [member(element, 'range'), member(element, 'prefix')];
  if (Array.isArray(range)) return range.join('-');
  return prefix ? `${member(prefix, 'addr')}/${member(prefix, 'len')}` : `${element}`;
}
