import { execa } from 'execa';
import { findPrograms } from '../../engine/index.js';
import { endOfOutput } from '../../lib/index.js';
import { QuorateError } from '../../schema/index.js';

/** Debian's package of each program that a bake needs. */
const PACKAGES: Readonly<Record<string, string>> = {
  mformat: 'mtools',
  'mkfs.ext4': 'e2fsprogs',
  mmdebstrap: 'mmdebstrap',
  mksquashfs: 'squashfs-tools',
  npm: 'npm',
  'qemu-img': 'qemu-utils',
  sfdisk: 'fdisk',
  tar: 'tar',
};

/**
 * Runs one of the programs that a bake needs, and returns its standard output.
 *
 * @throws QuorateError `QRT-BAKE-PROGRAM` when it is not installed; Error with its output when it fails.
 */
export async function program(
  name: string,
  args: readonly string[],
  { signal, env = {}, input }: { signal?: AbortSignal; env?: NodeJS.ProcessEnv; input?: string } = {},
): Promise<string> {
  signal?.throwIfAborted();
  const { stdout, stderr, failed, code, shortMessage } = await execa(name, args, {
    reject: false,
    env: { ...env, LC_ALL: 'C' },
    maxBuffer: 64 * 1024 * 1024,
    ...(input === undefined ? {} : { input }),
    ...(signal ? { cancelSignal: signal } : {}),
  });
  if (!failed) return stdout;
  signal?.throwIfAborted();
  if (code === 'ENOENT') throw missing(name);
  throw new Error(`${endOfOutput(shortMessage ?? name)}\n${endOfOutput(stderr)}`);
}

/** For a bake that would only meet these programs after minutes. @throws QuorateError `QRT-BAKE-PROGRAM` */
export async function assertInstalled(names: readonly string[]): Promise<void> {
  for (const name of names) if ((await findPrograms(name, process.env)).length === 0) throw missing(name);
}

function missing(name: string): QuorateError {
  const debianPackage = PACKAGES[name] ?? name;
  return new QuorateError(
    'QRT-BAKE-PROGRAM',
    `${name} is needed to bake a machine image and is not installed`,
    `Install Debian's package ${debianPackage}: \`apt-get install ${debianPackage}\`.`,
  );
}
