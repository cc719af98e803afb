// The end of `.ci/run`: repeats the failures, because its output is long and often cut, and prints the totals.
// Usage: ci-report.mjs DIR STEP… where DIR has STEP.code, and STEP.json for tests or STEP.log for a check.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { summarize } from './setup/test-report.mjs';

const LOG_LINES = 30;

const [dir, ...steps] = process.argv.slice(2);
const summaries = steps.map(summaryOf);
const total = (outcome) => summaries.reduce((sum, summary) => sum + summary[outcome], 0);

if (total('failed') > 0) {
  process.stdout.write(`\n== failed\n${summaries.map(({ failures }) => failures).join('')}`);
  process.exitCode = 1;
}
process.stdout.write(`\n${total('passed')} passed, ${total('failed')} failed, ${total('skipped')} skipped\n`);

/** A check counts as one test. */
function summaryOf(step) {
  const path = join(dir, step);
  if (!existsSync(`${path}.code`)) return { passed: 0, failed: 1, skipped: 0, failures: `${step} did not finish\n` };
  const exitCode = Number.parseInt(readFileSync(`${path}.code`, 'utf8'), 10);
  if (step.startsWith('test')) return summarize(`${path}.json`, exitCode);
  if (exitCode === 0) return { passed: 1, failed: 0, skipped: 0, failures: '' };
  const lines = readFileSync(`${path}.log`, 'utf8').trimEnd().split('\n').slice(0, LOG_LINES);
  return { passed: 0, failed: 1, skipped: 0, failures: `${[step, ...lines].join('\n    ')}\n` };
}
