import { setTimeout as delay } from 'node:timers/promises';
import { Lab } from '../support/labs/lab.js';
import { lastReport } from '../support/labs/last-report.js';
import type { Figure } from './measure.js';

/** Leadership does not move within ten seconds of an election. Clusters in use are never as young as a new lab. */
export const SETTLED_MS = 10_000;

const TARGETS = {
  'quorate deploy from nothing': 6,
  'quorate deploy of no change': 2,
  'quorate status': 0.7,
  'quorate --help': null,
  'quorate deploy of an upgrade of three': 16,
  'the convergence in it': null,
  'write gap that it reports': null,
} as const;

/**
 * What people wait for at the command `quorate`: a lab of OpenBao with a static seal, bootstrapped and upgraded in each run.
 *
 * @param checkout other sources to measure
 */
export async function benchCommand(runs: number, checkout?: string): Promise<Figure[]> {
  const variables = { QUORATE_LAB_SEAL: 'static', QUORATE_LAB_ENGINE: 'openbao@2.6.2' };
  const lab = Lab.create({ label: 'bench', variables, ...(checkout && { checkout }) });
  const timed = async (args: readonly string[], more = {}): Promise<number> => {
    const start = performance.now();
    const { exitCode, text } = await lab.quorate(args, { variables: more });
    if (exitCode !== 0) throw new Error(text);
    return (performance.now() - start) / 1000;
  };
  const deploy = (more = {}) => timed(['deploy', lab.environment, '--auto-approve'], more);
  const run = async (): Promise<number[]> => {
    await lab.quorate(['down', lab.environment, '--force']);
    const first = await deploy();
    const settled = delay(SETTLED_MS);
    const polls = [await deploy(), await timed(['status', lab.environment]), await timed(['--help'])];
    await settled;
    const upgrade = await deploy({ QUORATE_LAB_ENGINE: 'openbao@2.7.2' });
    const { from, to, canary } = lastReport(lab).report;
    return [first, ...polls, upgrade, (to - from) / 1000, (canary?.gap?.ms ?? Number.NaN) / 1000];
  };
  try {
    // Bakes the images.
    await run();
    const all: number[][] = [];
    while (all.length < runs) all.push(await run());
    return Object.entries(TARGETS).map(([name, target], at) => ({
      name,
      unit: 's',
      target,
      samples: all.map((one) => one[at] ?? Number.NaN),
    }));
  } finally {
    await lab.remove();
  }
}
