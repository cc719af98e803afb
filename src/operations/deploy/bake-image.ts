import { join, resolve } from 'node:path';
import {
  type AcquireEvent,
  acquireEngine,
  acquirePlugin,
  describeProgress,
  engineFile,
  releaseOfFile,
  systemFor,
} from '../../engine/index.js';
import { environmentPaths, locationsOf } from '../../environment/index.js';
import { type AcquiredEngine, architectureOf, assertBuiltFor, readImageInputs } from '../../image/index.js';
import { type DeclaredImage, imagesOf, type ReadyImage } from '../../platforms/index.js';
import {
  type Architecture,
  type BaseSystem,
  type ImageInputs,
  imageDigestOf,
  QuorateError,
  USUAL_ARCHITECTURE,
} from '../../schema/index.js';
import { bucketOf } from '../../state/index.js';

/** What the caller provides for baking an image. */
export interface BakeContext {
  /** Directory of the project. */
  readonly projectDir: string;
  /** Directory of the built assets. */
  readonly assets: string;
  readonly signal: AbortSignal;
  readonly progress: (line: string) => void;
}

/** The attributes of an image that determine its digest. */
type Contents = Pick<
  DeclaredImage,
  'form' | 'engine' | 'architecture' | 'base' | 'base_image_id' | 'packages' | 'provision' | 'plugins'
> &
  BaseSystem;

/** The inputs of a declared image, with those of the assets in this directory and of the project's lock. */
export async function imageInputsOf(declared: Contents, assets: string, projectDir?: string): Promise<ImageInputs> {
  const { form, engine, base, base_image_id, packages, provision, plugins, debian, updated } = declared;
  const architecture = declared.architecture ?? USUAL_ARCHITECTURE;
  const recipe = (await imagesOf(form)).recipe(base_image_id, architecture);
  const custom = { base, recipe, packages, provision, plugins, debian, updated };
  return readImageInputs(assets, form, { ...engine, architecture }, custom, projectDir);
}

/**
 * Bakes the declared image, unless an intact image of the same inputs exists.
 *
 * @throws QuorateError `QRT-IMAGE-INPUTS` when the inputs on this host do not give the planned digest.
 */
export async function bakeImage(declared: DeclaredImage, ctx: BakeContext): Promise<ReadyImage> {
  const { digest, form, environment } = declared;
  const inputs = await imageInputsOf(declared, ctx.assets, ctx.projectDir);
  const found = imageDigestOf(inputs);
  if (found !== digest) throw otherInputs(digest, found);
  return await (await imagesOf(form)).bake(declared, {
    ...ctx,
    images: environmentPaths(ctx.projectDir, '').images,
    inputs,
    store: environment === null ? undefined : bucketOf(locationsOf(ctx.projectDir).stores[environment]),
    acquire: () => acquireBinaries(declared, architectureOf(inputs), ctx),
    progress: (line) => ctx.progress(`image: ${line}`),
  });
}

/** Downloads or finds the engine and the plugins of an image, and verifies them. */
export async function acquireBinaries(
  { form, engine, plugins }: Pick<DeclaredImage, 'form' | 'engine' | 'plugins'>,
  architecture: Architecture,
  ctx: BakeContext,
): Promise<AcquiredEngine> {
  const found = await acquireBinary({ form, engine }, architecture, ctx);
  const checked = await Promise.all(
    (plugins ?? []).map(async (plugin) => {
      const { file, sha256 } = plugin;
      const release = releaseOfFile(file);
      const given = release
        ? await acquirePlugin(release, optionsOf(architecture, ctx))
        : resolve(ctx.projectDir, file);
      const { path } = await engineFile({ path: given, sha256 });
      return { ...plugin, file: path };
    }),
  );
  // Processes run whatever this host can run.
  const programs = form === 'process' ? [] : [found.path, ...checked.map(({ file }) => file)];
  for (const program of programs) await assertBuiltFor(program, architecture);
  return { ...found, plugins: checked };
}

function acquireBinary(
  { form, engine }: Pick<DeclaredImage, 'form' | 'engine'>,
  architecture: Architecture,
  ctx: BakeContext,
): Promise<AcquiredEngine> {
  const { policy, file, sha256, ...release } = engine;
  if (policy === 'file') return engineFile({ path: resolve(ctx.projectDir, file ?? ''), sha256: sha256 ?? '' });
  return acquireEngine(release, { ...optionsOf(architecture, ctx), system: systemFor(form), policy });
}

function optionsOf(architecture: Architecture, { projectDir, assets, signal, progress }: BakeContext) {
  const onProgress = (event: AcquireEvent) => progress(describeProgress(event));
  return { enginesDir: join(assets, 'engines'), projectDir, architecture, signal, onProgress };
}

function otherInputs(planned: string, found: string): QuorateError {
  return new QuorateError(
    'QRT-IMAGE-INPUTS',
    `the image was planned as ${planned}, and the provider's own inputs give ${found}`,
    'The plan was made from another checkout or before a change: plan again.',
  );
}
