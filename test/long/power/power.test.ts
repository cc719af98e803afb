import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { StatusReport } from '../../../src/schema/index.js';
import { Lab, type Started } from '../../support/labs/lab.js';
import { LabAccess } from '../../support/labs/lab-access.js';
import { killMachine } from '../../support/labs/machines.js';
import { NumberedWrites } from '../../support/labs/numbered-writes.js';
import { Random } from '../../support/property/sim/random.js';
import { chooseSeed, SOAK } from '../../support/soak.js';
import { until } from '../../support/until.js';

/** How long machines go on losing their power. */
const SECONDS = SOAK ? 1_200 : 120;
/** Which machines lose it, and when. The same seed gives the same choices. */
const SEED = chooseSeed();
/** Longest time between full tolerance and the next loss. */
const CALM_MS = 20_000;
/** A poll of `quorate heal` every 30 s, and the replacement of two machines on a busy computer. */
const WHOLE_MS = 300_000;
const BETWEEN_WRITES_MS = 50;

describe('machines and zones that lose their power again and again', () => {
  let lab: Lab;
  let access: LabAccess;
  let heal: Started | undefined;
  const random = new Random(SEED);

  beforeAll(async () => {
    lab = Lab.create({ label: 'power', variables: { QUORATE_LAB_NODES: '5' } });
    access = new LabAccess(lab);
    await lab.deploy();
    const rules = ['--watch', '--patience', '0', '--most', '100000'];
    heal = lab.start(process.execPath, ['bin/quorate.mjs', 'heal', lab.environment, ...rules]);
  });
  afterAll(async () => {
    if (heal) process.kill(heal.pid, 'SIGINT');
    const healed = await heal?.ended;
    await access.close();
    await lab.remove();
    if (healed) expect(healed.exitCode, healed.text).toBe(0);
  });

  /** One machine, or in half of the cases all machines of its zone. */
  function victims({ nodes }: StatusReport): readonly string[] {
    const one = nodes[Math.floor(random.next() * nodes.length)];
    const isZone = random.next() < 0.5;
    return nodes.filter(({ id, zone }) => id === one?.id || (isZone && zone === one?.zone)).map(({ id }) => id);
  }

  test(
    'are made up for without a person, and no acknowledged write is lost',
    async ({ annotate }) => {
      const balancer = await access.balancer();
      await access.prepareMount(balancer);
      const { cluster_id } = await lab.status();
      const writes = new NumberedWrites(access, balancer, BETWEEN_WRITES_MS);
      const end = performance.now() + SECONDS * 1_000;
      const times: number[] = [];
      const struck: string[] = [];
      do {
        await delay(random.next() * CALM_MS);
        const lost = victims(await lab.status());
        const since = performance.now();
        await Promise.all(lost.map((id) => killMachine(access, id)));
        await until(
          `${lost.join(' and ')} made up for`,
          async () => {
            const observed = await lab.status();
            const isWhole = observed.healthy && observed.voters === 5 && observed.failure_tolerance === 2;
            return isWhole || { not: observed.problems };
          },
          WHOLE_MS,
        );
        times.push(performance.now() - since);
        struck.push(...lost);
        await annotate(`${lost.join(' and ')}: full tolerance after ${(times.at(-1) ?? 0).toFixed(0)} ms`);
      } while (performance.now() < end);
      await writes.stop();
      const { acknowledged, longestGap } = writes;
      await annotate(`${acknowledged.length} writes acknowledged, none for ${longestGap.toFixed(0)} ms at most`);
      expect(await lab.status()).toMatchObject({ healthy: true, cluster_id });
      expect(acknowledged.length).toBeGreaterThan(SECONDS);
      expect(await writes.lost()).toEqual([]);
      await expectEvidence(struck);
    },
    SECONDS * 2_000 + 2 * WHOLE_MS,
  );

  /** Expects that auditors are told of every loss, and how long it lasted. */
  async function expectEvidence(struck: readonly string[]): Promise<void> {
    const year = `${new Date().getUTCFullYear()}`;
    const reported = await until('the last loss is on record', async () => {
      const { stdout } = await lab.quorate(['evidence', lab.environment, '--year', year, '--json']);
      const { losses }: { losses: { machine: string; lasted_ms: number | null }[] } = JSON.parse(stdout);
      return losses.every(({ lasted_ms }) => lasted_ms !== null) ? losses : { not: losses };
    });
    expect(reported.map(({ machine }) => machine).toSorted()).toEqual(struck.toSorted());
  }
});
