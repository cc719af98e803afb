// ACL policies of Vault and OpenBao: what a text grants, and where that differs from another.
import { type PolicyRule, readPolicy } from '../../../engine/formats/index.js';
import { groupBy } from '../../../lib/index.js';
import { canonical } from '../../value/equal.js';
import { isRecord, isUnset } from '../../value/json.js';
import { rememberedWith } from '../../value/remembered.js';
import { PatternIndex } from './pattern-index.js';
import { byPriority, commonPaths, matches, type Pattern, patternOf } from './patterns.js';

/** All rules for one pattern. */
interface Grant extends Pattern {
  /** Empty if it denies. */
  readonly capabilities: readonly string[];
  readonly denies: boolean;
  /** Each begins with its attribute. Without any one of them, more may be allowed. */
  readonly limits: readonly string[];
}

/** Ordered by priority. */
type Acl = readonly Grant[];

/** A comparison takes every pair of overlapping rules, at every depth. */
const MOST_RULES = 2000;
const MOST_SEGMENTS = 64;

/** Undefined for a policy that cannot be read, or is too large to compare. */
export function parseAcl(text: string): Acl | undefined {
  let byPath: Map<string, PolicyRule[]>;
  try {
    byPath = groupBy(readPolicy(text), ({ path }) => [path]);
  } catch {
    return undefined;
  }
  const acl = [...byPath].map(([path, rules]) => {
    const all = [...new Set(rules.flatMap(({ capabilities }) => capabilities))];
    const denies = all.includes('deny');
    return { ...patternOf(path), denies, capabilities: denies ? [] : all, limits: limitsOf(rules) };
  });
  return acl.length > MOST_RULES || acl.some(({ segments }) => segments.length > MOST_SEGMENTS)
    ? undefined
    : acl.sort(byPriority);
}

function limitsOf(rules: readonly PolicyRule[]): string[] {
  const all = rules.flatMap(({ constraints }) => constraints).filter(([, value]) => !isUnset(value));
  return [...new Set(all.map(([name]) => name))].flatMap((name) => {
    const parts = [...new Set(all.flatMap(([other, value]) => (other === name ? partsOf(value) : [])))].sort();
    const addsUp = ['denied_parameters', 'required_parameters', 'mfa_methods'].includes(name);
    return (addsUp ? parts : [parts.join()]).map((part) => `${name} ${part}`);
  });
}

function partsOf(value: unknown): string[] {
  if (isRecord(value))
    return Object.entries(value).flatMap(([key, one]) => partsOf(one).map((part) => `${key}=${part}`));
  return Array.isArray(value) && value.length > 0 ? value.flatMap(partsOfItem) : [canonical(value)];
}

/** A list in a list is one value: `[["a"]]` does not allow what `["a"]` allows. */
function partsOfItem(item: unknown): string[] {
  return Array.isArray(item) ? [canonical(item)] : partsOf(item);
}

const indexOf = rememberedWith((acl: Acl) => new PatternIndex(acl));

/** The one rule that decides about a path. */
export function grantAt(acl: Acl, path: readonly string[]): Grant | undefined {
  return indexOf(acl)
    .overlapping({ segments: path, isGlob: false })
    .find((grant) => matches(grant, path));
}

export interface AclChange {
  /** `undenied`: another policy of the same token may allow what this one no longer denies. */
  readonly kind: 'escalation' | 'undenied' | 'gain' | 'loss';
  readonly what: string;
  readonly path: string;
}

/** Whoever may write to one of these can give themselves every permission. */
const ESCALATING = [
  ...['sys/policies/acl/+', 'sys/policy/+', 'sys/auth/*', 'sys/raw/*', 'sys/plugins/catalog/*'],
  ...['sys/storage/raft/snapshot', 'sys/storage/raft/snapshot-force', 'auth/+/config', 'auth/+/map/+/+'],
  ...['role', 'roles', 'users', 'groups', 'certs'].flatMap((kind) => [`auth/+/${kind}/+`, `auth/+/${kind}/+/policies`]),
  ...['entity', 'group', 'entity-alias', 'group-alias', 'alias'].flatMap((kind) => [
    `identity/${kind}`,
    `identity/${kind}/*`,
  ]),
].map(patternOf);
/** With `sudo`, these create tokens with any policy. */
const TOKEN_CREATION = ['auth/token/create', 'auth/token/create-orphan'].map(patternOf);
const WRITES = ['create', 'update', 'patch', 'sudo'];

/** Every difference in what two policies allow. Removing a narrow rule can uncover a wider one. */
export function compareAcls(before: Acl, after: Acl): AclChange[] {
  const depth = 1 + Math.max(...[...before, ...after, ...ESCALATING].map(({ segments }) => segments.length));
  return [undefined, ...after].flatMap((has) =>
    [undefined, ...(has ? indexOf(before).overlapping(has) : before)].flatMap((had) => {
      const pair = [had, has].filter((one) => one !== undefined);
      const decides = (...within: Pattern[]) =>
        commonPaths([...pair, ...within], depth).some(
          (path) => grantAt(before, path) === had && grantAt(after, path) === has,
        );
      return pair.length > 0 && decides() ? changesOf(had, has, decides) : [];
    }),
  );
}

const without = (all: readonly string[] = [], others: readonly string[] = []) =>
  all.filter((one) => !others.includes(one));
const namesOf = (limits: readonly string[]) => [...new Set(limits.map((one) => one.split(' ', 1)[0]))].join(', ');

/** For the paths about which `had` decided, and `has` will. */
function changesOf(had: Grant | undefined, has: Grant | undefined, decides: (within: Pattern) => boolean): AclChange[] {
  const path = [had, has].filter((one) => one !== undefined).sort(byPriority)[0]?.text ?? '';
  const [gained, lost] = [without(has?.capabilities, had?.capabilities), without(had?.capabilities, has?.capabilities)];
  const kept = without(has?.capabilities, gained);
  const [lifted, imposed] =
    kept.length > 0 ? [without(had?.limits, has?.limits), without(has?.limits, had?.limits)] : [[], []];
  const changes: AclChange[] = [];
  const wider = lifted.length > 0 ? [...gained, ...kept] : gained;
  if (has && escalates(has, wider, decides))
    changes.push({ kind: 'escalation', what: has.capabilities.join(', '), path: has.text });
  else if (wider.length > 0 && !had?.denies)
    changes.push({
      kind: 'gain',
      what: `${wider.join(', ')}${lifted.length > 0 ? ` without its former ${namesOf(lifted)}` : ''}`,
      path,
    });
  const mayExpire = without(has?.limits, had?.limits).some((limit) => limit.startsWith('expiration'));
  if (had?.denies && (!has?.denies || mayExpire))
    changes.push({ kind: 'undenied', what: gained.join(', ') || 'access', path });
  if (has?.denies && !had?.denies) changes.push({ kind: 'loss', what: 'all access', path });
  else if (lost.length > 0) changes.push({ kind: 'loss', what: lost.join(', '), path });
  if (imposed.length > 0) changes.push({ kind: 'loss', what: `requests outside the new ${namesOf(imposed)}`, path });
  return changes;
}

/** True for access to everything, or to the means to get it. */
function escalates(grant: Grant, gained: readonly string[], decides: (within: Pattern) => boolean): boolean {
  if (/^(?:\+\/)*\*$/.test(grant.text)) return gained.some((one) => [...WRITES, 'read', 'delete'].includes(one));
  if (!gained.some((one) => WRITES.includes(one))) return false;
  if (grant.capabilities.includes('sudo') && TOKEN_CREATION.some((one) => decides(one))) return true;
  // Users who may change only their own password.
  if (grant.text.includes('{{') && grant.limits.includes('allowed_parameters password=[]')) return false;
  // `+/data/*` means key-value mounts, not an auth method that is named data.
  return !/^\+\/(data|metadata|delete|undelete|destroy)\//.test(grant.text) && ESCALATING.some((one) => decides(one));
}
