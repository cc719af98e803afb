import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import { writeFileAtomically } from '../../../lib/index.js';
import { type EngineName, engineRelease, QuorateError, reasonOf } from '../../../schema/index.js';

export const sha256 = z.string().regex(/^[0-9a-f]{64}$/, 'a sha256 is 64 lower-case hex digits');

/**
 * The vendor's release archive. `sha256` is the archive's checksum, `engine_sha256` the program's, once it is known.
 */
export const vendorArtefact = z.object({
  source: z.literal('vendor'),
  file: z.string(),
  sha256,
  engine_sha256: sha256.optional(),
});
export type VendorArtefact = z.infer<typeof vendorArtefact>;

/**
 * A program built from its Go module. `folder` has go.mod, go.sum and main.go. Another `toolchain` gives other bytes.
 */
const goModuleArtefact = z.object({
  source: z.literal('go-module'),
  folder: z.string().regex(/^[\w.-]+$/, 'a recipe is a directory next to the lock file'),
  toolchain: z.string().regex(/^go\d+\.\d+\.\d+$/, 'a toolchain is named like go1.26.8'),
  sha256,
});
export type GoModuleArtefact = z.infer<typeof goModuleArtefact>;

/** The vendor's program in a package that a third party publishes in the Python registry. `sha256` is the program's. */
const wheelArtefact = z.object({
  source: z.literal('python-wheel'),
  package: z.string().regex(/^[a-z0-9][a-z0-9-]*$/, 'a package is named in lower case'),
  sha256,
});
export type WheelArtefact = z.infer<typeof wheelArtefact>;

/** A program that conda-forge has built from the vendor's sources. `build` names one of its builds of the release. */
const condaArtefact = z.object({
  source: z.literal('conda-forge'),
  build: z.string().regex(/^\w+$/, 'a build is named like hfc2019e_0'),
  sha256,
});
export type CondaArtefact = z.infer<typeof condaArtefact>;

const artefact = z.discriminatedUnion('source', [vendorArtefact, wheelArtefact, condaArtefact, goModuleArtefact]);
export type Artefact = z.infer<typeof artefact>;

/** One release on one platform, with all accepted artifacts, the most trusted first. */
const lockEntry = engineRelease.extend({ platform: z.string(), artefacts: z.array(artefact).min(1) });
export type LockEntry = z.infer<typeof lockEntry>;

/** Where a vendor publishes, and the key that signs. `keys` may list the same key as published at several times. */
const vendor = z.object({
  releases: z.url(),
  fingerprint: z.string().regex(/^[0-9A-F]{40}$/, 'a fingerprint is 40 upper-case hex digits'),
  keys: z.array(z.object({ file: z.string(), expires: z.string(), origin: z.string() })).min(1),
});
export type Vendor = z.infer<typeof vendor>;

const lockFile = z.object({
  schema: z.literal(1),
  vendors: z.partialRecord(engineRelease.shape.name, vendor),
  engines: z.array(lockEntry),
});
export type LockFile = z.infer<typeof lockFile>;

/** Checksum of the program; undefined if the lock has only the archive's. */
export const programSum = (artefact: Artefact): string | undefined =>
  artefact.source === 'vendor' ? artefact.engine_sha256 : artefact.sha256;

/** Path of the lock file in an `engines` directory. */
export const lockPath = (enginesDir: string): string => join(enginesDir, 'lock.json');

/** @throws QuorateError `QRT-ENGINE-LOCK` when the lock file is missing, unreadable or of an unknown format. */
export function readLock(enginesDir: string): LockFile {
  const path = lockPath(enginesDir);
  let content: unknown;
  try {
    content = JSON.parse(readFileSync(path, 'utf8'));
  } catch (error) {
    throw unreadable(path, reasonOf(error), error);
  }
  const parsed = lockFile.safeParse(content);
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  throw unreadable(path, `${issue?.path.join('.')}: ${issue?.message}`, parsed.error);
}

/** @throws QuorateError `QRT-ENGINE-UNKNOWN` when the lock has no key of this engine's vendor */
export function vendorOf(name: EngineName, enginesDir: string): Vendor {
  const found = readLock(enginesDir).vendors[name];
  if (found !== undefined) return found;
  throw new QuorateError(
    'QRT-ENGINE-UNKNOWN',
    `${lockPath(enginesDir)} has no vendor of ${name}, so its releases cannot be verified`,
    'Specify your own binary with Engine.file({ path, sha256 }).',
  );
}

/** Replaces the lock file atomically. */
export async function writeLock(enginesDir: string, lock: LockFile): Promise<void> {
  await writeFileAtomically(lockPath(enginesDir), `${JSON.stringify(lock, null, 2)}\n`, { mode: 0o644 });
}

function unreadable(path: string, why: string, cause: unknown): QuorateError {
  return new QuorateError(
    'QRT-ENGINE-LOCK',
    `${path} is not a usable lock of engines: ${why}`,
    'Restore the committed file, for example with `git checkout -- engines/lock.json`.',
    { cause },
  );
}
