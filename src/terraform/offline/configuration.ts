// Rewrites a stack's configuration, so that Terraform can apply it without any effect outside its state. Only the listed
// kinds of blocks are kept, and each belongs to Quorate's offline provider or is a `terraform_data`.
import * as z from 'zod';
import { hexSha256 } from '../../lib/index.js';
import { ASSUMED, CLUSTER_ID_VARIABLE, placeholderFor, STAND_IN_ARGUMENT } from '../../schema/index.js';
import { PROVIDER } from '../../schema/resources/index.js';
import { rewriteTemplates } from './templates.js';

const block = z.record(z.string(), z.unknown());
const byName = z.record(z.string(), block).default({});
const byType = z.record(z.string(), byName).default({});
type Block = z.infer<typeof block>;

/** A `cdk.tf.json` without its comments. */
export const stackConfiguration = z.looseObject({
  resource: byType,
  data: byType,
  ephemeral: byType,
  module: byName,
  variable: byName,
  output: byName,
  provider: block.default({}),
  locals: block.default({}),
  terraform: z.looseObject({ required_providers: block.default({}) }).prefault({}),
  moved: z.array(block).default([]),
});
export type StackConfiguration = z.infer<typeof stackConfiguration>;

/** Begins the type of a stand-in for what is no resource: `data.aws_ami.a` becomes `standin_data_aws_ami.a`. */
export const NO_RESOURCE = 'standin_';

const META_ARGUMENTS = ['count', 'for_each', 'depends_on', 'lifecycle'];
const DROPPED = ['provider', 'providers', 'provisioner', 'connection', 'precondition', 'postcondition'];
/** Names that cannot be those of attributes. */
export const RESERVED = [...META_ARGUMENTS, ...DROPPED, 'dynamic', 'locals', STAND_IN_ARGUMENT];

/** Whether the type gets a stand-in. */
export function isForeign(type: string): boolean {
  return !type.startsWith(`${PROVIDER.name}_`) && type !== 'terraform_data';
}

/**
 * @param projectDir the revision's project, absolute
 * @param literal changes text outside of expressions
 */
export function offlineConfiguration(stack: StackConfiguration, projectDir: string, literal: (text: string) => string) {
  const prefixed = (kind: 'data' | 'ephemeral') =>
    Object.entries(stack[kind]).map(([type, blocks]) => [`${NO_RESOURCE}${kind}_${type}`, mapValues(blocks, bundled)]);
  const blocks: StackConfiguration['resource'] = {
    ...stack.resource,
    ...Object.fromEntries([...prefixed('data'), ...prefixed('ephemeral')]),
    [`${NO_RESOURCE}module`]: mapValues(stack.module, bundled),
    [`${NO_RESOURCE}provider`]: mapValues(without(stack.provider, [PROVIDER.name]), (value) => ({ arguments: value })),
  };
  const foreign = new RegExp(`(?<![\\w.-])(?:${Object.keys(blocks).filter(isForeign).join('|')})\\.|"${ASSUMED}`);
  const rename = (source: string) => renameReferences(source, blocks);
  const expression = (source: string) => withFallback(rename(source), foreign);
  const evaluable = (body: Block): Block => ({
    ...rewriteTemplates(without(body, DROPPED), { expression, directive: rename, literal }),
    ...(Array.isArray(body['depends_on']) && { depends_on: body['depends_on'].map(rename) }),
    ...('lifecycle' in body && { lifecycle: without(block.parse([body['lifecycle']].flat()[0]), DROPPED) }),
  });
  const resource = mapValues(nonEmpty(blocks), (named, type) =>
    mapValues(named, (body, name) =>
      isForeign(type) ? asStandIn(evaluable(withPlainBlocks(body)), `${type}.${name}`) : evaluable(body),
    ),
  );
  return nonEmpty({
    terraform: { required_providers: { [PROVIDER.name]: { source: PROVIDER.source } } },
    provider: { [PROVIDER.name]: [{ project_dir: projectDir }] },
    variable: mapValues(stack.variable, offlineVariable),
    locals: rewriteTemplates(stack.locals, { expression, directive: rename, literal }),
    output: mapValues(stack.output, evaluable),
    moved: stack.moved.filter(({ from, to }) => !/(?:^| )module\./.test(`${from} ${to}`)),
    resource,
  });
}

/** Puts all arguments into one, because those of a module need not be valid attribute names. */
function bundled(body: Block): Block {
  const meta = Object.entries(body).filter(([name]) => META_ARGUMENTS.includes(name));
  return { ...Object.fromEntries(meta), arguments: without(body, META_ARGUMENTS) };
}

function asStandIn(body: Block, address: string): Block {
  const key = 'for_each' in body ? '.${each.key}' : '';
  const index = 'count' in body ? '.${count.index}' : '';
  const declaration = `${Object.keys(without(body, RESERVED)).join()} ${address}${key}${index}`;
  return { ...body, provider: PROVIDER.name, [STAND_IN_ARGUMENT]: declaration };
}

/** Stand-ins have no nested blocks, so a dynamic one becomes a value. Write-only arguments are in no plan. */
function withPlainBlocks<T>(value: T): T {
  if (Array.isArray(value)) return value.map(withPlainBlocks) as T;
  if (typeof value !== 'object' || value === null) return value;
  const members = Object.entries(value).flatMap(([name, inner]) => {
    const dynamic = name === 'dynamic' ? block.safeParse(inner).data : undefined;
    if (dynamic) return Object.entries(mapValues(dynamic, withoutIterator));
    return name.endsWith('_wo') ? [] : [[name, inner]];
  });
  return Object.fromEntries(withPlainBlocks(members));
}

function withoutIterator(dynamic: unknown, label: string): unknown {
  const iterator = new RegExp(
    `(?<![\\w.-])${block.safeParse(dynamic).data?.['iterator'] ?? label}\\.(key|value)\\b`,
    'g',
  );
  return rewriteTemplates(dynamic, { expression: (source) => source.replace(iterator, `"${ASSUMED}$1"`) });
}

function renameReferences(source: string, blocks: StackConfiguration['resource']): string {
  return source.replace(/(?<![\w.-])((?:data|ephemeral)\.[\w-]+|module)\.([\w-]+)/g, (whole, kind: string, name) => {
    const type = `${NO_RESOURCE}${kind.replace('.', '_')}`;
    return blocks[type]?.[name] ? `${type}.${name}` : whole;
  });
}

/**
 * A placeholder is text, whatever the real value is, so an index or a function may fail on it. The expression then becomes
 * a placeholder too, which changes with its source and with the variables and locals that it reads.
 */
function withFallback(source: string, foreign: RegExp): string {
  if (!foreign.test(source) || /^[\w-]+(?:\.[\w-]+){1,2}$/.test(source)) return source;
  const inputs = [`"${hexSha256(source)}"`, ...(source.match(/(?<![\w."-])(?:var|local)\.[\w-]+/g) ?? [])];
  return `try(${source}, "${ASSUMED}\${substr(sha256(jsonencode([${inputs.join(', ')}])), 0, 8)}")`;
}

const SET_BY_EXEC = ['quorate_environment', 'quorate_endpoint', CLUSTER_ID_VARIABLE];
const EMPTY_VALUES: Readonly<Block> = { number: 0, bool: false, list: [], set: [], map: {}, object: null, tuple: null };

/** Gives a default to required variables, and to those that `quorate exec` sets. */
function offlineVariable({ ephemeral, ...variable }: Block, name: string): Block {
  const declared = { ...variable, ...(ephemeral === true && { sensitive: true }) };
  if ('default' in variable && !SET_BY_EXEC.includes(name)) return declared;
  const type = /^\w+/.exec(String(variable['type']))?.[0] ?? '';
  const value = type in EMPTY_VALUES ? EMPTY_VALUES[type] : placeholderFor(`var.${name}`);
  return { ...without(declared, ['validation', 'nullable']), default: value };
}

export function without(body: Block, names: readonly string[]): Block {
  return Object.fromEntries(Object.entries(body).filter(([name]) => !names.includes(name)));
}

function mapValues<T, R>(record: Readonly<Record<string, T>>, map: (value: T, key: string) => R): Record<string, R> {
  return Object.fromEntries(Object.entries(record).map(([key, value]) => [key, map(value, key)]));
}

/** Terraform rejects a kind of block that has no labels. */
function nonEmpty<T extends Record<string, object>>(record: T): T {
  return Object.fromEntries(Object.entries(record).filter(([, value]) => Object.keys(value).length > 0)) as T;
}
