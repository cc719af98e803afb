import path from 'node:path';
import { expect } from 'vitest';
import type { AnyStep } from '../../../src/schema/index.js';
import { type PlacedEntry, readLatestOperation, tailJournal } from '../../../src/state/index.js';
import { inShort } from '../cluster/shorthand.js';
import type { Lab, Outcome, RunOptions } from '../labs/lab.js';
import type { LabAccess } from '../labs/lab-access.js';
import { signal } from './process-tree.js';

/** The result of a command that was killed and run again until it succeeded. */
export interface RunAgain {
  /** Output of the last run; null when it was killed after its operation had ended, before it printed the result. */
  readonly outcome: Outcome | null;
  /**
   * Where it was killed, in order: the step, and whether it had begun or was done. If the operation ended before the
   * last signal arrived, that signal also counts for the steps in between.
   */
  readonly killed: readonly string[];
}

/**
 * Runs an operator's command again and again. Each run is killed at the first entry of the journal at which no earlier
 * run was killed; a run that is not killed has to succeed and is the last one.
 *
 * @param options of every run. @default none
 */
export async function killAtEveryStep(
  lab: Lab,
  { environment }: LabAccess,
  args: readonly string[],
  options: RunOptions = {},
): Promise<RunAgain> {
  const killed: string[] = [];
  const isNew = (placed: PlacedEntry) => placed.entry.step !== 'operation' && !killed.includes(momentOf(placed));
  let last = (await readLatestOperation(environment.store)).at(-1);
  for (;;) {
    const after = last?.key;
    const stop = new AbortController();
    const program = path.join(lab.dir, 'bin/quorate.mjs');
    const { pid, ended } = lab.start(process.execPath, [program, ...args], options);
    void ended.then(() => stop.abort());
    let isSignalled = false;
    for await (const placed of tailJournal(environment.store, {
      signal: stop.signal,
      interval: 5,
      ...(after && { after }),
    })) {
      last = placed;
      if (!isNew(placed)) continue;
      killed.push(momentOf(placed));
      signal(-pid, 'SIGKILL');
      isSignalled = true;
      break;
    }
    const outcome = await ended;
    const entries = await readLatestOperation(environment.store);
    const hasEnded = entries.some(({ entry }) => entry.step === 'operation' && entry.state === 'done');
    // The operation has outrun the signal, so no later run reaches its last steps.
    if (isSignalled && hasEnded) {
      const outrun = entries.slice(entries.findIndex(({ key }) => key === last?.key) + 1);
      killed.push(...outrun.filter(isNew).map(momentOf));
    }
    if (outcome.exitCode === undefined) {
      expect(isSignalled, `the command died of a signal that this test did not send:\n${outcome.text}`).toBe(true);
      if (hasEnded) return { outcome: null, killed };
      continue;
    }
    expect(outcome.exitCode, `${killed.join(', ')}\n${outcome.text}`).toBe(0);
    return { outcome, killed };
  }
}

function momentOf({ entry: { what, step, state } }: PlacedEntry): string {
  // The length of a hold grows with the leader's age, so it would be a new moment in every run.
  return `${what ? inShort(what as AnyStep) : step} ${state}`.replace(/^hold \d+/, 'hold');
}
