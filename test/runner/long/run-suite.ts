import { appendFileSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
// @ts-expect-error -- scripts run before anything is installed, so they are plain JavaScript without types
import { summarize } from '../../../scripts/setup/test-report.mjs';
import { ROOT } from '../imports.js';
import { type Outcome, outcomeOf } from './results.js';
import type { Suite } from './shards.js';

interface SuiteRun {
  readonly outcome: Outcome;
  readonly seconds: number;
  /** Number of tests. */
  readonly passed: number;
  /** The failed tests with their errors, and the file with the suite's output. */
  readonly failures: string;
}

/** Runs one suite in its own vitest, and prints each line of that with the suite's name. The output is kept unless it passes. */
export async function runSuite(suite: Suite, options: readonly string[], cancelSignal: AbortSignal): Promise<SuiteRun> {
  const dir = mkdtempSync(join(tmpdir(), 'quorate-tests-'));
  const report = join(dir, 'report.json');
  const log = join(ROOT, '.quorate/test-logs', `${suite.name}.log`);
  mkdirSync(dirname(log), { recursive: true });
  rmSync(log, { force: true });
  const reporters = ['--reporter=verbose', '--reporter=json', `--outputFile.json=${report}`];
  const started = performance.now();
  const vitest = execa(join(ROOT, 'node_modules/.bin/vitest'), ['run', suite.file, ...reporters, ...options], {
    cwd: ROOT,
    // `npm run --silent` would also silence the npm commands whose output tests read.
    env: { QUORATE_TEST_ALL: '1', npm_config_loglevel: undefined, ...suite.env },
    stdin: 'ignore',
    all: true,
    buffer: false,
    reject: false,
    cancelSignal,
  });
  for await (const line of vitest.iterable({ from: 'all' })) {
    process.stdout.write(`[${suite.name}] ${line}\n`);
    appendFileSync(log, `${line}\n`);
  }
  const summary = summarize(report, (await vitest).exitCode ?? 1);
  rmSync(dir, { recursive: true });
  const seconds = Math.ceil((performance.now() - started) / 1_000);
  const outcome = outcomeOf(summary);
  if (outcome === 'passed') rmSync(log, { force: true });
  return { outcome, seconds, passed: summary.passed, failures: `${summary.failures}\nIts output is in ${log}` };
}
