import { expect, test } from 'vitest';
import type { InitializationOutcome } from '../../../../src/custody/sealed/initialize.js';
import { CLUSTER_ID, reply } from '../../../support/custody/initialization.js';
import { Crash, World } from '../../../support/custody/world.js';

const EFFECTS = [
  'store: intent',
  'node: asked',
  'engine: initialized',
  'node: replied',
  'store: reply',
  'store: confirmed',
  'store: confirmed',
];
/**
 * Number of the effect after which a crash loses the keys: the engine is initialized, and its reply is not stored yet.
 */
const LOST = EFFECTS.indexOf('engine: initialized') + 1;

/** Repeats the deploy, as an operator would, until it is not killed any more. */
async function deployUntilDone(world: World): Promise<InitializationOutcome> {
  for (;;) {
    try {
      return await world.deploy();
    } catch (error) {
      if (!(error instanceof Crash)) throw error;
    }
  }
}

async function expectVerified(world: World): Promise<void> {
  expect(await world.sealed.read()).toMatchObject({
    state: 'confirmed',
    cluster_id: CLUSTER_ID,
    messages: reply.shares,
    root_token: null,
  });
  expect(world.initializations).toBe(1);
}

test('an undisturbed initialization has these lasting effects, in this order', async () => {
  const world = new World(new Set());
  expect(await world.deploy()).toMatchObject({ outcome: 'replied', cluster_id: CLUSTER_ID });
  expect(world.effects).toEqual(EFFECTS);
  await expectVerified(world);
  const before = world.effects.length;
  expect(await world.deploy()).toMatchObject({ outcome: 'nothing', entry: { cluster_id: CLUSTER_ID } });
  expect(world.effects).toHaveLength(before);
});

const moments = EFFECTS.map((effect, index) => ({ effect, death: index + 1 }));

test.each(moments.filter(({ death }) => death !== LOST))(
  'if the process is killed right after "$effect" ($death), the next deploy gets the same keys from one initialization',
  async ({ death }) => {
    const world = new World(new Set([death]));
    await deployUntilDone(world);
    await expectVerified(world);
  },
);

test("two crashes change nothing, unless one comes after the engine's initialization and before the node stores its reply", async () => {
  for (const { death: first } of moments) {
    for (let second = first + 1; second <= EFFECTS.length + 2; second += 1) {
      const world = new World(new Set([first, second]));
      const outcome = await deployUntilDone(world);
      const died = [first, second].map((death) => world.effects[death - 1]);
      if (died.includes('engine: initialized')) expect(outcome).toMatchObject({ outcome: 'refused' });
      else await expectVerified(world);
      expect(world.initializations).toBeLessThanOrEqual(1);
    }
  }
});

test("if the agent is killed before it has stored the engine's reply, every deploy reports that the keys are lost, and nothing is initialized again", async () => {
  const world = new World(new Set([LOST]));
  for (const _ of [1, 2, 3]) {
    expect(await deployUntilDone(world)).toMatchObject({ outcome: 'refused', error: { code: 'QRT-INIT-LOST' } });
  }
  expect(world.initializations).toBe(1);
  expect(await world.sealed.read()).toMatchObject({ state: 'intent' });
});
