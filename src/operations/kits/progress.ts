// How far a restore from kits has come. The record is beside the store, which the restore creates and moves.
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import type { Environment, EnvironmentPaths } from '../../environment/index.js';
import { writeFileAtomically } from '../../lib/index.js';
import { onCode, QuorateError, snapshotManifest } from '../../schema/index.js';
import { decodeJson, encodeJson } from '../../state/index.js';

export const STEPS = ['store', 'machines', 'data', 'set-up'] as const;
const progress = z.object({
  schema: z.literal(1),
  next: z.enum(STEPS),
  manifest: snapshotManifest,
  /** Where the backups from before the restore are kept. */
  preserved: z.string(),
});
export type Progress = z.infer<typeof progress>;

/** Exists from the approval of a restore to its end. */
export const restoreDirectory = ({ home }: EnvironmentPaths): string => `${home}.restore`;
const fileOf = (paths: EnvironmentPaths) => join(restoreDirectory(paths), 'progress');

/** Undefined unless a restore was approved, and has not ended. */
export async function readProgress(paths: EnvironmentPaths): Promise<Progress | undefined> {
  const body = await readFile(fileOf(paths)).catch(onCode(undefined, 'ENOENT'));
  return body && decodeJson(progress, body, fileOf(paths));
}

export async function writeProgress(paths: EnvironmentPaths, reached: Progress): Promise<void> {
  await writeFileAtomically(fileOf(paths), encodeJson(reached), { mode: 0o600 });
}

/** An ordinary deploy would initialize an empty cluster. @throws QuorateError `QRT-KIT` */
export async function assertNotAwaitingData({ name, paths }: Environment): Promise<void> {
  if (((await readProgress(paths))?.next ?? 'set-up') === 'set-up') return;
  throw new QuorateError(
    'QRT-KIT',
    `a restore of ${name} from recovery kits is not finished`,
    `Repeat \`npx quorate restore ${name} --kit FILES\`. To give it up, delete ${restoreDirectory(paths)}, and destroy the environment.`,
  );
}
