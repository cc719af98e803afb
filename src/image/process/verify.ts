import { existsSync, readFileSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { basename, join, resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { sha256Of, writeFileAtomically } from '../../lib/index.js';
import { type ImageManifest, imageManifest, isNewerFormat, writtenByNewer } from '../../schema/index.js';

const MANIFEST = 'manifest.json';
/** Size, time and inode of the files when they were last hashed. */
const VERIFIED = 'verified.json';
/** Name of a directory of the store: the digest of the image that belongs there. */
const DIGEST_NAME = /^[0-9a-f]{64}$/;

/** The result of checking an image. */
export type ImageCondition =
  | { readonly condition: 'absent' }
  | { readonly condition: 'damaged'; readonly reason: string }
  | { readonly condition: 'intact'; readonly manifest: ImageManifest };

/** How to check an image. */
export interface Inspection {
  /**
   * Whether to hash every file. Otherwise they are only hashed if the size, time or inode of one has changed since the
   * last time: hashing an engine takes a third of a second, and every plan checks it. What is booted as root is hashed.
   * @default true
   */
  readonly thorough?: boolean;
  /** Files that the caller verifies by itself. @default none */
  readonly except?: (file: string) => boolean;
}

/** Compares every file of an image with its manifest, and the manifest's digest with the name of the directory. */
export async function inspectImage(dir: string, { thorough = true, except }: Inspection = {}): Promise<ImageCondition> {
  if (!existsSync(dir)) return { condition: 'absent' };
  const manifest = readManifest(dir);
  if (manifest === null) return { condition: 'damaged', reason: 'its manifest is missing or invalid' };
  const name = basename(resolve(dir));
  if (DIGEST_NAME.test(name) && manifest.digest !== `sha256:${name}`) {
    return { condition: 'damaged', reason: `it is another image, ${manifest.digest}` };
  }
  const stats = await statsOf(dir, Object.keys(manifest.files));
  if (!thorough && isDeepStrictEqual(readJson(join(dir, VERIFIED)), stats)) return { condition: 'intact', manifest };
  const wrong = await wrongFiles(dir, manifest, except);
  if (wrong.length > 0) return { condition: 'damaged', reason: `${wrong.join(', ')} does not match the manifest` };
  // If the image cannot be written to, it is hashed again the next time.
  if (!except) await writeFileAtomically(join(dir, VERIFIED), `${JSON.stringify(stats)}\n`).catch(() => undefined);
  return { condition: 'intact', manifest };
}

/** The manifest of an image, unverified; null when there is no valid one. @throws QuorateError `QRT-OLDER-QUORATE` */
export function readManifest(dir: string): ImageManifest | null {
  const stored = readJson(join(dir, MANIFEST));
  if (isNewerFormat(stored)) throw writtenByNewer(`the image in ${dir}`);
  return imageManifest.safeParse(stored).data ?? null;
}

async function wrongFiles(dir: string, { files }: ImageManifest, except: Inspection['except']): Promise<string[]> {
  const entries = Object.entries(files).filter(([file]) => !except?.(file));
  const found = await Promise.all(entries.map(([file]) => sha256Of(join(dir, file)).catch(() => 'missing')));
  return entries.flatMap(([file, expected], index) => (found[index] === expected ? [] : [file]));
}

async function statsOf(dir: string, files: readonly string[]): Promise<Record<string, string>> {
  const poll = async (file: string): Promise<[string, string]> => {
    const found = await stat(join(dir, file)).catch(() => null);
    return [file, found === null ? 'missing' : `${found.size} ${found.mtimeMs} ${found.ino}`];
  };
  return Object.fromEntries(await Promise.all([MANIFEST, ...files].map(poll)));
}

function readJson(path: string): unknown {
  try {
    return JSON.parse(readFileSync(path, 'utf8'));
  } catch {
    return undefined;
  }
}
