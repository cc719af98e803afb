import { type CataloguePlugin, commandOf, type ImagePlugin } from '../protocol/index.js';

/** Those of an image's plugins that belong into the catalog. */
export function cataloguePlugins(plugins: readonly ImagePlugin[]): CataloguePlugin[] {
  return plugins.flatMap((plugin) => {
    const { type, name, version = null, sha256 } = plugin;
    return !type || type === 'kms' ? [] : [{ type, name, version, command: commandOf(plugin), sha256 }];
  });
}

/** A plugin in a few words: `auth ldap v1.2.3`. */
export function pluginLabel({ type, name, version }: { type: string; name: string; version: string | null }): string {
  return [type, name, ...(version ? [version] : [])].join(' ');
}

/** What to do about mounts whose plugin a new image lacks. */
export const PLUGIN_FIX =
  'Specify each plugin in `image.plugins`, with the version that its mounts use. For one that is built in now, deploy that with the current engine first, ' +
  'and move its mounts to it: `vault auth tune -plugin-version=VERSION PATH` (or `vault secrets tune`), then `vault plugin reload -plugin=NAME -scope=global`. ' +
  'Or disable the mounts that nobody needs. Nothing was changed.';
