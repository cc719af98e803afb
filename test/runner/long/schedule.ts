// Which suites run at the same time, and how long that takes.
import type { Pass } from './results.js';
import type { Suite } from './shards.js';

interface TimedSuite extends Suite {
  readonly pass: Pass | undefined;
}

/** Assumed for a suite that has never passed. */
const UNMEASURED_SECONDS = 600;

/**
 * The loads that each worker takes, in order of preference. The third takes only light suites: with three others at a
 * time, starved engines lose elections.
 */
const WORKERS: readonly (readonly Suite['load'][])[] = [
  ['exclusive', 'normal', 'light'],
  ['normal', 'light'],
  ['light'],
];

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
  const fitting = () => [...pending].filter(fits);
  const start = async (suite: S) => {
    pending.delete(suite);
    await run(suite);
  };
  const work = async (loads: readonly Suite['load'][]) => {
    const next = () => take(batchesOf(fitting())[0] ?? [], loads);
    for (let suite = next(); suite; suite = next()) await start(suite);
  };
  while (fitting().length > 0) {
    await Promise.all(WORKERS.map(work));
    const [first] = fitting();
    if (first?.load === 'exclusive') await start(first);
  }
  return [...pending];
}

/** How many seconds {@link runWithin} takes without a budget, if each suite takes as long as in its last pass. */
export function secondsOfRun(suites: readonly TimedSuite[]): number {
  let total = 0;
  for (const pending of batchesOf(suites)) {
    const workers = WORKERS.map((loads) => ({ loads, end: 0 }));
    while (pending.length > 0) {
      const able = workers.filter(({ loads }) => pending.some(({ load }) => loads.includes(load)));
      const next = able.reduce((earliest, worker) => (worker.end < earliest.end ? worker : earliest));
      next.end += take(pending, next.loads)?.pass?.seconds ?? 0;
    }
    total += Math.max(...workers.map(({ end }) => end));
  }
  return total;
}

/** Each exclusive suite, and the suites between them. A batch starts when the one before it has ended. */
function batchesOf<S extends Suite>(suites: readonly S[]): S[][] {
  const batches: S[][] = [[]];
  for (const suite of suites) {
    if (suite.load === 'exclusive') batches.push([suite], []);
    else batches.at(-1)?.push(suite);
  }
  return batches;
}

/** Removes and returns the first suite of the most preferred load. */
function take<S extends Suite>(pending: S[], loads: readonly Suite['load'][]): S | undefined {
  const index = loads.map((load) => pending.findIndex((suite) => suite.load === load)).find((found) => found >= 0);
  return index === undefined ? undefined : pending.splice(index, 1)[0];
}
