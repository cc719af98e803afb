import { PLUGIN_RELEASES, type PluginRelease, parsePlugin } from '../engine/index.js';
import {
  type CataloguePlugin,
  cataloguePlugins,
  commandOf,
  type ImagePlugin,
  imagePlugin,
  isKmsPlugin,
  sealNamed,
} from '../schema/index.js';

/**
 * A plugin that the OpenBao project releases. The first `quorate deploy` records its checksums in `quorate.lock.json`.
 */
export interface ReleasedPluginProps {
  /**
   * What it is for: an auth method, a secrets engine or database connections.
   * @default none: it is the plugin of a seal
   */
  readonly type?: 'auth' | 'secret' | 'database';
  /** Its name without the type, for example `ldap`; for a seal, its type, for example `awskms`. */
  readonly name: string;
  /** Version of a release in `openbao/openbao-plugins`, for example `v0.1.1`. */
  readonly version: string;
}

/** A plugin that is given as a file. @internal */
export type PluginFileProps = PluginProps | SealPluginProps;

/** The properties of any kind of plugin. @internal */
export type AnyPluginProps = Partial<PluginProps> & Pick<PluginProps, 'name'>;

/**
 * The vendor's name of a plugin that is given by name and version.
 *
 * @throws Error when no release can have that name
 * @internal
 */
export function releaseOf({ type, name, version = '' }: AnyPluginProps): PluginRelease {
  assertTyped(type, name);
  const kind = type === 'secret' ? 'secrets' : (type ?? 'kms');
  const release = parsePlugin(`${kind}-${(kind === 'kms' && sealNamed(name)?.plugin?.release) || name}@${version}`);
  if (release?.version === version) return release;
  throw new Error(
    `A released plugin has a name like ldap and a version like v1.2.3, received "${name}" and "${version}". ${PLUGIN_RELEASES} lists them.`,
  );
}

function assertTyped(type: string | undefined, name: string): void {
  if (type !== undefined || sealNamed(name)?.plugin) return;
  throw new Error(`The plugin ${name} needs a type: expected 'auth', 'secret', 'database' or 'kms', received none`);
}

/** A plugin with which OpenBao reaches the key service of its seal, as a file that you provide. */
export interface SealPluginProps {
  /** The seal that needs it. */
  readonly name: 'awskms' | 'azurekeyvault' | 'gcpckms' | 'pkcs11';
  /** Path of the binary, relative to the project. */
  readonly path: string;
  /** SHA-256 of the program, 64 lower-case hex digits. A file with another checksum is rejected. */
  readonly sha256: string;
}

/** An external plugin of the engine, as a file that you provide. An image may have several versions of one. */
export interface PluginProps {
  /** What it is for: an auth method, a secrets engine, database connections, or a key service of OpenBao. */
  readonly type: 'auth' | 'secret' | 'database' | 'kms';
  /** The type of its mounts, the `plugin_name` of its connections, or the type of its seal: `ldap`. */
  readonly name: string;
  /**
   * Its version, for example `v1.2.3`. The engine refuses any other than the one that the plugin reports.
   * @default none, which only a `kms` plugin or one that reports no version can have
   */
  readonly version?: string;
  /** Path of the binary, relative to the project. */
  readonly path: string;
  /** SHA-256 of the program, 64 lower-case hex digits. A file with another checksum is rejected. */
  readonly sha256: string;
  /**
   * Name of its file on the machines. For an imported cluster, use the command in its catalog.
   * @default made of type, name and version
   */
  readonly command?: string;
}

/**
 * @throws Error when a plugin is invalid, or two are the same one or would be the same file.
 * @internal
 */
export function pluginsOf(props: readonly AnyPluginProps[]): readonly ImagePlugin[] {
  const plugins = props.map(pluginOf);
  const seal = repeated(plugins.filter(isKmsPlugin).map(({ name }) => name));
  if (seal) throw new Error(`A seal has one plugin, received two for ${seal}`);
  const twice = repeated(plugins.map(({ type = 'kms', name, version = '' }) => `${type} ${name} ${version}`.trim()));
  if (twice) throw new Error(`The plugin ${twice} is in the image twice; give each binary its own version`);
  // One program may be registered under several names, as catalogues of adopted clusters have it.
  const files = new Map(plugins.map((plugin) => [`${commandOf(plugin)} ${plugin.sha256}`, commandOf(plugin)]));
  const file = repeated([...files.values()]);
  if (file) throw new Error(`Two different plugins have the command ${file}; leave \`command\` out of the newer one`);
  return plugins;
}

/**
 * The attribute of the cluster that names what to register; nothing for a stack without such plugins.
 * @internal
 */
export function catalogueOf(props: readonly AnyPluginProps[] = []): {
  imagePlugins?: CataloguePlugin[];
} {
  const imagePlugins = cataloguePlugins(pluginsOf(props));
  return imagePlugins.length === 0 ? {} : { imagePlugins };
}

function pluginOf({ type, name, version, path, sha256, command }: AnyPluginProps): ImagePlugin {
  assertTyped(type, name);
  if (path === undefined && sha256 === undefined)
    throw new Error(`The plugin ${name} needs the version of a release, or a path and a sha256; received neither`);
  const given = {
    name,
    file: path,
    sha256,
    ...(type && { type }),
    ...(version && { version }),
    ...(command && { command }),
  };
  const { data, error } = imagePlugin.safeParse(given);
  if (data) return data;
  const [{ path: [field] = [], message = '' } = {}] = error.issues;
  if (field === 'sha256') {
    throw new Error(
      `A plugin's sha256 has 64 lower-case hex digits, received "${sha256}". \`sha256sum ${path}\` prints it.`,
    );
  }
  const received = JSON.stringify(given[field as keyof typeof given]);
  throw new Error(
    `The plugin ${name} has an invalid ${field === 'file' ? 'path' : String(field)}: ${message}, received ${received}`,
  );
}

function repeated(texts: readonly string[]): string | undefined {
  return texts.find((text, index) => texts.indexOf(text) < index);
}
