import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, describe, test } from 'vitest';
import type { Random } from '../../support/property/sim/random.js';
import { chooseSeed, SOAK } from '../../support/soak.js';
import { Scene } from '../../support/troubles/scene.js';
import { TROUBLES, type Trouble } from '../../support/troubles/troubles.js';

/** For how long new troubles begin. */
const SECONDS = SOAK ? 3_600 : 240;
/** The same seed gives the same troubles, in the same order, to nodes in the same roles. */
const SEED = chooseSeed();
/** Longest time between a healthy cluster and the next trouble. */
const CALM_MS = SOAK ? 30_000 : 5_000;
/** For the last trouble, on a busy computer. */
const SPARE_MS = 1_200_000;

const IS_POSSIBLE = TROUBLES.every(({ possible = true }) => possible);

describe.runIf(IS_POSSIBLE)(`troubles at random for ${SECONDS} s while clients count (seed ${SEED})`, () => {
  let scene: Scene;

  beforeAll(async () => {
    scene = new Scene(SEED);
    await scene.open();
  });
  afterAll(() => scene.close());

  test(
    'leave every count right, and need no command but those that status names',
    async () => {
      const end = performance.now() + SECONDS * 1_000;
      for (const { name, happen } of shuffled(scene.random)) {
        await delay(scene.random.below(CALM_MS));
        const since = performance.now();
        say(name);
        await happen(scene);
        await scene.expectWhole();
        const seconds = ((performance.now() - since) / 1_000).toFixed(0);
        say(`  whole after ${seconds} s; typed: ${scene.typed.splice(0).join('; ') || 'nothing'}`);
        if (performance.now() > end) break;
      }
      say(`the clients counted to ${(await scene.expectCounts()).join(' and ')}`);
    },
    SECONDS * 1_000 + SPARE_MS,
  );
});

/** All troubles in a random order, again and again. */
function* shuffled(random: Random): Generator<Trouble> {
  for (;;) {
    const left = [...TROUBLES];
    while (left.length > 0) yield* left.splice(random.below(left.length), 1);
  }
}

/** Annotations would be printed only when the hour is over. */
function say(line: string): void {
  process.stdout.write(`${line}\n`);
}
