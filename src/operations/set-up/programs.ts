// What the service's machine gets from the workstation: Node.js, this Quorate, OpenTofu and the cluster's image.
import { createReadStream } from 'node:fs';
import { readdir, stat } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { basename, dirname, join, relative } from 'node:path';
import { acquireOpenTofu, describeProgress, openTofuInUse } from '../../engine/index.js';
import { assertBuiltFor, assetsDir, imageDir, inspectImage, runtimeFor } from '../../image/index.js';
import { hexSha256, sha256Of } from '../../lib/index.js';
import type { ServiceFile, SetUpContext } from '../../platforms/index.js';
import { type Architecture, QuorateError } from '../../schema/index.js';

/** A checksum of the project's Quorate, which also determines the releases of Node.js and OpenTofu. */
export function programsDigest(quorate: readonly ServiceFile[]): string {
  return hexSha256(quorate.map(({ sha256 }) => sha256).join());
}

/** @throws QuorateError `QRT-SET-UP`, and the errors of the downloads */
export async function programFiles(context: SetUpContext, architecture: Architecture): Promise<ServiceFile[]> {
  const { signal } = context;
  const node = await runtimeFor(architecture, signal);
  return [
    await localFile('bin/node', node.from, node.sha256),
    await tofuFile(context, architecture),
    ...(await packageFiles(context)),
  ];
}

export async function tofuFile(
  { signal, progress, warn }: SetUpContext,
  architecture: Architecture,
): Promise<ServiceFile> {
  const platform = `linux_${architecture}`;
  const path = await acquireOpenTofu({
    signal,
    platform,
    onProgress: (event) => event.type === 'skipped' && progress(`opentofu: ${describeProgress(event)}`),
  });
  const { warning } = openTofuInUse({ platform });
  if (warning) {
    const kept = 'The service keeps this release until a deploy installs the service again.';
    warn(`QRT-END-OF-SUPPORT: the service's ${warning.message}`, `${warning.fix} ${kept}`);
  }
  return await localFile('bin/tofu', path);
}

/** The provider is only a part of the package, so it takes the rest from the project. */
export async function packageFiles({ environment: { paths } }: SetUpContext): Promise<ServiceFile[]> {
  const root = packageIn(dirname(paths.root));
  const bundleIn = (assets: string) => sha256Of(join(assets, 'provider.cjs'));
  if (root === undefined || (await bundleIn(join(root, 'dist/assets'))) !== (await bundleIn(assetsDir()))) {
    throw new QuorateError(
      'QRT-SET-UP',
      'the service needs the Quorate that is deploying, and node_modules of the project does not have it',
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
 * The files of a baked image, as a project has them.
 *
 * @throws QuorateError `QRT-IMAGE-DAMAGED`; `QRT-SET-UP` if its engine could not run on the operations host
 */
export async function imageFiles(
  { environment }: SetUpContext,
  digest: string,
  architecture: Architecture,
): Promise<ServiceFile[]> {
  const dir = imageDir(environment.paths.images, digest);
  const found = await inspectImage(dir);
  if (found.condition !== 'intact')
    throw new QuorateError('QRT-IMAGE-DAMAGED', `the image in ${dir} is damaged`, 'Delete it, and deploy again.');
  await assertBuiltFor(join(dir, found.manifest.engine.file), architecture).catch((cause: unknown) => {
    const fix = "Use a server of the cluster's architecture: restore drills run its engine.";
    throw new QuorateError('QRT-SET-UP', `the operations host is ${architecture}, unlike the cluster`, fix, { cause });
  });
  return await localFiles(join('.quorate/images', basename(dir)), dir);
}

/** @param pinned the checksum that it must have. @default the one that it has now */
async function localFile(name: string, path: string, pinned?: string): Promise<ServiceFile> {
  const { size: bytes, mode } = await stat(path);
  const open = () => createReadStream(path, { highWaterMark: 1 << 20 });
  return { name, mode: mode & 0o100 ? 0o755 : 0o644, bytes, sha256: pinned ?? (await sha256Of(path)), open };
}

/** All files below a local directory, which get this prefix. */
export async function localFiles(prefix: string, dir: string): Promise<ServiceFile[]> {
  const entries = (await readdir(dir, { recursive: true, withFileTypes: true })).filter((entry) => entry.isFile());
  const files: ServiceFile[] = [];
  for (const path of entries.map((entry) => join(entry.parentPath, entry.name)).sort())
    files.push(await localFile(join(prefix, relative(dir, path)), path));
  return files;
}
