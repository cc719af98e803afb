import * as z from 'zod';

const sha256 = z.string().regex(/^[0-9a-f]{64}$/, 'a sha256 has 64 lower-case hex digits');

/** Types of plugins that the engine's catalog has. A `kms` plugin is needed before the catalog can be read. */
const catalogueType = z.enum(['auth', 'secret', 'database']);
const pluginType = z.enum([...catalogueType.options, 'kms']);

/** Names become parts of paths, in the API, in policies and in the image. */
const pluginName = z
  .string()
  .regex(/^(?!.*\.\.)[A-Za-z0-9][\w.-]{0,99}$/, 'a name has letters, digits, "_", "-" and ".", for example ldap');

/** As the engines store it: they add the `v` and missing numbers, and reserve `builtin` for themselves. */
const pluginVersion = z
  .string()
  .regex(
    /^(?!.*(\.\.|\+.*builtin))v(0|[1-9]\d*)(\.(0|[1-9]\d*)){2}(-[0-9A-Za-z.-]+)?(\+[0-9A-Za-z.-]+)?$/,
    'a version is written like v1.2.3, and is not that of a built-in plugin',
  );

const pluginCommand = z
  .string()
  .regex(/^(?!.*\.\.)[A-Za-z0-9][\w.+-]{0,199}$/, 'a command is the name of a file, without directory and arguments');

/** A plugin in an image, as the resource `quorate_image` has it. */
export const declaredPlugin = z.object({
  /** The type of its mounts, the `plugin_name` of its database connections, or the type of its seal. */
  name: pluginName,
  /** Path of the program: in a stack relative to the project, in a manifest relative to the image. */
  file: z.string().min(1),
  sha256,
  /** `auth`, `secret`, `database` or `kms`; null is `kms`. */
  type: pluginType.nullable(),
  /** For example `v1.2.3`; null for a plugin without a version. */
  version: pluginVersion.nullable(),
  /** Name of its file in the engine's `plugin_directory`; null for one made of type, name and version. */
  command: pluginCommand.nullable(),
});

/** A plugin in an image. Type, version and command may be left out, as in the manifests of earlier releases. */
export const imagePlugin = declaredPlugin.partial({ type: true, version: true, command: true });
export type ImagePlugin = z.infer<typeof imagePlugin>;

/** A plugin as the engine's catalog has it. */
export const cataloguePlugin = z.object({
  type: catalogueType,
  name: pluginName,
  /** Null for a plugin without a version. */
  version: pluginVersion.nullable(),
  /** Name of its file in the engine's `plugin_directory`. */
  command: pluginCommand,
  sha256,
});
export type CataloguePlugin = z.infer<typeof cataloguePlugin>;

type Named = Pick<ImagePlugin, 'type' | 'name' | 'version' | 'command'>;

/** Whether the engine's configuration declares it, and not its catalog. */
export function isKmsPlugin({ type }: Pick<ImagePlugin, 'type'>): boolean {
  return (type ?? 'kms') === 'kms';
}

/**
 * Name of the plugin's file in an image. The catalog is shared by old and new machines, so a version has the same
 * name in every image, and no other version has that name.
 */
export function commandOf({ type, name, version, command }: Named): string {
  return command ?? (isKmsPlugin({ type }) ? name : [type, name, ...(version ? [version] : [])].join('-'));
}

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
export const PLUGIN_CURE =
  'Specify each plugin in `image.plugins`, with the version that its mounts use. For one that is built in now, deploy that with the current engine first, ' +
  'and move its mounts to it: `vault auth tune -plugin-version=VERSION PATH` (or `vault secrets tune`), then `vault plugin reload -plugin=NAME -scope=global`. ' +
  'Or disable the mounts that nobody needs. Nothing was changed.';
