// The engine's configuration as data: read from HCL or JSON, and written as HCL. What users wrote is never copied into
// a node's file, so the engine reads exactly what was checked.
import * as z from 'zod';
import { tryParseJson } from '../../lib/json.js';
import { type HclItem, parseHcl } from '../hcl.js';
import { hclString } from '../stanzas.js';

type Plain = string | number | boolean;

/** Attributes and blocks by name. A label is a level of its own: `listener "tcp" {}` is `{ listener: { tcp: {} } }`. */
export interface Stanza {
  readonly [name: string]: Plain | readonly Plain[] | Stanza | undefined;
}

export function isStanza(value: Stanza[string]): value is Stanza {
  return typeof value === 'object' && !Array.isArray(value);
}

const plain = z.union([z.string(), z.number(), z.boolean()]);
const stanza: z.ZodType<Stanza> = z.lazy(() => z.record(z.string(), z.union([plain, z.array(plain), stanza])));

/** @throws Error with the location of the mistake. It quotes no value, because that might be a secret. */
export function readStanza(text: string): Stanza {
  if (!text.trimStart().startsWith('{')) return stanzaOf(parseHcl(text, true), []);
  const json = tryParseJson(text);
  if (json === undefined) throw new Error('expected JSON, because it begins with {');
  const { data } = stanza.safeParse(json);
  if (data) return data;
  throw new Error('expected objects of texts, numbers, booleans and lists of those');
}

function stanzaOf(items: readonly HclItem[], above: readonly string[]): Stanza {
  return items.reduce<Stanza>((all, { keys, value }) => {
    const path = [...above, ...keys];
    const nested = keys.reduceRight<Stanza[string]>((inner, key) => ({ [key]: inner }), contentOf(value, path));
    return merged(all, nested as Stanza, above);
  }, {});
}

function contentOf(value: HclItem['value'], path: readonly string[]): Stanza[string] {
  if (typeof value === 'string') return plainOf(value, path);
  return 'list' in value ? value.list.map((one) => plainOf(one, path)) : stanzaOf(value.items, path);
}

function plainOf(written: string, path: readonly string[]): Plain {
  if (/^("|(true|false|-?(0|[1-9]\d{0,14})(\.\d+)?)$)/.test(written)) return JSON.parse(written) as Plain;
  throw new Error(`expected a text in quotation marks, a decimal number, true or false for ${path.join('.')}`);
}

/** Both in one. @throws Error when both set the same attribute */
function merged(first: Stanza, second: Stanza, above: readonly string[] = []): Stanza {
  const all = new Map(Object.entries(first));
  for (const [name, value] of Object.entries(second)) {
    const present = all.get(name);
    if (present === undefined) all.set(name, value);
    else if (isStanza(present) && isStanza(value)) all.set(name, merged(present, value, [...above, name]));
    else if (value !== undefined) throw new Error(`${[...above, name].join('.')} is set twice`);
  }
  return Object.fromEntries(all);
}

/** Blocks at the top of a configuration that the engines only read with labels, and how many those are. */
const LABELS = new Map([
  ['audit', 2],
  ['service_registration', 1],
  ['user_lockout', 1],
]);

/** HCL, sorted by name, so that another order restarts nothing; undefined when there is nothing in it. */
export function writeStanza(content: Stanza, indent = ''): string | undefined {
  const lines = sorted(content).flatMap(([name, value]) =>
    linesOf(
      /^[a-z][a-z0-9_]*$/.test(name) ? name : hclString(name),
      value,
      indent,
      indent ? 0 : (LABELS.get(name) ?? 0),
    ),
  );
  return lines.length === 0 ? undefined : lines.join('\n');
}

function linesOf(head: string, value: Stanza[string], indent: string, labels: number): readonly string[] {
  if (value === undefined) return [];
  if (!isStanza(value)) return [`${indent}${head} = ${literal(value)}`];
  if (labels === 0) return [`${indent}${head} {`, ...[writeStanza(value, `${indent}  `) ?? []].flat(), `${indent}}`];
  return sorted(value).flatMap(([label, inner]) => linesOf(`${head} ${hclString(label)}`, inner, indent, labels - 1));
}

function literal(value: Plain | readonly Plain[]): string {
  if (typeof value === 'object') return `[${value.map(literal).join(', ')}]`;
  return typeof value === 'string' ? hclString(value) : String(value);
}

function sorted(content: Stanza) {
  return Object.entries(content).sort(([a], [b]) => (a < b ? -1 : 1));
}
