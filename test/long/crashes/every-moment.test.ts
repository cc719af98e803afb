import { afterAll, afterEach, describe, expect, it, vi } from 'vitest';
import { breakOff } from '../../support/crash/break-off.js';
import { Evidence } from '../../support/crash/evidence.js';
import { MOMENTS, type Moment } from '../../support/crash/moments.js';
import { expectVerified } from '../../support/crash/verified.js';
import { Lab } from '../../support/labs/lab.js';
import { chooseSeed, SOAK } from '../../support/soak.js';

vi.setConfig({ testTimeout: 600_000, hookTimeout: 600_000 });

/** Longest time that a first deploy takes here. A moment after its end tests nothing, but does no harm. */
const DEPLOY_MS = 20_000;
const SEED = chooseSeed();
const BLOWS = ['SIGKILL', 'Ctrl-C'] as const;
/** Every moment. In the short form the two blows alternate, and the seed decides which begins. */
const CASES = MOMENTS.flatMap((moment, index) =>
  BLOWS.filter((_, kind) => SOAK || (SEED + index) % 2 === kind).map((blow) => [blow, moment.name, moment] as const),
);

describe('a first deploy from nothing', () => {
  const lab = Lab.create({ label: 'moments' });
  const evidence = new Evidence(lab);
  afterEach(async () => {
    const { exitCode, text } = await lab.quorate(['down', lab.environment, '--force']);
    expect(exitCode, text).toBe(0);
  });
  afterAll(() => lab.remove());

  /** Expects the next deploy to end in one verified cluster, with the keys that were stored before, if any were. */
  async function expectToGoOn(): Promise<void> {
    const left = evidence.entry();
    await lab.deploy();
    const id = await expectVerified(lab);
    const { operation } = left ?? {};
    expect(evidence.entry()).toMatchObject({ cluster_id: id, ...(operation === undefined ? {} : { operation }) });
  }

  it.each(CASES)('interrupted by %s when %s, is completed by the next deploy', async (blow, _, moment) => {
    await breakOff(lab, moment, blow);
    await expectToGoOn();
  });

  it.each(seeded(SOAK ? 10 : 2))('killed after %i ms, is completed by the next deploy', async (ms) => {
    const started = performance.now();
    const moment: Moment = { name: `${ms} ms have passed`, reached: () => performance.now() - started >= ms };
    await breakOff(lab, moment, 'SIGKILL').catch(ifItHasEnded);
    await expectToGoOn();
  });
});

/** Random moments of a deploy, in milliseconds; the same ones for the same seed. */
function seeded(count: number): number[] {
  let state = SEED;
  return Array.from({ length: count }, () => {
    state = (state * 1_103_515_245 + 12_345) % 2 ** 31;
    return 1_000 + Math.floor((state / 2 ** 31) * (DEPLOY_MS - 1_000));
  });
}

function ifItHasEnded(error: unknown): void {
  if (!(error instanceof Error && error.message.startsWith('the deploy ended before'))) throw error;
}
