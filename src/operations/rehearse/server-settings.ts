import { readdir } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { configurationItems, type HclItem, hclString, repeatedAttributes } from '../../engine/index.js';
import { textOf } from '../../lib/index.js';
import { type Endpoint, endpointIn, PLUGINS, type SandboxSettings } from '../../sandbox/index.js';
import { reasonOf, SEALS, sealNamed, sealType } from '../../schema/index.js';
import { givenFile, givenText, refusal } from './input-files.js';

/** What a copy takes from the configuration of the user's servers: seal, plugins and license. */
export interface ServerSettings extends SandboxSettings {
  /** The addresses of the seal's key service. */
  readonly endpoints: readonly Endpoint[];
  /** Lines for its listener: the limits that the servers set on the JSON and the token of requests. */
  readonly listener: string;
  /** The files as they are, for the releases' own parsers; none unless they configure a whole server. */
  readonly sources: readonly { readonly name: string; readonly text: string }[];
  /** The paths and addresses in them that exist only on the servers. */
  readonly locations: { readonly storage: readonly string[]; readonly listeners: readonly string[] };
  /** What newer releases check in a configuration; null if none was given. */
  readonly traits: { readonly setTwice: string | null; readonly lacksMlock: boolean } | null;
}

type Attributes = Readonly<Record<string, string>>;
type Variables = Readonly<Record<string, string | undefined>>;

/** Attributes whose value is the path of a file. */
const PATHS = [
  'tls_ca_cert',
  'tls_client_cert',
  'tls_client_key',
  ...Object.values(SEALS).flatMap(({ secret }) => (secret?.as === 'path' ? secret.attribute : [])),
  'license_path',
];

/**
 * Reads a server's configuration, a file or a directory of files in HCL or JSON, and the files that its seal names. Paths count from its directory.
 *
 * @param credentials file with what the seal needs to use its key; it replaces what the stanza says
 * @throws QuorateError `QRT-REHEARSE`
 */
export async function serverSettings(
  file: string | undefined,
  credentials: string | undefined,
  env: Variables,
): Promise<ServerSettings> {
  const names = file === undefined ? null : await readdir(file).catch(() => null);
  const paths =
    names
      ?.filter((name) => /\.(hcl|json)$/.test(name))
      .sort()
      .map((name) => join(file ?? '', name)) ?? (file === undefined ? [] : [file]);
  if (names && paths.length === 0)
    throw refusal(`${file} has no .hcl or .json file`, 'Specify what the servers get as -config.');
  const sources = await Promise.all(
    paths.map(async (path) => ({ path, text: await givenText(path, 'the configuration') })),
  );
  const items = sources.flatMap(({ path, text }) => itemsIn(text, path));
  const top = attributesOf(items);
  const from = (path: string) => resolve(dirname(paths[0] ?? '.'), path);
  const files = new Map<string, Buffer>();
  const inCopy = async (name: string, value: string): Promise<string> => {
    if (value.startsWith('env://')) return env[value.slice(6)] ?? unset(name, value.slice(6));
    const scheme = value.startsWith('file://') ? 'file://' : '';
    if (scheme === '' && !PATHS.includes(name)) return value;
    const bytes = await givenFile(from(value.slice(scheme.length)), name);
    files.set(`/copy/${name}`, asSaved(bytes, name));
    return `${scheme}/copy/${name}`;
  };
  const lines = (attributes: Attributes) =>
    Promise.all(
      Object.entries(attributes).map(async ([name, value]) => `${name} = ${hclString(await inCopy(name, value))}`),
    );
  const seal = await sealIn(items, credentials);
  const { plugin_directory: plugins, license_path } = top;
  const hcl = [
    ...(seal ? [`seal ${hclString(seal.type)} {`, ...(await lines(seal.attributes)), '}'] : []),
    ...(await lines({ ...(license_path && { license_path }), ...(plugins && { plugin_directory: PLUGINS }) })),
    ...items.filter(({ keys: [name] }) => name === 'plugin' || name === 'plugin_auto_register').map(written),
    // A socket device would find no collector, and then the engine rejects every request.
    ...items
      .filter(({ keys: [name, type] }) => name === 'audit' && (type === 'file' || type === 'syslog'))
      .map(written),
    // For the largest secrets, whose paths are hashed in storage.
    'raw_storage_endpoint = true',
  ].join('\n');
  const isRaft = items.some(({ keys }) => keys.join() === 'storage,raft');
  const [storages, listeners] = [blocksOf(items, 'storage', 'backend'), blocksOf(items, 'listener')];
  const limits = Object.entries(listeners[0] ?? {}).filter(([name]) =>
    /^max_((request_)?json_|token_header_size)/.test(name),
  );
  const [setTwice = null] = sources.flatMap(({ text }) => repeatedAttributes(text));
  return {
    listener: limits.map(([name, value]) => `${name} = ${hclString(value)}`).join('\n'),
    sources: storages.length > 0 ? sources.map(({ path, text }) => ({ name: basename(path), text })) : [],
    locations: {
      storage: storages.flatMap(({ path }) => path ?? []),
      listeners: listeners.flatMap(({ address, cluster_address }) => [address ?? [], cluster_address ?? []].flat()),
    },
    seal: seal?.type ?? 'shamir',
    endpoints: seal?.endpoints ?? [],
    hcl,
    files,
    plugins: plugins ? from(plugins) : null,
    traits: file === undefined ? null : { setTwice, lacksMlock: isRaft && !('disable_mlock' in top) },
  };
}

/** A static key may be 32 raw bytes. Everything else is text, which engines read in UTF-8 only. */
function asSaved(bytes: Buffer, name: string): Buffer {
  return bytes.length === 32
    ? bytes
    : Buffer.from(textOf(bytes, `the file of ${name}`).replaceAll('\r\n', '\n').trim());
}

function unset(attribute: string, variable: string): never {
  throw refusal(
    `${attribute} of the seal is taken from ${variable}, which is not set`,
    'Set it, or name a file with --credentials.',
  );
}

async function sealIn(items: readonly HclItem[], credentials: string | undefined) {
  const stanzas = items.flatMap(({ keys: [name, type = ''], value }) =>
    name === 'seal' && typeof value === 'object' && 'items' in value
      ? [{ type, given: attributesOf(value.items) }]
      : [],
  );
  const { type, given } = stanzas.find((stanza) => stanza.given['disabled'] !== 'true') ?? {};
  if (type === undefined || given === undefined || type === 'shamir') return null;
  const { secret, endpoints } = sealNamed(type) ?? {};
  if (!secret || !endpoints) {
    const usable = sealType.options.filter((one) => SEALS[one].secret && SEALS[one].endpoints);
    throw refusal(
      `an isolated copy cannot use a seal of the type ${type}`,
      `It can use ${usable.join(', ')} and Shamir. Rehearse with a snapshot of a cluster that has one of these.`,
    );
  }
  const attributes: Record<string, string> = { ...given, ...(type === 'transit' && { disable_renewal: 'true' }) };
  if (credentials !== undefined) {
    const path = resolve(credentials);
    const reference = secret.as === 'url' ? `file://${path}` : path;
    attributes[secret.attribute] = secret.as === 'text' ? (await givenText(path, 'the credentials')).trim() : reference;
  }
  if (!attributes[secret.attribute] && !(type === 'awskms' && attributes['secret_key'])) {
    throw refusal(
      `the stanza of the seal ${type} has no credentials, and the copy cannot use those of a machine or of the environment`,
      `Add --credentials FILE. That file holds ${secret.holds}.`,
    );
  }
  const missing = (name: string): never => {
    throw refusal(
      `the stanza of the seal ${type} lacks ${name}`,
      'Write it into the stanza: the copy gets no environment variables.',
    );
  };
  return {
    type,
    attributes,
    endpoints: endpoints(attributes, (name) => attributes[name] || missing(name)).map(endpointOf),
  };
}

/** Host and port of a URL, or of `host:port`. @throws QuorateError `QRT-REHEARSE` */
export function endpointOf(url: string): Endpoint {
  const endpoint = endpointIn(url);
  if (endpoint) return endpoint;
  throw refusal('an address of the seal is not a URL', 'Write it like https://vault.example.com:8200.');
}

function blocksOf(items: readonly HclItem[], ...names: readonly string[]): Attributes[] {
  return items.flatMap(({ keys: [name = ''], value }) =>
    names.includes(name) && typeof value === 'object' && 'items' in value ? [attributesOf(value.items)] : [],
  );
}

function attributesOf(items: readonly HclItem[]): Attributes {
  return Object.fromEntries(
    items.flatMap(({ keys: [name = ''], value }) => (typeof value === 'string' ? [[name, value]] : [])),
  );
}

function written({ keys: [name, ...labels], value }: HclItem): string {
  if (typeof value === 'string') return `${name} = ${/^(true|false)$/.test(value) ? value : hclString(value)}`;
  if ('list' in value) return `${name} = [${value.list.map(hclString).join(', ')}]`;
  return [[name, ...labels.map(hclString), '{'].join(' '), ...value.items.map(written), '}'].join('\n');
}

function itemsIn(text: string, file: string): readonly HclItem[] {
  try {
    return configurationItems(text);
  } catch (error) {
    throw refusal(
      `${file} is not the configuration of a server: ${reasonOf(error)}`,
      'Specify the file that the servers are started with, or one with only its seal stanza.',
    );
  }
}
