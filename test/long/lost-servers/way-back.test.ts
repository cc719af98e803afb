import { describe, expect, test } from 'vitest';
import { cutPowerAt, initializedSite, keepingWrites, OPENBAO } from '../../support/platforms/hosts/power-cut.js';
import type { Server } from '../../support/platforms/hosts/servers.js';
import type { Takeover } from '../../support/platforms/hosts/takeover.js';
import { HAS_RIG } from '../../support/stock/rig.js';
import { until } from '../../support/until.js';

const ADOPT = 'adopt prod --in-place --yes';
const LEAVE = 'adopt prod --leave';

async function expectHandedBack(site: Takeover, dead: Server): Promise<void> {
  const left = site.servers.filter((server) => server !== dead);
  expect(await site.units(left)).toEqual(['enabled running']);
  const root = site.old.client(left[0] as Server);
  const members = await root.raft.configuration().finally(() => root.close());
  expect(members.map(({ node_id, voter }) => [node_id, voter]).sort()).toEqual(
    left.map(({ name }) => [name, true]).sort(),
  );
}

describe.runIf(HAS_RIG)('the old installation gets the cluster back when a server dies', { timeout: 1_500_000 }, () => {
  test('with two of the last four voters', async () => {
    const site = await initializedSite({});
    await site.succeeds(ADOPT);
    const { nodes } = await site.lab.status();
    const leader = nodes.find(({ state }) => state === 'active');
    const dead = site.servers.find(({ address }) => address === leader?.host) as Server;
    const printed = await keepingWrites(site, site.servers.find((server) => server !== dead) as Server, async () => {
      await cutPowerAt(site, LEAVE, [/^remove \S+ from cluster/, 3], () => dead);
      return await site.succeeds(`${LEAVE} --lost ${dead.address}`);
    });
    expect(printed).toContain('the cluster has lost its quorum');
    await expectHandedBack(site, dead);
  });

  test('while the old units start again', async () => {
    const site = await initializedSite(OPENBAO);
    await site.succeeds(ADOPT);
    const [one, , three] = site.servers;
    await keepingWrites(site, one, async () => {
      await cutPowerAt(site, LEAVE, [/^start \S+ on/, 2], () => three);
      await site.succeeds(`${LEAVE} --lost ${three.address}`);
    });
    await expectHandedBack(site, three);
  });

  test('in a takeover, and only three of six voters run; its empty nodes can then be destroyed', async () => {
    const site = await initializedSite(OPENBAO);
    const [one, two, three] = site.servers;
    const printed = await keepingWrites(site, one, async () => {
      await cutPowerAt(site, ADOPT, [/^move the clients/, 1], () => three);
      // As if the takeover had just stopped it.
      await site.rig.run(two.name, 'systemctl stop openbao');
      const root = site.old.client(one);
      await until('the leader resigns', async () => (await root.health()).code !== 200 || { not: 'yet' });
      await root.close();
      return await site.succeeds(`${LEAVE} --lost ${three.address}`);
    });
    expect(printed).toMatch(/restart (\S+, ){2}\S+ as the only members/);
    await expectHandedBack(site, three);
    expect(await site.succeeds('destroy prod --auto-approve')).toContain('no secret is lost');
  });
});
