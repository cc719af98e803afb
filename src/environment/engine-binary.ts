import { dirname, join } from 'node:path';
import { type ClusterSpec, membersOf } from '../cluster/index.js';
import { acquireEngine } from '../engine/index.js';
import { assertBuiltFor, imageDir, readManifest } from '../image/index.js';
import {
  type EngineRelease,
  type ImagePlugin,
  needsSealPlugin,
  ownArchitecture,
  QuorateError,
} from '../schema/index.js';
import type { Environment } from './environment.js';

/** A cluster's engine as it runs on the local host. */
export interface EngineBinary {
  readonly release: EngineRelease;
  readonly path: string;
  /** With absolute paths. */
  readonly plugins: readonly ImagePlugin[];
  /** False when the image's plugins exist only on the machines. */
  readonly isFromImage: boolean;
}

/**
 * The engine in an image's directory, or another copy of that release if the image is a root file system or is built for
 * another architecture. Outside labs that is the vendor's build, as in the image, because it sees the cluster's data.
 *
 * @param image digest and release. @default those of the stack
 * @throws QuorateError `QRT-ENGINE-POLICY` for a release that is only known as a third-party build, `QRT-FENCE` when the
 * seal needs a plugin that only the machines have
 */
export async function engineBinary(
  { paths }: Pick<Environment, 'paths'>,
  spec: ClusterSpec,
  image = { digest: membersOf(spec)[0]?.image ?? '', release: spec.engine as EngineRelease },
): Promise<EngineBinary> {
  const { release } = image;
  const dir = imageDir(paths.images, image.digest);
  const manifest = readManifest(dir);
  const path = join(dir, manifest?.engine.file ?? '');
  if (manifest?.form === 'process' || (manifest?.form === 'stock' && (await runsHere(path)))) {
    const plugins = (manifest.plugins ?? []).map((plugin) => ({ ...plugin, file: join(dir, plugin.file) }));
    return { release, path, plugins, isFromImage: true };
  }
  if (needsSealPlugin(release, spec.seal.type)) {
    throw new QuorateError(
      'QRT-FENCE',
      `the sandbox cannot use the ${spec.seal.type} key: ${release.name} ${release.version} needs a plugin for it, which only the machines have`,
      'Run the command on a Linux host of the same architecture that has deployed this image. Otherwise restore the snapshot in a separate account whose network reaches only the key service.',
    );
  }
  const policy = spec.custody.type === 'lab' ? 'lab' : 'vendor';
  const acquired = await acquireEngine(release, { policy, projectDir: dirname(paths.root) });
  return { release, path: acquired.path, plugins: [], isFromImage: false };
}

async function runsHere(path: string): Promise<boolean> {
  const own = ownArchitecture();
  if (process.platform !== 'linux' || own === null) return false;
  return await assertBuiltFor(path, own).then(
    () => true,
    () => false,
  );
}
