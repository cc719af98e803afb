import * as z from 'zod';
import { engineRelease, imageDigest } from './names.js';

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

/**
 * `process`: a directory for processes; `machine`: an nspawn machine on one's own computer; `ami`: a machine of EC2; `stock`:
 * a directory from which servers are set up that have booted a stock system.
 */
export const imageForm = z.enum(['process', 'machine', 'ami', 'stock']);
export type ImageForm = z.infer<typeof imageForm>;

/** `manifest.json` of an image: what is in it, with the sha256 of every file (paths relative to the image). */
export const imageManifest = z.object({
  schema: z.literal(1),
  digest: imageDigest,
  form: imageForm,
  engine: engineRelease.extend({ sha256: z.string(), source: z.string(), file: z.string() }),
  agent: z.object({ file: z.string(), sha256: z.string() }),
  /** The engine's plugins, if there are any. */
  plugins: z.array(imagePlugin).optional(),
  /** The day on which the project last asked for current packages, if it did. */
  updated: z.string().optional(),
  files: z.record(z.string(), z.string()),
  /** Only for machine images, in the manifest that is beside the root file system. */
  machine: z
    .object({
      /** sha256 of the finished root file system. Two bakes of the same inputs and packages give the same one. */
      content: imageDigest,
      /** sha256 of the base's archive. */
      base: z.string(),
      node: z.object({ version: z.string(), sha256: z.string() }),
      /** Version of every Debian package. */
      packages: z.record(z.string(), z.string()),
      /** Size of the root file system in bytes. */
      size: z.number(),
      /** sha256 of every file that the bake put in, by absolute path. */
      installed: z.record(z.string(), z.string()),
    })
    .optional(),
});
export type ImageManifest = z.infer<typeof imageManifest>;
