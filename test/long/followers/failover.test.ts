import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { idsOf, Places, refusedWith } from '../../support/followers/places.js';
import { MOUNT } from '../../support/labs/lab-access.js';
import { until } from '../../support/until.js';

describe('one voter and one follower', () => {
  let places: Places;

  beforeAll(async () => {
    places = new Places('follow', { QUORATE_LAB_NODES: '1' });
    await places.lab.deploy();
  });
  afterAll(() => places.remove());

  test('the follower takes over with id, secrets and tokens; the voter is refused, wiped, and leads again', async () => {
    const { lab, access } = places;
    const { cluster_id, load_balancer } = await places.expectLedBy('first');
    const { first, second } = await places.nodes();
    const [voter = '', follower = ''] = [...first, ...second].map(({ id }) => id);
    const balancer = load_balancer?.address ?? '';
    expect(await places.failover('--to-followers', '--yes')).toMatchObject(refusedWith('QRT-FAILOVER-ALIVE'));
    await access.prepareMount(balancer);
    const before = await access.admin(balancer);
    const statusOf = async (id: string) => await (await access.environment.agent(id)).status();
    const { applied_index: written } = (await statusOf(voter)).engine;
    await until('the follower has every write', async () => {
      const { engine } = await statusOf(follower);
      return (engine.applied_index ?? 0) >= (written ?? Number.NaN) || { not: engine };
    });

    await places.cutPower(first);
    expect((await lab.status()).problems[0]).toMatchObject({ code: 'QRT-PLACE-LOST' });
    const result = await places.toFollowers();
    expect(result).toMatchObject({ cluster_id, leader: follower, voters: [follower], stale: [voter] });
    expect(result.loss).toContain('have no lease');
    // With the token of before.
    await until('the entry has moved', () =>
      before
        .kv2(MOUNT)
        .put('after', { n: 1 })
        .catch((not: unknown) => ({ not })),
    );
    expect((await before.kv2(MOUNT).get('ready'))?.data).toEqual({ yes: true });

    await places.powerOn(first);
    await until('the former voter is out of service', async () => {
      const { admitted, engine } = await statusOf(voter);
      return (!admitted && engine.process === 'stopped') || { not: engine };
    });
    expect((await lab.status()).problems.map(({ code }) => code)).toEqual(['QRT-STALE']);
    expect(await places.back()).toEqual({ leader: voter, voters: [voter], followers: idsOf(second) });
    await places.expectLedBy('first');
    expect((await (await access.admin(first[0]?.address ?? '')).kv2(MOUNT).get('after'))?.data).toEqual({ n: 1 });
  });
});
