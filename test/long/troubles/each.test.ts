import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Scene } from '../../support/troubles/scene.js';
import { damageData, killedRollout, TROUBLES } from '../../support/troubles/troubles.js';

describe('a cluster is whole again by what status says', { timeout: 1_200_000 }, () => {
  let scene: Scene;

  beforeAll(async () => {
    scene = new Scene(1);
    await scene.open();
  });
  afterAll(() => scene.close());

  test('and every node knows a new secrets engine at once', async () => {
    const { access, lab } = scene;
    const leader = await access.admin((await scene.member('active')).address);
    for (const { slot, address } of (await lab.status()).nodes) {
      const client = await access.admin(address);
      await leader.mounts.enable(`first-${slot}`, { type: 'kv', options: { version: '2' } });
      // The stock command asks this before it writes, and a standby that answers by itself may not know the engine yet.
      expect(await client.read(`sys/internal/ui/mounts/first-${slot}/hello`)).toMatchObject({
        options: { version: '2' },
      });
    }
  });

  for (const { name, happen, possible = true } of TROUBLES) {
    test.runIf(possible)(`when ${name}`, async ({ annotate }) => {
      await happen(scene).finally(() => annotate(`typed: ${scene.typed.splice(0).join('; ') || 'nothing'}`));
      await scene.expectWhole();
    });
  }

  test('or by quorate heal, which keeps the machine of a node with damaged data', async () => {
    const { lab } = scene;
    const machines = async () => (await lab.status()).nodes.map(({ id }) => id);
    const before = await machines();
    await damageData(scene);
    await scene.clientsCount();
    const { exitCode, text } = await lab.quorate(['heal', lab.environment]);
    expect(exitCode, text).toBe(0);
    await scene.expectWhole();
    expect(await machines()).toEqual(before);
  });

  test('when a rollout is killed while it destroys the old machines', async () => {
    await killedRollout(scene);
    await scene.expectWhole();
  });

  test('and every count is right', async () => {
    await scene.clientsCount();
    await scene.expectCounts();
  });
});
