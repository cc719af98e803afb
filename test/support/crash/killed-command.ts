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
  /** Where it was killed, in order: the step, and whether it had begun or was done. */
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
  let last = (await readLatestOperation(environment.store)).at(-1);
  for (;;) {
    const after = last?.key;
    const stop = new AbortController();
    const program = path.join(lab.dir, 'bin/quorate.mjs');
    const { pid, ended } = lab.start(process.execPath, [program, ...args], options);
    void ended.then(() => stop.abort());
    for await (const placed of tailJournal(environment.store, {
      signal: stop.signal,
      interval: 5,
      ...(after && { after }),
    })) {
      last = placed;
      const { what, step, state } = placed.entry;
      // The length of a hold grows with the leader's age, so it would be a new moment in every run.
      const moment = `${what ? inShort(what as AnyStep) : step} ${state}`.replace(/^hold \d+/, 'hold');
      if (step === 'operation' || killed.includes(moment)) continue;
      killed.push(moment);
      signal(-pid, 'SIGKILL');
      break;
    }
    const outcome = await ended;
    if (outcome.exitCode === undefined) {
      const hasEnded = ({ entry }: PlacedEntry) => entry.step === 'operation' && entry.state === 'done';
      if ((await readLatestOperation(environment.store)).some(hasEnded)) return { outcome: null, killed };
      continue;
    }
    expect(outcome.exitCode, `${killed.join(', ')}\n${outcome.text}`).toBe(0);
    return { outcome, killed };
  }
}
