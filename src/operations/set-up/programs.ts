// What the operations host gets from the workstation: Node.js, this Quorate, OpenTofu and the cluster's image.
import { createRequire } from 'node:module';
import { basename, dirname, join } from 'node:path';
import { acquireOpenTofu } from '../../engine/index.js';
import { assertBuiltFor, assetsDir, imageDir, inspectImage, runtimeFor } from '../../image/index.js';
import { hexSha256, sha256Of } from '../../lib/index.js';
import { type Architecture, QuorateError } from '../../schema/index.js';
import type { SetUpContext } from './accounts.js';
import { localFile, localFiles, type RemoteFile } from './directory.js';

/** A checksum of the project's Quorate, which also determines the releases of Node.js and OpenTofu. */
export async function programsDigest(context: SetUpContext): Promise<string> {
  return hexSha256((await packageFiles(context)).map(({ sha256 }) => sha256).join());
}

/** @throws QuorateError `QRT-SET-UP`, and the errors of the downloads */
export async function programFiles(context: SetUpContext, architecture: Architecture): Promise<RemoteFile[]> {
  const { signal } = context;
  const node = await runtimeFor(architecture, signal);
  return [
    await localFile('bin/node', node.from, node.sha256),
    await localFile('bin/tofu', await acquireOpenTofu({ signal, platform: `linux_${architecture}` })),
    ...(await packageFiles(context)),
  ];
}

/** The provider is only a part of the package, so it takes the rest from the project. */
async function packageFiles({ environment: { paths } }: SetUpContext): Promise<RemoteFile[]> {
  const root = packageIn(dirname(paths.root));
  const bundleIn = (assets: string) => sha256Of(join(assets, 'provider.cjs'));
  if (root === undefined || (await bundleIn(join(root, 'dist/assets'))) !== (await bundleIn(assetsDir()))) {
    throw new QuorateError(
      'QRT-SET-UP',
      'the operations host needs the Quorate that is deploying, and node_modules of the project does not have it',
      'Run `npm ci`, and deploy with `npx quorate deploy`.',
    );
  }
  return [
    await localFile('quorate/package.json', join(root, 'package.json')),
    ...(await localFiles('quorate/dist/assets', join(root, 'dist/assets'))),
    ...(await localFiles('quorate/dist/quorate', join(root, 'dist/quorate'))),
    await localFile('quorate/dist/fence.mjs', join(root, 'dist/fence.mjs')),
  ];
}

function packageIn(projectDir: string): string | undefined {
  try {
    return dirname(createRequire(join(projectDir, 'package.json')).resolve('quorate/package.json'));
  } catch {
    return undefined;
  }
}

/**
 * The files of a baked image, below this directory of images.
 *
 * @throws QuorateError `QRT-IMAGE-DAMAGED`; `QRT-SET-UP` if its engine could not run on the operations host
 */
export async function imageFiles(
  { environment }: SetUpContext,
  digest: string,
  images: string,
  architecture: Architecture,
): Promise<RemoteFile[]> {
  const dir = imageDir(environment.paths.images, digest);
  const found = await inspectImage(dir);
  if (found.condition !== 'intact')
    throw new QuorateError('QRT-IMAGE-DAMAGED', `the image in ${dir} is damaged`, 'Delete it, and deploy again.');
  await assertBuiltFor(join(dir, found.manifest.engine.file), architecture).catch((cause: unknown) => {
    const fix = "Use a server of the cluster's architecture: restore drills run its engine.";
    throw new QuorateError('QRT-SET-UP', `the operations host is ${architecture}, unlike the cluster`, fix, { cause });
  });
  return await localFiles(join(images, basename(dir)), dir);
}
