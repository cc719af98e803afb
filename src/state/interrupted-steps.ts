import { isDeepStrictEqual } from 'node:util';
import { onCode, type StepRecord } from '../schema/index.js';
import type { EnvironmentStore } from './environment-store.js';
import { type JournalEntry, listOperations, readEntries, WHOLE } from './journal.js';

/**
 * The steps that earlier runs of this kind of operation began before they were interrupted or failed, newest run first.
 * Empty when the last run succeeded, or when an operation of another kind ran after it.
 *
 * @param before fencing token of the current run, which is left out; by default every run counts
 */
export async function interruptedSteps(
  store: EnvironmentStore,
  kind: string,
  before = Number.POSITIVE_INFINITY,
): Promise<readonly StepRecord[]> {
  const steps: StepRecord[] = [];
  for (const [first = '', ...rest] of await listOperations(store)) {
    const [begun] = await readable(store, [first]);
    if (begun !== undefined && begun.token >= before) continue;
    if (begun?.kind !== kind) break;
    const entries = await readable(store, rest);
    if (entries.some(({ step, state }) => step === WHOLE && state === 'done')) break;
    steps.push(...[begun, ...entries].flatMap((entry) => entry.what ?? []));
  }
  return steps.filter((step, index) => steps.findIndex((other) => isDeepStrictEqual(other, step)) === index);
}

/**
 * Empty if an entry cannot be parsed: a command for emergencies must not fail because of a record that it hardly needs.
 */
async function readable(store: EnvironmentStore, keys: readonly string[]): Promise<readonly JournalEntry[]> {
  const placed = await readEntries(store, keys).catch(onCode([], 'QRT-STORE-CORRUPT', 'QRT-OLDER-QUORATE'));
  return placed.map(({ entry }) => entry);
}
