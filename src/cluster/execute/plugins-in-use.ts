// Which plugins a cluster uses, and whether another engine or image has them.
import { isDeepStrictEqual } from 'node:util';
import type { EngineClient, Mount } from '../../engine/index.js';
import {
  type CataloguePlugin,
  compareVersions,
  type EngineRelease,
  type PluginList,
  pluginLabel,
} from '../../schema/index.js';

type MountedPlugin = Pick<
  Mount,
  'type' | 'plugin_version' | 'running_sha256' | 'running_plugin_version' | 'deprecation_status'
>;
/** Mounts by path. */
export type Mounts = Readonly<Record<string, MountedPlugin>>;

/** Types of mounts that every engine has and that no plugin catalog lists. Engines before Vault 1.12 do not say so. */
const CORE = /^(ns_)?(system|identity|cubbyhole|token|database)$/;

/** Whether a mount is a part of the engine itself, such as `agent-registry/` of Vault 2, and needs no plugin. */
function isCore({ type, running_plugin_version: running = '', deprecation_status: listed }: MountedPlugin): boolean {
  return CORE.test(type) || (running.includes('+builtin') && listed === undefined);
}

/** Paths of the mounts that are parts of this engine itself. Another engine may not have them, and needs nothing in them. */
export async function coreMounts({ mounts }: Pick<EngineClient, 'mounts'>): Promise<string[]> {
  const found = Object.entries(await mounts.list());
  return found.flatMap(([path, mount]) => (isCore(mount) && mount.type !== 'database' ? [path] : []));
}

/** Whether a new leader runs an external plugin for this mount. */
function isExternal({ running_sha256, plugin_version }: MountedPlugin): boolean {
  return Boolean(running_sha256 || plugin_version);
}

/** Mounts that need a built-in plugin which is not in this list. */
function lackingBuiltIn(mounts: Mounts, builtIn: readonly string[]): [string, MountedPlugin][] {
  return Object.entries(mounts).filter(
    ([, mount]) => !isCore(mount) && !isExternal(mount) && !builtIn.includes(mount.type),
  );
}

const named = ([path, { type }]: [string, MountedPlugin]) => `${type} (${path})`;

/**
 * Mounts that would answer nothing under a leader of this image, as `ldap (ldap/)`, or `auth ldap v1.2.3 (ldap/)` for
 * an external plugin. A mount takes exactly the version that it is pinned to: neither another one, nor an external
 * plugin in place of a built-in one.
 */
export function unserved(
  type: keyof PluginList,
  mounts: Mounts,
  builtIn: PluginList,
  image: readonly CataloguePlugin[],
): string[] {
  const programs = (mount: MountedPlugin) => image.filter((one) => one.type === type && one.name === mount.type);
  // A mount that has no plugin even now can only be moved to one after the image has brought it.
  const isFixed = (mount: MountedPlugin) => mount.running_plugin_version === '' && programs(mount).length > 0;
  const external = Object.entries(mounts).flatMap(([path, mount]) => {
    if (!isExternal(mount)) return [];
    const { running_sha256: sha256 } = mount;
    const version = (sha256 ? mount.running_plugin_version : mount.plugin_version) || null;
    const isIt = (one: CataloguePlugin) => version === 'latest' || one.version === version;
    const found = programs(mount).find(isIt);
    if (found && (!sha256 || found.sha256 === sha256)) return [];
    return [`${pluginLabel({ type, name: mount.type, version })}${sha256 ? ` with sha256 ${sha256}` : ''} (${path})`];
  });
  const lacking = lackingBuiltIn(mounts, builtIn[type]).filter(([, mount]) => !isFixed(mount));
  return [...lacking.map(named), ...external];
}

/** Plugins that every supported engine has. OpenBao has the fewest since 2.7 (`sys/plugins/catalog` of 2.7.2). */
const EVERYWHERE: PluginList = {
  auth: ['approle', 'cert', 'jwt', 'kubernetes', 'oidc', 'userpass'],
  secret: ['kubernetes', 'kv', 'pki', 'rabbitmq', 'ssh', 'totp', 'transit'],
};

/** Built-in plugins of mounts that not every engine has, as `ldap (auth/ldap/)`. */
export async function specialPlugins({ mounts, auth }: Pick<EngineClient, 'mounts' | 'auth'>): Promise<string[]> {
  const [secrets, logins] = await Promise.all([mounts.list(), auth.list()]);
  const below = Object.fromEntries(Object.entries(logins).map(([path, mount]) => [`auth/${path}`, mount]));
  return [...lackingBuiltIn(secrets, EVERYWHERE.secret), ...lackingBuiltIn(below, EVERYWHERE.auth)]
    .map(named)
    .toSorted();
}

const REGISTERED = ' (in the catalogue)';

/** How the state lists a plugin that is registered in the engine. */
export function catalogEntryOf(plugin: Parameters<typeof pluginLabel>[0]): string {
  return `${pluginLabel(plugin)}${REGISTERED}`;
}

/** External plugins of the catalog, as `auth ldap v1.2.3 (in the catalogue)`. */
export async function registeredPlugins({ plugins }: Pick<EngineClient, 'plugins'>): Promise<string[]> {
  return (await plugins.external()).map(catalogEntryOf).toSorted();
}

/** Which of these plugins an engine lacks, as far as that is known without asking it. */
export function lackedBy({ name, version }: EngineRelease, plugins: readonly string[]): readonly string[] {
  const isBare = name === 'openbao' && compareVersions(version, '2.7.0') >= 0;
  return isBare ? plugins.filter((plugin) => !plugin.endsWith(REGISTERED)) : [];
}

/**
 * Plugins that the catalog has and that the next image loses or has as another program. The catalog decides and
 * not the mounts, because a plan sees neither database connections nor the mounts of namespaces.
 *
 * @param seen has what {@link registeredPlugins} found
 */
export function lostPlugins(
  present: readonly CataloguePlugin[],
  next: readonly CataloguePlugin[],
  seen: readonly string[],
): readonly CataloguePlugin[] {
  return present.filter(
    (plugin) => seen.includes(catalogEntryOf(plugin)) && !next.some((one) => isDeepStrictEqual(one, plugin)),
  );
}
