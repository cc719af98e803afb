// The file with the current result of each suite.
import { existsSync, readFileSync } from 'node:fs';
import * as z from 'zod';
import { writeDurably } from '../../../src/lib/atomic-file.js';

const result = z.object({
  /** Of the last run. */
  outcome: z.enum(['passed', 'failed', 'skipped']),
  /** The last run that passed. */
  pass: z.object({ commit: z.string().regex(/^[0-9a-f]+$/), seconds: z.number(), at: z.string() }).optional(),
});

export type Result = z.infer<typeof result>;
export type Outcome = Result['outcome'];
export type Pass = NonNullable<Result['pass']>;
/** By the suite's id. */
export type Results = Readonly<Record<string, Result>>;

/** A run passes only if it has tests, and every one of them passed. */
export function outcomeOf({ passed, failed, skipped }: Readonly<Record<Outcome, number>>): Outcome {
  if (failed > 0) return 'failed';
  return skipped > 0 || passed === 0 ? 'skipped' : 'passed';
}

/** @throws Error if the file is damaged, for example by a merge conflict */
export function readResults(file: string): Results {
  if (!existsSync(file)) return {};
  try {
    return z.record(z.string(), result).parse(JSON.parse(readFileSync(file, 'utf8')));
  } catch (cause) {
    throw new Error(`${file} is damaged. Resolve its merge conflict, or restore it with git.`, { cause });
  }
}

/**
 * Replaces the result of one suite. Each has one line, so that git can merge runs of different suites.
 *
 * @param ids of all suites: the results of others are dropped
 */
export function recordResult(file: string, ids: readonly string[], id: string, outcome: Outcome, run: Pass): void {
  const before = readResults(file);
  const results = { ...before, [id]: { outcome, pass: outcome === 'passed' ? run : before[id]?.pass } };
  const lines = ids.filter((key) => key in results).map((key) => `  "${key}": ${JSON.stringify(results[key])}`);
  writeDurably(file, `{\n${lines.join(',\n')}\n}\n`, 0o644);
}
