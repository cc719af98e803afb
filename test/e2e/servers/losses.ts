import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { MOUNT } from '../../support/labs/lab-access.js';
import { losingNothing, retained, snapshotsOf } from '../../support/platforms/hosts/inventory.js';
import { nodeOn, quorateIn } from '../../support/platforms/hosts/jump-host.js';
import type { Server } from '../../support/platforms/hosts/servers.js';
import { SERVICE } from '../../support/platforms/hosts/set-up.js';
import { journalOf, type Scenario } from './scenario.js';

/** The server that took the first snapshots is lost, and the oldest one is needed. */
export function lostServer(scenario: Scenario): void {
  test("the loss of the former leader's server is one problem, costs no snapshot, and another takes its place", async () => {
    const { team, formerLeader, timeout } = scenario;
    const others = team.servers.filter((server) => server !== formerLeader);
    const [before, snapshots] = await Promise.all([team.lab.status(), snapshotsOf(team)]);
    const lost = nodeOn(before, formerLeader).id;
    const replace = async () => {
      await team.rig.cutPower(formerLeader.name);
      const spare = await team.rent('spare');
      const codes = async () => (await team.lab.status()).problems.map(({ code, fix }) => `${code} ${fix}`);
      await expect
        .poll(codes, { timeout: timeout / 10 })
        .toEqual([expect.stringMatching(`^QRT-HOST-UNREACHABLE .*${lost} --lost`)]);
      const left = await snapshotsOf(team, team.colleague, 1);
      expect(left).toEqual(expect.arrayContaining(retained(snapshots, left)));

      expect((await team.quorate('node remove', lost, '--lost')).exitCode).toBe(0);
      rmSync(join(team.lab.dir, '.quorate', 'images'), { recursive: true, force: true });
      await team.replace(formerLeader, spare);
      const text = await team.deploy();
      expect(text).toContain(`its data is still on ${formerLeader.address}`);
      expect(text).toContain(`the account ${SERVICE} may still be on ${formerLeader.address}`);
      expect(await team.run(team.jump, `runuser -u ${SERVICE} -- ssh -n ${spare.address} hostname`)).toBe('spare');
      expect(text).toMatch(/^ +rotate the key\b.*^ +restart\b/ms);
    };
    await losingNothing(team, () => team.counting(others[0] as Server, replace));

    const after = await team.lab.status();
    for (const server of others) expect(nodeOn(after, server).id).toBe(nodeOn(before, server).id);
    const members = team.servers.map(({ address }) => address).sort();
    expect(await team.onAll('cat /var/lib/quorate-services/*/members')).toEqual(Array(3).fill(members.join(', ')));
  });

  test('the colleague restores the oldest snapshot, and the journal says who did what', async () => {
    const { team, oldest } = scenario;
    const secrets = (await team.admin()).kv2(MOUNT);
    await secrets.put('kept', { value: 'a mistake' });
    expect((await snapshotsOf(team, team.colleague))[0]?.id).toBe(oldest);
    await losingNothing(team, async () => {
      expect((await quorateIn(team.colleague, 'restore', '--snapshot', oldest)).exitCode).toBe(0);
      await team.expectHealthy();
      await expect.poll(async () => (await secrets.get('kept'))?.data).toEqual({ value: 'from the beginning' });
    });

    const done = (await journalOf(team)).filter(({ result }) => result === 'done');
    const reported = [...new Set(done.map(({ who, kind }) => `${who.split('@')[0]} ${kind}`))];
    const expected = ['nobody deploy', 'nobody store-move', 'operator deploy', 'operator restore'];
    expect(reported.filter((one) => / (deploy|store-move|restore)$/.test(one))).toEqual(expected);
  });
}
