import { describe, expect, test } from 'vitest';
import {
  cutPowerAt,
  deployOn,
  initializedSite,
  keepingWrites,
  OPENBAO,
  replaceInStack,
} from '../../support/platforms/hosts/power-cut.js';
import { chooseSeed, SOAK } from '../../support/soak.js';
import { HAS_RIG } from '../../support/stock/rig.js';

const ADOPT = 'adopt prod --in-place --yes';
const MOMENTS = [/^ +machine \S+: copy/, /^create quorate_cluster/];
/** Both need the same repair, so in the short form the seed chooses one. */
const CREATION = SOAK ? MOMENTS : MOMENTS.toSpliced(chooseSeed() % 2, 1);

describe.runIf(HAS_RIG)('a takeover continues when a server dies', { timeout: 1_500_000 }, () => {
  test('with two of four voters, and an ordinary deploy replaces it', async () => {
    const site = await initializedSite({});
    const [one, two] = site.servers;
    const printed = await keepingWrites(site, two, async () => {
      await cutPowerAt(site, ADOPT, [/^move the clients/, 3], () => one);
      expect((await site.type(ADOPT)).text).toContain(`adopt prod --in-place --lost ${one.address}`);
      expect((await site.type(`${ADOPT} --lost ${one.address} ${two.address}`)).text).toContain('so it is not lost');
      return await site.succeeds(`${ADOPT} --lost ${one.address}`);
    });
    expect(printed).toContain('the cluster has lost its quorum');
    await deployOn(site, await replaceInStack(site, one));
  });

  test('while the nodes join, and it gets a new node when it comes back', async () => {
    const site = await initializedSite(OPENBAO);
    const [one, two, three] = site.servers;
    const printed = await keepingWrites(site, two, async () => {
      await cutPowerAt(site, ADOPT, [/^join \S+ to/, 2], () => one);
      expect(await site.succeeds(`adopt prod --in-place --plan --lost ${one.address}`)).toContain('its server is lost');
      return await site.succeeds(`${ADOPT} --lost ${one.address}`);
    });
    expect(printed).not.toContain('lost its quorum');
    expect(await site.units([two, three])).toEqual(['enabled exited']);
    await site.rig.powerOn(one.name);
    await site.rig.booted(one.name);
    expect(await site.units([one])).toEqual(['enabled running']);
    await site.succeeds('adopt prod --in-place');
    await deployOn(site, site.servers);
    await site.expectTakenOver();
  });

  test.each(CREATION)('while the nodes are created, at %s', async (line) => {
    const site = await initializedSite(OPENBAO);
    const [one, , three] = site.servers;
    await keepingWrites(site, one, async () => {
      await cutPowerAt(site, ADOPT, [line, 1], () => three);
      const command = `${ADOPT} --lost ${three.address}`;
      expect((await site.type(command)).text).toMatch(/remove-peer.*replace its server/);
      const root = site.old.client(one);
      await root.raft.removePeer(three.name).finally(() => root.close());
      const servers = await replaceInStack(site, three);
      await site.succeeds(command);
      await site.healthy(servers, 'openbao@2.7.2');
    });
  });
});
