// Servers of the stack that `init --hosts` writes get other addresses, and keep their disks.
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { NEWEST_TESTED } from '../../../src/schema/index.js';
import { MOUNT } from '../../support/labs/lab-access.js';
import type { Server } from '../../support/platforms/hosts/servers.js';
import { Team } from '../../support/platforms/hosts/team.js';
import { HAS_RIG } from '../../support/stock/rig.js';

const timeout = 900_000;

describe.runIf(HAS_RIG)('three servers', { timeout }, () => {
  let team: Team;

  beforeAll(async () => {
    team = await Team.start('nspawn', [NEWEST_TESTED.openbao]);
  }, timeout);
  afterAll(() => team?.stop());

  const idsOfNodes = async () => (await team.lab.status()).nodes.map(({ id }) => id);

  test('get a cluster with a secret', async () => {
    await team.init();
    await team.logIn(await team.deploy());
    await team.expectSecret();
  });

  test('a deploy replaces the node of one that has moved', async () => {
    const [first, , last] = team.servers;
    const before = await idsOfNodes();
    await team.counting(first, async () => {
      await team.move(last);
      const refused = await team.quorate('recover quorum', '--moved', '--yes');
      expect(refused).toMatchObject({ exitCode: 1, text: expect.stringContaining('QRT-QUORUM-THERE') });
      await team.deploy();
    });
    expect((await idsOfNodes()).filter((id) => before.includes(id))).toHaveLength(2);
    await team.expectSecret();
  });

  test.for([
    { what: 'all have moved and rebooted', count: 3, reboots: true },
    { what: 'two have moved', count: 2, reboots: false },
  ])('the advice of a deploy brings the cluster back when $what', async ({ what, count, reboots }) => {
    const before = await idsOfNodes();
    await (await team.admin()).kv2(MOUNT).put('last', { what });
    const moving: Server[] = team.servers.slice(0, count);
    await Promise.all(moving.map((server) => team.move(server)));
    // The nodes lose their keys, and cannot listen when they start.
    if (reboots) await team.onAll('unit=$(cd /var/lib/quorate-services; ls); systemctl restart quorate-$unit.service');

    const { exitCode, text } = await team.quorate('deploy', '--auto-approve');
    expect(text).toMatch(/QRT-HOST-MOVED.*recover\s+quorum\s+prod\s+--moved/s);
    expect(text).not.toMatch(/quorum kept|QRT-HOST-FIREWALL/);
    expect(exitCode).toBe(1);

    expect(await team.quorate('recover quorum', '--moved', '--yes')).toMatchObject({ exitCode: 0 });
    await team.expectHealthy();
    expect((await (await team.admin()).kv2(MOUNT).get('last'))?.data).toEqual({ what });
    await team.deploy();
    expect(await idsOfNodes()).toEqual(before);
    await team.expectSecret();
    expect((await team.quorate('deploy', '--auto-approve')).text).toContain('nothing to do');
  });
});
