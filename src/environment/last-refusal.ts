import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import * as z from 'zod';
import { type Refusal, refusal } from '../schema/index.js';
import { readLatestOperation, WHOLE, who } from '../state/index.js';
import type { Environment } from './environment.js';
import type { EnvironmentPaths } from './paths.js';

type Home = Pick<EnvironmentPaths, 'home'>;

const kept = refusal.extend({ schema: z.literal(1) });

/**
 * Records why the provider refused something to Terraform, so that the user can read it again: what a program prints
 * right before it ends may not reach the terminal. It is kept outside the environment, which no plan may change.
 *
 * @param what the refused action; its next success deletes the record
 */
export function noteRefusal(paths: Home, what: string, reason: string): void {
  const note: z.infer<typeof kept> = { schema: 1, when: new Date().toISOString(), who: who(), what, reason };
  mkdirSync(dirname(fileOf(paths)), { recursive: true });
  writeFileSync(fileOf(paths), `${JSON.stringify(note, null, 2)}\n`, { mode: 0o600 });
}

/** Deletes the record after the refused action has succeeded. */
export function endRefusal(paths: Home, what: string): void {
  if (readNote(paths)?.what === what) forgetRefusal(paths);
}

/** Deletes the record, whatever it is about. */
export function forgetRefusal(paths: Home): void {
  rmSync(fileOf(paths), { force: true });
}

function fileOf({ home }: Home): string {
  return `${home}.refusal.json`;
}

/** The last refusal or failure that no later success has made obsolete; null when there is none. */
export async function lastRefusal({ paths, store }: Pick<Environment, 'paths' | 'store'>): Promise<Refusal | null> {
  const noted = readNote(paths);
  const entries = (await readLatestOperation(store).catch(() => [])).map(({ entry }) => entry);
  const last = entries.findLast(({ step }) => step === WHOLE);
  if (last?.state !== 'failed') return noted;
  // Terraform's record of the same failed deploy says more than the journal.
  if (noted !== null && noted.when >= last.when) return noted;
  return { when: last.when, who: last.who, what: last.kind, reason: last.result ?? 'no reason was recorded' };
}

function readNote(paths: Home): Refusal | null {
  try {
    const { when, who: by, what, reason } = kept.parse(JSON.parse(readFileSync(fileOf(paths), 'utf8')));
    return { when, who: by, what, reason };
  } catch {
    return null;
  }
}
