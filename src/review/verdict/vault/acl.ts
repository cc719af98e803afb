// ACL policies of Vault and OpenBao: what a text grants, and what it grants beyond another.
import { parseEmbedded } from '../../value/embedded.js';
import { field, isRecord, listField } from '../../value/json.js';

/** Capabilities by path pattern. */
export type Acl = ReadonlyMap<string, readonly string[]>;

const TEXT_OR_COMMENT = /"(?:[^"\\\n]|\\.)*"|(?:#|\/\/)[^\n]*|\/\*[\s\S]*?(?:\*\/|$)/g;

/** Reads a policy in HCL or JSON; undefined when a path has no list of capabilities. */
export function parseAcl(text: string): Acl | undefined {
  const rules = text.trimStart().startsWith('{') ? jsonRules(text) : hclRules(text);
  if (rules === undefined || rules.some(([, capabilities]) => capabilities.length === 0)) return undefined;
  const acl = new Map<string, readonly string[]>();
  for (const [path, capabilities] of rules) acl.set(path, [...(acl.get(path) ?? []), ...capabilities]);
  return acl;
}

type Rule = readonly [path: string, capabilities: readonly string[]];

function hclRules(text: string): Rule[] | undefined {
  const bare = text.replace(TEXT_OR_COMMENT, (found) => (found.startsWith('"') ? found : ' '));
  const [start = '', ...parts] = bare.split(/(?<![\w"])path\s*"\/?([^"\n]*)"\s*\{/);
  if (parts.length === 0 && start.trim() !== '') return undefined;
  return parts.flatMap((path, at): Rule[] => {
    if (at % 2 === 1) return [];
    const list = /capabilities"?\s*=\s*\[([^\]]{0,500})\]/.exec(parts[at + 1] ?? '')?.[1];
    // An empty list grants nothing.
    return [[path, list === undefined ? [] : (list.match(/[a-z]+/g) ?? ['deny'])]];
  });
}

function jsonRules(text: string): Rule[] | undefined {
  const groups = [field(parseEmbedded(text), 'path')].flat();
  if (!groups.every(isRecord)) return undefined;
  return groups.flatMap((group) =>
    Object.entries(group).map(([path, rule]): Rule => {
      const capabilities = [rule].flat().flatMap((one) => listField(one, 'capabilities'));
      return [path, capabilities.map(String)];
    }),
  );
}

/** Whether a pattern applies to a path. `+` stands for one segment, and a final `*` for any rest. */
function matches(pattern: string, path: string): boolean {
  const isGlob = pattern.endsWith('*');
  const [own, other] = [(isGlob ? pattern.slice(0, -1) : pattern).split('/'), path.split('/')];
  if (isGlob ? other.length < own.length : other.length !== own.length) return false;
  return own.every((part, at) => {
    const segment = other[at] ?? '';
    if (isGlob && at === own.length - 1) return part === '+' || segment.startsWith(part);
    return part === segment || (part === '+' && !segment.endsWith('*'));
  });
}

/** Only the most specific pattern counts: the one with the latest wildcard, then one without a final `*`. */
function capabilitiesAt(acl: Acl, path: string): readonly string[] {
  const rank = (pattern: string) => 2 * `${pattern} +`.search(/[+*]/) + (pattern.endsWith('*') ? 0 : 1);
  const applying = [...acl.keys()].filter((pattern) => matches(pattern, path));
  const [best = ''] = applying.sort((a, b) => rank(b) - rank(a) || b.length - a.length);
  return acl.get(path) ?? acl.get(best) ?? [];
}

/** Capabilities that a path gets. */
export interface Gain {
  readonly path: string;
  readonly capabilities: readonly string[];
  /** Another policy of the same token may allow what this one no longer denies. */
  readonly wasDenied: boolean;
}

/** What the second policy allows and the first does not. Removing a narrow rule can uncover a wider one. */
export function gainsOf(before: Acl, after: Acl): Gain[] {
  return [...new Set([...after.keys(), ...before.keys()])].flatMap((path) => {
    const [had, has] = [capabilitiesAt(before, path), capabilitiesAt(after, path)];
    if (has.includes('deny')) return [];
    const wasDenied = had.includes('deny');
    const capabilities = has.filter((one) => wasDenied || !had.includes(one));
    return capabilities.length > 0 || wasDenied ? [{ path, capabilities, wasDenied }] : [];
  });
}

/** Whoever may write to one of these can give themselves every permission. */
const ESCALATING = [
  ...['sys/policies/acl/any', 'sys/policy/any', 'sys/auth/any', 'sys/raw/any', 'auth/token/roles/any'],
  ...['auth/any/role/any', 'identity/entity/id/any', 'identity/group/id/any'],
];

/** True for access to everything, or to the means to get it. */
export function isEscalation({ path, capabilities }: Gain): boolean {
  const writes = capabilities.some((one) => ['create', 'update', 'patch', 'sudo'].includes(one));
  if (/^(?:\+\/)?\*$/.test(path)) return writes || capabilities.some((one) => one === 'read' || one === 'delete');
  if (capabilities.includes('sudo') && matches(path, 'auth/token/create')) return true;
  return writes && ESCALATING.some((one) => matches(path, one));
}
