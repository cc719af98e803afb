import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { idsOf, refusedWith, Sites } from '../../support/followers/sites.js';
import { MOUNT } from '../../support/labs/lab-access.js';
import { until } from '../../support/until.js';

describe('one voter and one non-voter', () => {
  let sites: Sites;

  beforeAll(async () => {
    sites = new Sites('follow', { QUORATE_LAB_NODES: '1' });
    await sites.lab.deploy();
  });
  afterAll(() => sites.remove());

  test('the non-voter takes over with id, secrets and tokens; the voter is refused, wiped, and leads again', async () => {
    const { lab, access } = sites;
    const { cluster_id, load_balancer } = await sites.expectLedBy('first');
    const { first, second } = await sites.nodes();
    const [voter = '', nonVoter = ''] = [...first, ...second].map(({ id }) => id);
    const balancer = load_balancer?.address ?? '';
    expect(await sites.failover('--to-followers', '--yes')).toMatchObject(refusedWith('QRT-FAILOVER-ALIVE'));
    await access.prepareMount(balancer);
    const before = await access.admin(balancer);
    const statusOf = async (id: string) => await (await access.environment.agent(id)).status();
    const { applied_index: written } = (await statusOf(voter)).engine;
    await until('the follower has every write', async () => {
      const { engine } = await statusOf(nonVoter);
      return (engine.applied_index ?? 0) >= (written ?? Number.NaN) || { not: engine };
    });

    await sites.cutPower(first);
    expect((await lab.status()).problems[0]).toMatchObject({ code: 'QRT-PLACE-LOST' });
    const result = await sites.toFollowers();
    expect(result).toMatchObject({ cluster_id, leader: nonVoter, voters: [nonVoter], stale: [voter] });
    expect(result.loss).toContain('have no lease');
    // With the token of before.
    await until('the entry has moved', () =>
      before
        .kv2(MOUNT)
        .put('after', { n: 1 })
        .catch((not: unknown) => ({ not })),
    );
    expect((await before.kv2(MOUNT).get('ready'))?.data).toEqual({ yes: true });

    await sites.powerOn(first);
    await until('the former voter is out of service', async () => {
      const { admitted, engine } = await statusOf(voter);
      return (!admitted && engine.process === 'stopped') || { not: engine };
    });
    expect((await lab.status()).problems.map(({ code }) => code)).toEqual(['QRT-STALE']);
    expect(await sites.back()).toEqual({ leader: voter, voters: [voter], followers: idsOf(second) });
    await sites.expectLedBy('first');
    expect((await (await access.admin(first[0]?.address ?? '')).kv2(MOUNT).get('after'))?.data).toEqual({ n: 1 });
  });
});
