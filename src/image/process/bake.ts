import { constants } from 'node:fs';
import { chmod, copyFile, link, mkdir, rename, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { sha256Of } from '../../lib/index.js';
import {
  AGENT_PROGRAM,
  commandOf,
  type ImageInputs,
  type ImageManifest,
  type ImagePlugin,
  imageDigestOf,
  QuorateError,
} from '../../schema/index.js';
import { draftOf, removeAbandonedDrafts } from './drafts.js';
import { inspectImage } from './verify.js';

/** An engine binary that was acquired and checked, with its plugins. */
export interface AcquiredEngine {
  readonly path: string;
  readonly sha256: string;
  readonly source: string;
  /** Their files are paths on this host. @default none */
  readonly plugins?: readonly ImagePlugin[];
}

export interface BakeSources {
  /** Directory that holds the images, one below each digest. */
  readonly images: string;
  /** Directory with the agent bundle and the templates. */
  readonly assets: string;
  readonly inputs: ImageInputs;
  /** Called only when the image has to be baked. */
  readonly acquire: () => Promise<AcquiredEngine>;
}

/** Where the image of this digest is, baked or not. */
export function imageDir(images: string, digest: string): string {
  return join(images, digest.replace('sha256:', ''));
}

/**
 * Bakes the process form of an image: a directory with engine, agent, templates and a manifest with the sha256 of each. An
 * intact image of the same inputs is left as it is; a damaged one is baked again.
 */
export async function bakeProcessImage(bake: BakeSources): Promise<{ digest: string; path: string; baked: boolean }> {
  const digest = imageDigestOf(bake.inputs);
  const path = imageDir(bake.images, digest);
  const present = await inspectImage(path, { thorough: false });
  if (present.condition === 'intact') return { digest, path, baked: false };
  await removeAbandonedDrafts(bake.images);
  const draft = await draftOf(path);
  try {
    await fill(draft, digest, bake);
    await publishDraft(draft, path);
  } finally {
    await rm(draft, { recursive: true, force: true });
  }
  return { digest, path, baked: true };
}

async function fill(draft: string, digest: string, { assets, inputs, acquire }: BakeSources): Promise<void> {
  const engine = await acquire();
  const manifest = manifestOf(digest, inputs, engine);
  const { file } = manifest.engine;
  await mkdir(join(draft, 'engine'), { recursive: true });
  await placeEngine(engine, join(draft, file));
  const copied = { ...inputs.agent, ...inputs.templates };
  const plugins = pluginsIn(engine);
  await Promise.all([
    ...Object.entries(copied).map(([name, sha256]) => copyInput(join(assets, name), join(draft, name), sha256)),
    ...filesOf(plugins).map(async ({ from, file, sha256 }) => {
      await copyInput(from, join(draft, file), sha256);
      await chmod(join(draft, file), 0o755);
    }),
  ]);
  const files = {
    ...copied,
    [file]: engine.sha256,
    ...Object.fromEntries(plugins.map((plugin) => [plugin.file, plugin.sha256])),
  };
  await writeFile(join(draft, 'manifest.json'), `${JSON.stringify({ ...manifest, files }, null, 2)}\n`);
}

/** The manifest of an image, before its files are known. */
export function manifestOf(digest: string, inputs: ImageInputs, acquired: AcquiredEngine): ImageManifest {
  const { engine, form } = inputs;
  const { sha256, source } = acquired;
  const file = `engine/${engine.name === 'openbao' ? 'bao' : 'vault'}`;
  return {
    schema: 1,
    digest,
    form,
    engine: { name: engine.name, version: engine.version, sha256, source, file },
    agent: { file: AGENT_PROGRAM, sha256: inputs.agent[AGENT_PROGRAM] ?? '' },
    ...(inputs.machine?.updated && { updated: inputs.machine.updated }),
    ...manifestOfPlugins(pluginsIn(acquired)),
    files: {},
  };
}

/** The plugins with their places in an image. All are in one directory, which is the engine's `plugin_directory`. */
export function pluginsIn({ plugins = [] }: AcquiredEngine): readonly (ImagePlugin & { readonly from: string })[] {
  return plugins.map((plugin) => ({ ...plugin, file: `plugins/${commandOf(plugin)}`, from: plugin.file }));
}

/** One plugin for each file: a program may be registered under several names. */
export function filesOf<T extends ImagePlugin>(plugins: readonly T[]): readonly T[] {
  return [...new Map(plugins.map((plugin) => [plugin.file, plugin])).values()];
}

/** The part of a manifest that names the plugins: nothing when there is none. */
function manifestOfPlugins(plugins: readonly ImagePlugin[]): Pick<ImageManifest, 'plugins'> {
  const entries = plugins.map(({ name, file, sha256, type, version, command }) => ({
    name,
    file,
    sha256,
    ...(type && type !== 'kms' && { type }),
    ...(version && { version }),
    ...(command && { command }),
  }));
  return entries.length === 0 ? {} : { plugins: entries };
}

/** An image's digest stands for its inputs: no other file may get into it. */
async function copyInput(from: string, to: string, sha256: string): Promise<void> {
  await mkdir(dirname(to), { recursive: true });
  await copyFile(from, to);
  const found = await sha256Of(to);
  if (found === sha256) return;
  throw new QuorateError(
    'QRT-IMAGE-INPUTS',
    `${from} does not match the image's inputs: expected sha256 ${sha256}, received ${found}`,
    'The assets changed after they were listed: synthesize and plan again.',
  );
}

/**
 * An engine in the cache is large and never changes, so it gets a hard link, or a copy on another file system. A user's
 * own file is always copied: if it were linked, overwriting it would change the image.
 */
async function placeEngine({ path, source }: AcquiredEngine, to: string): Promise<void> {
  const copy = () => copyFile(path, to, constants.COPYFILE_FICLONE);
  await (source === 'file' ? copy() : link(path, to).catch(copy));
  await chmod(to, 0o755);
}

/** Makes a draft the image. Two deploys may bake it at once: the first to finish wins, the other finds it done. */
export async function publishDraft(draft: string, path: string): Promise<void> {
  // Check again: another deploy may have repaired it meanwhile.
  if ((await inspectImage(path)).condition === 'damaged') await rm(path, { recursive: true, force: true });
  await rename(draft, path).catch(async (error: unknown) => {
    if ((await inspectImage(path)).condition !== 'intact') throw error;
  });
}
