import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { breakOff } from '../../support/crash/break-off.js';
import { Evidence } from '../../support/crash/evidence.js';
import { expectVerified } from '../../support/crash/verified.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess } from '../../support/labs/lab-access.js';
import { expectNothingLost, type Observed, observed } from '../../support/labs/rollout.js';
import { fewestLive } from '../../support/labs/voter-watch.js';
import { Random } from '../../support/property/sim/random.js';
import { chooseSeed, SOAK } from '../../support/soak.js';

/** The steps of a rollout, in their order. */
const STEPS = [
  'snapshot',
  'configure',
  'hold',
  'intend',
  'join',
  'open',
  'prove',
  'admit',
  'release',
  'withdraw',
  'remove',
  'step-down',
  'settle',
] as const;
const BLOWS = 4;
/** Each interruption costs a deploy by `cdktf`, beside the clients: about 75 s on two busy 2.0 GHz cores. */
const LONGEST_DEPLOY_MS = 150_000;

/** A random sample of the steps, in their order. */
function sample(seed: number): readonly string[] {
  const random = new Random(seed);
  const ranked = STEPS.map((step) => ({ step, rank: random.next() })).sort((a, b) => a.rank - b.rank);
  const chosen = new Set(ranked.slice(0, BLOWS).map(({ step }) => step));
  return STEPS.filter((step) => chosen.has(step));
}

const SAMPLE = sample(chooseSeed());
/** Every step is interrupted in one of the two rollouts. The long form interrupts the migration at all of them. */
const CASES = [
  { from: 'vault@1.19.0', to: 'vault@1.21.4', blows: SAMPLE },
  {
    from: 'vault@1.21.4',
    to: 'openbao@2.7.2',
    blows: ['snapshot', 'try-version', ...STEPS.slice(1)].filter((step) => SOAK || !SAMPLE.includes(step)),
  },
];

describe.each(CASES)('a rollout from $from to $to that is killed again and again', (one) => {
  const { blows } = one;
  const [OLD, NEW] = [{ QUORATE_LAB_ENGINE: one.from }, { QUORATE_LAB_ENGINE: one.to }];
  let lab: Lab;
  let other: Lab;
  let access: LabAccess;
  let rollout: Observed;
  const killedAt: string[] = [];
  const timeout = (blows.length + 2) * LONGEST_DEPLOY_MS;

  beforeAll(async () => {
    lab = Lab.create({ label: 'broken' });
    other = Lab.create({ environment: lab.environment });
    access = new LabAccess(lab);
    await lab.deploy(OLD);
    rollout = await observed(lab, access, NEW, async () => {
      const kill = async (checkout: Lab, step: string) => {
        if (!killedAt.includes(step)) killedAt.push(await killAt(checkout, step, NEW));
      };
      for (const step of blows.slice(0, -1)) await kill(lab, step);
      // With `cp`, as people do it: Node's own function fails at the socket of a running engine.
      mkdirSync(other.store, { recursive: true });
      execFileSync('cp', ['-r', `${lab.store}/.`, other.store]);
      for (const step of blows.slice(-1)) await kill(other, step);
      return await other.deploy(NEW);
    });
  }, timeout);
  afterAll(async () => {
    await access.close();
    await other.remove();
    await lab.remove();
  });

  test('is completed, the last part of it from another checkout', async ({ annotate }) => {
    annotate(`killed at: ${killedAt.join(', ')}`);
    expect(await other.status()).toMatchObject({ healthy: true, voters: 3, engine: { version: one.to.split('@')[1] } });
    await expectVerified(other, { elsewhere: [lab] });
  });

  test('loses no acknowledged write', () => {
    expectNothingLost(rollout);
  });

  test('never has fewer than three live voters', () => {
    expect(fewestLive(rollout.sightings)).toBeGreaterThanOrEqual(3);
  });
});

/** Kills a deploy when it starts this step, and returns the step at which it was killed. */
async function killAt(lab: Lab, step: string, variables: Readonly<Record<string, string>>): Promise<string> {
  const before = new Evidence(lab).journal().length;
  // If the stabilization time has run out while no deploy ran, the new nodes vote, and there is nothing to release.
  const steps = step === 'release' ? [step, 'withdraw'] : [step];
  let started = '';
  const reached = (seen: Evidence) => {
    const lines = seen.journal().slice(before);
    started = steps.find((one) => lines.some((line) => line.startsWith(`started ${one}`))) ?? '';
    return started !== '';
  };
  await breakOff(lab, { name: step, reached }, 'SIGKILL', { variables });
  return started;
}
