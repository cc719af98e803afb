// Which suites run at the same time, and how long that takes.
import type { Pass } from './results.js';
import type { Suite } from './shards.js';

interface TimedSuite extends Suite {
  readonly pass: Pass | undefined;
}

/** Assumed for a suite that has never passed. */
const UNMEASURED_SECONDS = 600;

/** The tenths of two cores that a suite is given. With more than all of them, starved engines lose elections. */
const TENTHS: Readonly<Record<Suite['load'], number>> = { exclusive: 10, normal: 4, lab: 3, light: 2 };
const MOST_AT_A_TIME = 3;

/**
 * Runs suites of the same load in their order. A suite starts only if its last duration fits into the remaining time,
 * and is never cut short.
 *
 * @returns the suites that did not start
 */
export async function runWithin<S extends TimedSuite>(
  suites: readonly S[],
  secondsLeft: () => number,
  run: (suite: S) => Promise<void>,
): Promise<S[]> {
  const fits = ({ pass }: S) => (pass?.seconds ?? UNMEASURED_SECONDS) <= secondsLeft();
  const pending = new Set(suites);
  const running = new Map<S, Promise<S>>();
  for (;;) {
    const suite = nextOf([...pending].filter(fits), [...running.keys()]);
    if (suite) {
      pending.delete(suite);
      running.set(
        suite,
        run(suite).then(() => suite),
      );
    } else if (running.size > 0) running.delete(await Promise.race(running.values()));
    else return [...pending];
  }
}

/** How many seconds {@link runWithin} takes without a budget, if each suite takes as long as in its last pass. */
export function secondsOfRun(suites: readonly TimedSuite[]): number {
  const pending = new Set(suites);
  const ends = new Map<TimedSuite, number>();
  for (let now = 0; ; ) {
    const suite = nextOf([...pending], [...ends.keys()]);
    const [first] = [...ends].sort(([, a], [, b]) => a - b);
    if (suite) {
      pending.delete(suite);
      ends.set(suite, now + (suite.pass?.seconds ?? 0));
    } else if (first) {
      ends.delete(first[0]);
      now = first[1];
    } else return now;
  }
}

/** The first suite for which there is room. None overtakes an exclusive suite, which would then never start. */
function nextOf<S extends Suite>(pending: readonly S[], running: readonly Suite[]): S | undefined {
  if (running.length >= MOST_AT_A_TIME) return undefined;
  const free = running.reduce((rest, { load }) => rest - TENTHS[load], TENTHS.exclusive);
  const hasRoom = ({ load }: Suite) => TENTHS[load] <= free;
  const suite = pending.find((one) => hasRoom(one) || one.load === 'exclusive');
  return suite && hasRoom(suite) ? suite : undefined;
}
