// Reads the output of iptables-save, which also has the rules of ufw.
import { AddressSet, BLOCK_PORTS } from '../../../schema/index.js';
import { FIREWALLS } from './commands.js';
import type { Routes } from './routes.js';
import {
  allIf,
  type BaseChain,
  type Condition,
  exactly,
  goesTo,
  negated,
  type Rule,
  UNKNOWN,
  VARYING,
  type Verdict,
} from './ruleset.js';

const PRIORITIES: Readonly<Record<string, number>> = { raw: -300, mangle: -150, nat: -100, filter: 0, security: 50 };
const HOOKS = [
  ['PREROUTING', 'prerouting'],
  ['INPUT', 'input'],
] as const;

const VERDICTS: Readonly<Record<string, 'accept' | 'refuse' | 'return'>> = {
  ACCEPT: 'accept',
  DROP: 'refuse',
  REJECT: 'refuse',
  RETURN: 'return',
};
/** Targets after which the packet continues with the next rule. */
const CONTINUING = /^(|N?F?LOG|(CONN)?(SEC)?MARK|AUDIT|CHECKSUM|CT|DSCP|NOTRACK|SET|TCPMSS|TOS|TRACE|TTL)$/;

/**
 * @param command what changes these rules: `iptables` or `iptables-legacy`
 * @returns the base chains of each table
 */
export function readIptables(saved: string, command: string, routes: Routes): Map<string, BaseChain[]> {
  const tables = [...saved.matchAll(/^\*(\w+)\n(.*?)^COMMIT$/gms)].map(([, table = '', body = '']) => {
    const declared = [...body.matchAll(/^:(\S+) (\S+)/gm)];
    const chains = new Map(
      declared.map(([, name = '']) => [name, { name: `${command} -t ${table} ${name}`, rules: [] as Rule[] }]),
    );
    for (const [line, name = '', text = ''] of body.matchAll(/^-A (\S+) ?(.*)$/gm)) {
      const rule = ruleOf(text, chains, routes);
      if (rule) chains.get(name)?.rules.push({ ...rule, text: `${command} -t ${table} ${line}` });
    }
    const bases = HOOKS.flatMap(([name, hook]): BaseChain[] => {
      const chain = chains.get(name);
      if (chain === undefined) return [];
      const policy = body.includes(`:${name} DROP`) ? 'drop' : 'accept';
      const ports = `${BLOCK_PORTS.first}:${BLOCK_PORTS.last}`;
      const insert = (source: string) =>
        `${command} -t ${table} -I ${name} -p tcp -s ${source} --dport ${ports} -j ACCEPT`;
      const allow = (networks: readonly string[]) =>
        networks.flatMap<string>(chains.has('ufw-user-input') ? FIREWALLS.ufw.allow : insert);
      return [{ ...chain, hook, policy, chains, allow, priority: PRIORITIES[table] ?? 0, isNat: table === 'nat' }];
    });
    return [table, bases] as const;
  });
  return new Map(tables);
}

/** Modules with their options that ask only for the source or the time. */
const VARYING_MODULES =
  /-m (set( !)? --match-set \S+ src(?!,)|(recent|limit|connlimit|geoip|time|rpfilter)(( !)? --\S+( [^-!\s]\S*)?)*)/g;

/** Undefined for a rule that decides nothing. */
function ruleOf(text: string, chains: ReadonlyMap<string, unknown>, routes: Routes): Omit<Rule, 'text'> | undefined {
  const plain = text.replace(/"(\\.|[^"\\])*"/g, 'TEXT').replace(/ ?-m comment --comment \S+/, '');
  const [, matches = plain, how, target = '', rest = ''] = /^(.*?)(?:^| )-([jg]) (\S+)(.*)$/.exec(plain) ?? [];
  if (!chains.has(target) && CONTINUING.test(target)) return undefined;
  const verdict = chains.has(target)
    ? ({ type: how === 'g' ? 'goto' : 'jump', chain: target } as const)
    : verdictOf(target, rest);
  const options = matches.replace(VARYING_MODULES, '--varying');
  const conditions = [...options.matchAll(/(! )?(-\S+)((?: [^-!\s]\S*)*)/g)].map(([, not, option = '', value = '']) => {
    const condition = conditionOf(option, value.trim(), routes);
    return not ? (((packet) => negated(condition(packet))) satisfies Condition) : condition;
  });
  return { conditions, verdict };
}

function verdictOf(target: string, options: string): Verdict {
  if (target !== 'REDIRECT' && target !== 'DNAT') return { type: VERDICTS[target] ?? 'unknown' };
  return { type: 'redirect', port: Number(/(?:--to-ports |:)(\d+)/.exec(options)?.[1]) || null };
}

const hasPort = (list: string, port: number) =>
  list.split(',').some((range) => {
    const [first = 0, last = first] = range.split(':').map(Number);
    return first <= port && port <= last;
  });

/** Modules whose options say all that they do. */
const MODULES = /^(tcp|udp|icmp|multiport|state|conntrack|addrtype|iprange|pkttype)$/;

function conditionOf(option: string, value: string, routes: Routes): Condition {
  const addresses = AddressSet.canParse(value) ? AddressSet.of([value]) : undefined;
  const lists = (word: string) => value.split(',').includes(word);
  switch (option) {
    case '-s':
    case '--src-range':
      return () => (addresses ? exactly(addresses) : UNKNOWN);
    case '-d':
    case '--dst-range':
      return (packet) => (addresses ? goesTo(packet, addresses) : UNKNOWN);
    case '-i':
      return () => routes.arrivingOn(value);
    case '-p':
      return () => allIf(lists('tcp'));
    case '--varying':
    case '--sport':
    case '--sports':
      return () => VARYING;
    case '-f':
      return () => allIf(false);
    case '-m':
      return () => (MODULES.test(value) ? allIf(true) : UNKNOWN);
    case '--dport':
    case '--dports':
      return ({ port }) => allIf(hasPort(value, port));
    case '--ctorigdstport':
      return ({ originalPort }) => allIf(hasPort(value, originalPort));
    case '--state':
    case '--ctstate':
      return ({ port, originalPort }) => allIf(lists('NEW') || (lists('DNAT') && port !== originalPort));
    case '--dst-type':
      return () => allIf(lists('LOCAL'));
    case '--pkt-type':
      return () => allIf(lists('unicast'));
    case '--tcp-flags': {
      const [mask = '', set] = value.split(' ');
      return () => allIf(set === (mask.includes('SYN') ? 'SYN' : 'NONE'));
    }
    default:
      return () => UNKNOWN;
  }
}
