import { chmod, mkdir, rename } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { sha256Of } from '../../lib/index.js';
import {
  type Architecture,
  architecture as architectures,
  NSPAWN_PACKAGE,
  QuorateError,
  VIRTUAL_IP_PACKAGE,
} from '../../schema/index.js';
import { packBase, packedBase, takeInBase } from '../machine/base.js';
import { NODE_RUNTIME, nodeFile, nodeProgram } from '../machine/node-runtime.js';
import { CARRIED, CARRIED_13, carriedPackages } from '../machine/stock-packages.js';
import type { CarriedFile } from './archive.js';

/** Further packages in the bases of `Platform.hosts`, without and with a virtual IP address. */
const FOR_HOSTS = [[NSPAWN_PACKAGE], [NSPAWN_PACKAGE, VIRTUAL_IP_PACKAGE]];

/**
 * All that machine images are baked from beside the engine: the Debian base, the Node runtime, and the packages that
 * images on EC2 need. What is missing in the cache is fetched.
 *
 * @param scratch directory for the packed bases
 * @param hosts whether the bases of `Platform.hosts` are among them
 */
export async function machineFiles(
  cache: string,
  scratch: string,
  { architecture, hosts }: { readonly architecture: Architecture; readonly hosts: boolean },
  signal: AbortSignal,
): Promise<CarriedFile[]> {
  const bases: CarriedFile[] = [];
  for (const more of [[], ...(hosts ? FOR_HOSTS : [])]) {
    const name = packedBase({ architecture, more });
    await packBase(join(cache, 'bases'), join(scratch, name), { architecture, more }, signal);
    bases.push({ name: `bases/${name}`, path: join(scratch, name) });
  }
  const node = await nodeProgram(join(cache, 'node'), signal, architecture);
  const packages = await Promise.all(
    [12, 13].map((debian) => carriedPackages(join(cache, 'packages'), signal, architecture, debian)),
  );
  return [
    ...bases,
    { name: `node/${basename(node.path)}`, path: node.path },
    ...packages.flat().map(({ from }) => ({ name: `packages/${basename(from)}`, path: from })),
  ];
}

/** sha256 by name. The base has none, because every computer makes its own. */
const PINNED: Readonly<Record<string, string>> = Object.fromEntries(
  architectures.options.flatMap((architecture) => [
    [`node/${nodeFile(architecture)}`, NODE_RUNTIME[architecture].program],
    ...Object.entries({ ...CARRIED[architecture], ...CARRIED_13[architecture] }).map(([path, sha256]) => [
      `packages/${basename(path)}`,
      sha256,
    ]),
  ]),
);

/** Whether this version of Quorate has the checksum of this file. */
export function isPinned(name: string): boolean {
  return name in PINNED;
}

/** Moves such a file into this cache. @throws QuorateError `QRT-ARCHIVE` when this version of Quorate uses another */
export async function takeInMachineFile(cache: string, file: CarriedFile, signal: AbortSignal): Promise<void> {
  const { name, path } = file;
  const based = architectures.options
    .flatMap((architecture) => [[], ...FOR_HOSTS].map((more) => ({ architecture, more })))
    .find((kind) => name === `bases/${packedBase(kind)}`);
  if (based !== undefined) return await takeInBase(join(cache, 'bases'), path, based, signal);
  if (!isPinned(name) || (await sha256Of(path)) !== PINNED[name]) {
    throw new QuorateError(
      'QRT-ARCHIVE',
      `this version of Quorate uses another file than ${name}`,
      'Work with the same version of Quorate on both hosts, or export again with this one.',
    );
  }
  const [dir = ''] = name.split('/');
  await mkdir(join(cache, dir), { recursive: true });
  await chmod(path, dir === 'node' ? 0o755 : 0o644);
  await rename(path, join(cache, name));
}
