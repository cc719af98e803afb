import { randomUUID } from 'node:crypto';
import { mkdir, readFile, rename, rm, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import * as z from 'zod';
import { sha256Of, unusedEntries } from '../../lib/index.js';
import {
  type Architecture,
  type BaseSystem,
  digestOf,
  type OwnBase,
  QuorateError,
  USUAL_ARCHITECTURE,
} from '../../schema/index.js';
import { draftOf, removeAbandonedDrafts } from '../process/drafts.js';
import { program } from './program.js';

/** Packages that every machine has, wherever it runs. */
export const BASE_PACKAGES = [
  'ca-certificates',
  'dbus',
  'iproute2',
  'libpam-systemd',
  'libstdc++6',
  'nftables',
  'openssh-server',
  'systemd',
  'systemd-sysv',
] as const;

/** What a base is made of. */
const BASE = {
  variant: 'minbase',
  packages: BASE_PACKAGES,
  excluded: ['/usr/share/doc/*', '/usr/share/info/*', '/usr/share/locale/*', '/usr/share/man/*'],
} as const;

const suiteOf = ({ debian }: BaseSystem): string => (debian === 13 ? 'trixie' : 'bookworm');

/** Time of every file in an image, in seconds since 1970: an image must not depend on the time of its bake. */
export const EPOCH = 1_700_000_000;

/** Digest of how the base is made; part of each image's own digest. */
export function baseRecipe(architecture: Architecture, more: readonly string[] = [], system: BaseSystem = {}): string {
  const { updated } = system;
  const base = { suite: suiteOf(system), ...BASE, packages: [...BASE.packages, ...more], ...(updated && { updated }) };
  return digestOf(architecture === USUAL_ARCHITECTURE ? base : { ...base, architecture });
}

const nameOf = (architecture: Architecture, more?: readonly string[], system?: BaseSystem): string =>
  baseRecipe(architecture, more, system).slice('sha256:'.length);

const LAST_USED = 'last-used';

const record = z.object({ sha256: z.string(), packages: z.record(z.string(), z.string()) });

/** An unpacked Debian system that images are made from. */
export interface Base {
  /** Directory of the unpacked system; never changed, because machines are booted on top of it. */
  readonly root: string;
  /** sha256 of its archive. */
  readonly sha256: string;
  /** Version by package. */
  readonly packages: Readonly<Record<string, string>>;
}

/**
 * The base in this cache directory, made from Debian's packages if it is missing. It is kept with its versions: two bakes
 * from the same base have the same packages.
 *
 * @param more packages beside {@link BASE_PACKAGES}
 * @throws QuorateError `QRT-BAKE-PROGRAM` when mmdebstrap is not installed.
 */
export async function debianBase(
  cache: string,
  signal?: AbortSignal,
  architecture: Architecture = USUAL_ARCHITECTURE,
  more: readonly string[] = [],
  system: BaseSystem = {},
): Promise<Base> {
  const base = await kept(cache, nameOf(architecture, more, system), async (draft) => {
    const archive = join(draft, 'base.tar');
    await debootstrap(archive, suiteOf(system), architecture, more, signal);
    await unpack(archive, draft, await sha256Of(archive), signal);
    await rm(archive);
  });
  // A cache that cannot be pruned must not fail a bake.
  if (system.updated) await pruneDatedBases(cache, base).catch(() => undefined);
  return base;
}

/** Each `upgrade --base` adds a dated base. Other bases have no marker and stay: an offline site may have imported them. */
async function pruneDatedBases(cache: string, inUse: Base): Promise<void> {
  await writeFile(join(dirname(inUse.root), LAST_USED), `${new Date().toISOString()}\n`);
  await removeAbandonedDrafts(cache);
  for (const dir of await unusedEntries(cache, LAST_USED)) {
    // Renamed first, so that no bake finds half a system.
    const draft = await draftOf(dir);
    await rename(dir, draft);
    await rm(draft, { recursive: true });
  }
}

/**
 * A base of the user's own, unpacked in this cache directory. It has to be a Debian that boots, with what the machines
 * need: systemd, an SSH server, nftables and dbus. If something is missing, setting up the builder fails and says so.
 *
 * @throws QuorateError `QRT-IMAGE-BASE` when the file is not the declared one.
 */
export async function unpackedBase(cache: string, { file, sha256 }: OwnBase, signal?: AbortSignal): Promise<Base> {
  return await kept(cache, sha256, async (draft) => {
    const found = await sha256Of(file).catch(() => 'no such file');
    if (found !== sha256) throw otherBase(file, sha256, found);
    await unpack(file, draft, sha256, signal);
  });
}

/** Which Debian base is meant. */
export interface BaseKind {
  readonly architecture: Architecture;
  /** Packages beside {@link BASE_PACKAGES}. */
  readonly more: readonly string[];
}

/** Name of the packed Debian base. Each way of making a base has its own. */
export const packedBase = ({ architecture, more }: BaseKind): string =>
  `${nameOf(architecture, more).slice(0, 16)}.tar`;

/** Packs the Debian base of this cache directory for another one. */
export async function packBase(cache: string, archive: string, kind: BaseKind, signal: AbortSignal): Promise<void> {
  const { root } = await debianBase(cache, signal, kind.architecture, kind.more);
  await program('tar', ['-cpf', archive, '-C', dirname(root), '--numeric-owner', 'base.json', 'root'], { signal });
}

/** Unpacks what {@link packBase} made into this cache directory, unless it has the base already. */
export async function takeInBase(cache: string, archive: string, kind: BaseKind, signal: AbortSignal): Promise<void> {
  await kept(cache, nameOf(kind.architecture, kind.more), async (draft) => {
    await program('tar', ['-xpf', archive, '-C', draft, '--numeric-owner'], { signal });
  });
}

async function kept(cache: string, name: string, make: (draft: string) => Promise<void>): Promise<Base> {
  const dir = join(cache, name.slice(0, 16));
  const known = await readBase(dir);
  if (known) return known;
  const draft = `${dir}.draft-${randomUUID()}`;
  try {
    await mkdir(join(draft, 'root'), { recursive: true, mode: 0o755 });
    await make(draft);
    await rename(draft, dir).catch(async (error: unknown) => {
      // Another bake may have made it meanwhile.
      if ((await readBase(dir)) === null) throw error;
    });
  } finally {
    await rm(draft, { recursive: true, force: true });
  }
  const made = await readBase(dir);
  if (made) return made;
  throw new Error(`the base in ${dir} vanished while it was made`);
}

async function debootstrap(
  archive: string,
  suite: string,
  architecture: Architecture,
  more: readonly string[],
  signal?: AbortSignal,
): Promise<void> {
  await program(
    'mmdebstrap',
    [
      `--architectures=${architecture}`,
      `--variant=${BASE.variant}`,
      `--include=${[...BASE.packages, ...more].join(',')}`,
      '--aptopt=APT::Install-Recommends "false"',
      ...BASE.excluded.map((path) => `--dpkgopt=path-exclude=${path}`),
      // Every machine makes its own host keys.
      '--customize-hook=rm -f "$1"/etc/ssh/ssh_host_*',
      suite,
      archive,
    ],
    { ...(signal ? { signal } : {}), env: { SOURCE_DATE_EPOCH: String(EPOCH) } },
  );
}

/** Unpacks the system into the draft, and records its checksum and its packages. */
async function unpack(archive: string, draft: string, sha256: string, signal?: AbortSignal): Promise<void> {
  const root = join(draft, 'root');
  await program('tar', ['-xpf', archive, '-C', root, '--numeric-owner'], signal ? { signal } : {});
  const listing = await program('dpkg-query', [`--admindir=${root}/var/lib/dpkg`, '-W', '-f=${Package}\t${Version}\n']);
  const packages = Object.fromEntries(listing.split('\n').map((line) => line.split('\t')));
  await writeFile(join(draft, 'base.json'), `${JSON.stringify(record.parse({ sha256, packages }), null, 2)}\n`);
}

async function readBase(dir: string): Promise<Base | null> {
  const root = join(dir, 'root');
  const text = await readFile(join(dir, 'base.json'), 'utf8').catch(() => null);
  if (text === null || !(await stat(root).catch(() => null))) return null;
  return { root, ...record.parse(JSON.parse(text)) };
}

function otherBase(file: string, expected: string, found: string): QuorateError {
  return new QuorateError(
    'QRT-IMAGE-BASE',
    `${file} is not the base that the stack specifies: expected sha256 ${expected}, received ${found}`,
    "Get the right file, or put this file's checksum in the stack: `sha256sum` prints it.",
  );
}
