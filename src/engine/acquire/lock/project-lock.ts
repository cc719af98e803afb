// The lock file of a project: releases that the package does not know. It has checksums only; vendors' keys stay in the package.
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import * as z from 'zod';
import { textOf, tryParseJson, writeFileAtomically } from '../../../lib/index.js';
import { engineRelease, isNewerFormat, QuorateError, reasonOf, writtenByNewer } from '../../../schema/index.js';
import { pluginRelease } from '../plugins/release.js';
import { type LockEntry, readLock, sha256, vendorArtefact } from './lock-file.js';

/** Name of the lock file, in the project's root directory. */
export const PROJECT_LOCK = 'quorate.lock.json';

const file = z.string().regex(/^\w[\w.+-]*$/, 'a file name has no directory');

const projectEntry = engineRelease.extend({
  platform: z.string(),
  artefacts: z.array(vendorArtefact.extend({ file })).min(1),
});
export type ProjectEntry = z.infer<typeof projectEntry>;

/** `sha256` is the checksum of the archive, `plugin_sha256` that of the binary in it. */
const lockedPlugin = pluginRelease.extend({ platform: z.string(), file, sha256, plugin_sha256: sha256 });
export type LockedPlugin = z.infer<typeof lockedPlugin>;

const projectLock = z.object({
  schema: z.literal(1),
  engines: z.array(projectEntry).default([]),
  plugins: z.array(lockedPlugin).default([]),
  /** By environment, the day of the last `quorate upgrade --base`. */
  bases: z.record(z.string(), z.iso.date()).optional(),
});
export type ProjectLock = z.infer<typeof projectLock>;

/** Path of the lock file: beside the nearest `cdktf.json`, or in the directory itself for a configuration in HCL. */
export function projectLockPath(projectDir: string = process.cwd()): string {
  const start = resolve(projectDir);
  for (let dir = start; ; dir = dirname(dir)) {
    if (existsSync(join(dir, 'cdktf.json'))) return join(dir, PROJECT_LOCK);
    if (dir === dirname(dir)) return join(start, PROJECT_LOCK);
  }
}

/**
 * The project's lock; empty if there is no such file.
 *
 * @throws QuorateError `QRT-ENGINE-LOCK` when the file cannot be read; `QRT-OLDER-QUORATE`
 */
export function readProjectLock(projectDir?: string): ProjectLock {
  const path = projectLockPath(projectDir);
  if (!existsSync(path)) return { schema: 1, engines: [], plugins: [] };
  let text = '';
  try {
    text = textOf(readFileSync(path), 'it');
    return projectLock.parse(JSON.parse(text));
  } catch (cause) {
    if (isNewerFormat(tryParseJson(text))) throw writtenByNewer(path);
    throw new QuorateError(
      'QRT-ENGINE-LOCK',
      `${path} is not a valid lock file: ${defectOf(text, cause)}`,
      `Restore it with \`git checkout HEAD -- ${PROJECT_LOCK}\`. \`npx quorate engine add\` records again what is missing then.`,
      { cause },
    );
  }
}

function defectOf(text: string, cause: unknown): string {
  if (/^<{7} /m.test(text)) return 'it has an unresolved merge conflict';
  if (!(cause instanceof z.ZodError)) return reasonOf(cause);
  const [issue] = cause.issues;
  return `${issue?.path.join('.')}: ${issue?.message}`;
}

/**
 * Adds entries to the project's lock, in place of those for the same release and platform.
 *
 * @returns whether the file changed
 * @throws QuorateError `QRT-ENGINE-LOCK` when it cannot be read or written
 */
export async function recordInProject(
  projectDir: string | undefined,
  { engines = [], plugins = [], bases }: Partial<Omit<ProjectLock, 'schema'>>,
): Promise<boolean> {
  const path = projectLockPath(projectDir);
  const before = readProjectLock(projectDir);
  const after = {
    ...before,
    engines: merged(before.engines, engines),
    plugins: merged(before.plugins, plugins),
    ...(bases && { bases: { ...before.bases, ...bases } }),
  };
  if (JSON.stringify(after) === JSON.stringify(before)) return false;
  await writeFileAtomically(path, `${JSON.stringify(after, null, 2)}\n`, { mode: 0o644 }).catch((cause: unknown) => {
    throw new QuorateError(
      'QRT-ENGINE-LOCK',
      `${path} cannot be written: ${reasonOf(cause)}`,
      'Run the command in a copy of the project that you may change, and commit the file.',
      { cause },
    );
  });
  return true;
}

/** The entries of both locks. The project's wins, so that its images keep their digest when a later package knows the release. */
export function acceptedEntries(enginesDir: string, projectDir?: string): readonly LockEntry[] {
  const own = readProjectLock(projectDir).engines;
  const taken = new Set(own.map(keyOf));
  return [...readLock(enginesDir).engines.filter((entry) => !taken.has(keyOf(entry))), ...own];
}

interface Keyed {
  readonly name: string;
  readonly version: string;
  readonly platform: string;
}

const keyOf = ({ name, version, platform }: Keyed): string => `${name} ${version} ${platform}`;

/** Sorted, so that everybody writes the same file. */
function merged<T extends Keyed>(known: readonly T[], added: readonly T[]): T[] {
  const all = new Map([...known, ...added].map((entry) => [keyOf(entry), entry]));
  return [...all.values()].toSorted((a, b) => keyOf(a).localeCompare(keyOf(b), 'en', { numeric: true }));
}
