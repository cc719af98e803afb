// Reads the output of `nft --json list table`, which also has the rules of firewalld.
import * as z from 'zod';
import { BLOCK_PORTS } from '../../../schema/index.js';
import { FIREWALLS } from './commands.js';
import { conditionOf, elementsOf, member, type Scope } from './nft-expressions.js';
import type { Routes } from './routes.js';
import { type BaseChain, type Condition, type Rule, UNKNOWN, VARYING, type Verdict } from './ruleset.js';

const inTable = z.object({ family: z.string(), table: z.string() });
const chain = inTable.extend({
  name: z.string(),
  type: z.string().optional(),
  hook: z.string().optional(),
  prio: z.number().default(0),
  policy: z.enum(['accept', 'drop']).default('accept'),
});
const rule = inTable.extend({ chain: z.string(), handle: z.number(), expr: z.array(z.unknown()).default([]) });
const set = inTable.extend({ name: z.string(), flags: z.unknown().optional(), elem: z.array(z.unknown()).default([]) });
const table = z.object({ family: z.string(), name: z.string(), flags: z.unknown().optional() });
const object = z.object({ table, chain, rule, set, map: set }).partial();
const ruleset = z.object({ nftables: z.array(object) });

/**
 * @param json one line for each table
 * @param listed the output of `nft --handle list table`, for the text of each rule
 * @returns the base chains of each table that IPv4 packets pass, by `FAMILY NAME`
 * @throws Error when the JSON has another form
 */
export function readNftables(json: string, listed: string, routes: Routes): Map<string, BaseChain[]> {
  const objects = json.split('\n').flatMap((line) => (line === '' ? [] : ruleset.parse(JSON.parse(line)).nftables));
  const texts = textsIn(listed);
  const active = objects.flatMap((one) => one.table ?? []).filter(({ flags }) => !`${flags}`.includes('dormant'));
  const tables = active.map(({ family, name }) => {
    const id = `${family} ${name}`;
    const isOwn = (one: z.infer<typeof inTable>) => one.family === family && one.table === name;
    const fixed = objects
      .flatMap((one) => one.set ?? one.map ?? [])
      .filter((one) => isOwn(one) && !/timeout|dynamic/.test(`${one.flags}`));
    const scope = { routes, sets: new Map(fixed.map((one) => [`@${one.name}`, one.elem])) };
    const declared = objects.flatMap((one) => one.chain ?? []).filter(isOwn);
    const chains = new Map(declared.map((one) => [one.name, { name: `nft ${id} ${one.name}`, rules: [] as Rule[] }]));
    for (const one of objects.flatMap((each) => each.rule ?? []).filter(isOwn)) {
      const text = `nft ${id} ${one.chain}: ${texts.get(`${id} ${one.handle}`) ?? `handle ${one.handle}`}`;
      chains.get(one.chain)?.rules.push(...rulesOf(one.expr, scope).map((found) => ({ ...found, text })));
    }
    const bases = declared.flatMap(({ hook, prio: priority, policy, type, name: own }): BaseChain[] => {
      const found = chains.get(own);
      if (!found || (hook !== 'ingress' && hook !== 'prerouting' && hook !== 'input')) return [];
      const allow = (networks: readonly string[], admitting: string) => allowing(id, own, networks, admitting);
      return [{ ...found, hook, priority, policy, chains, allow, isNat: type === 'nat' }];
    });
    return [id, bases] as const;
  });
  return new Map(tables);
}

function allowing(tableId: string, chainName: string, networks: readonly string[], admitting: string): string[] {
  const zone = / filter_IN_(?!policy_)([\w-]+?)(?:_(?:pre|allow|post))?:/.exec(admitting)?.[1];
  if (tableId === 'inet firewalld') return networks.flatMap((network) => FIREWALLS.firewalld.allow(network, zone));
  const ports = `${BLOCK_PORTS.first}-${BLOCK_PORTS.last}`;
  return [`nft 'insert rule ${tableId} ${chainName} ip saddr { ${networks.join(', ')} } tcp dport ${ports} accept'`];
}

/** By `FAMILY TABLE HANDLE`. */
function textsIn(listed: string): Map<string, string> {
  const lines = listed.split(/^table /m).flatMap((text) => {
    const id = /^\S+ \S+/.exec(text)?.[0];
    return [...text.matchAll(/^\t\t(.*) # handle (\d+)$/gm)].map(([, line = '', handle]) => [`${id} ${handle}`, line]);
  });
  return new Map(lines.map(([key = '', line = '']) => [key, line]));
}

/** Statements that neither decide nor restrict anything. */
const NEUTRAL = ['counter', 'log', 'mangle', 'notrack', 'ct helper', 'continue'];
const VERDICTS = { accept: 'accept', drop: 'refuse', reject: 'refuse', return: 'return' } as const;
/** Statements that take the packet elsewhere, or are those of iptables. */
const DIVERTING = ['queue', 'tproxy', 'synproxy', 'fwd', 'xt'];

const kindOf = (statement: unknown) => Object.keys(statement ?? {})[0] ?? '';

/** A rule with a verdict map is one rule for each of its elements, and one that decides nothing is none. */
function rulesOf(statements: readonly unknown[], scope: Scope): Omit<Rule, 'text'>[] {
  const last = statements.at(-1);
  const conditions = statements
    .slice(0, -1)
    .filter((statement) => !NEUTRAL.includes(kindOf(statement)))
    .map((statement): Condition => {
      const [op, left, right] = ['op', 'left', 'right'].map((name) => member(statement, 'match', name));
      if (kindOf(statement) === 'limit') return () => VARYING;
      return kindOf(statement) === 'match' ? conditionOf(op, left, right, scope) : () => UNKNOWN;
    });
  if (kindOf(last) !== 'vmap') return verdictOf(last).map((verdict) => ({ conditions, verdict }));
  const elements = elementsOf(member(last, 'vmap', 'data'), scope);
  if (elements === undefined) return [{ conditions, verdict: { type: 'unknown' } }];
  return elements.flatMap((element) => {
    const isKey = conditionOf('==', member(last, 'vmap', 'key'), member(element, '0'), scope);
    return verdictOf(member(element, '1')).map((verdict) => ({ conditions: [...conditions, isKey], verdict }));
  });
}

function verdictOf(statement: unknown): Verdict[] {
  const kind = kindOf(statement);
  if (kind in VERDICTS) return [{ type: VERDICTS[kind as keyof typeof VERDICTS] }];
  if (kind === 'jump' || kind === 'goto') return [{ type: kind, chain: `${member(statement, kind, 'target')}` }];
  if (kind === 'dnat' || kind === 'redirect')
    return [{ type: 'redirect', port: Number(member(statement, kind, 'port')) || null }];
  return DIVERTING.includes(kind) ? [{ type: 'unknown' }] : [];
}
