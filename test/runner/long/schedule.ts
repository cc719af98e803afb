import type { SuiteStatus } from './status.js';

/** Long suites have many nodes and clients: with three at a time, starved engines lose elections. */
const CONCURRENCY = 2;
/** Assumed for a suite that has never passed. */
const UNMEASURED_SECONDS = 600;

/**
 * Runs suites in their order, two at a time. A suite starts only if its last duration fits into the remaining time, and
 * is never cut short.
 *
 * @returns the suites that did not start
 */
export async function runWithin(
  suites: readonly SuiteStatus[],
  secondsLeft: () => number,
  run: (suite: SuiteStatus) => Promise<void>,
): Promise<SuiteStatus[]> {
  const fits = ({ pass }: SuiteStatus) => (pass?.seconds ?? UNMEASURED_SECONDS) <= secondsLeft();
  const running = new Set<Promise<void>>();
  const postponed: SuiteStatus[] = [];
  for (const suite of suites) {
    while (fits(suite) && running.size >= (suite.isExclusive ? 1 : CONCURRENCY)) await Promise.race(running);
    if (!fits(suite)) {
      postponed.push(suite);
      continue;
    }
    const ended: Promise<void> = run(suite).finally(() => running.delete(ended));
    running.add(ended);
    if (suite.isExclusive) await ended;
  }
  await Promise.all(running);
  return postponed;
}
