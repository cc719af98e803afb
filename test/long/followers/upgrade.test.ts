import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { OpStateStore } from '../../../src/cluster/index.js';
import { readLatestOperation, tailJournal } from '../../../src/state/index.js';
import { idsOf, Sites } from '../../support/followers/sites.js';
import { freezeEngine } from '../../support/labs/machines.js';
import { SteadyWrites } from '../../support/labs/steady-writes.js';

describe('a non-voter of a cluster with the Shamir seal', () => {
  let sites: Sites;

  beforeAll(async () => {
    sites = new Sites('followed', { QUORATE_LAB_SEAL: 'shamir' });
    await sites.lab.deploy({ OLDER: '1' });
  });
  afterAll(() => sites.remove());

  test('is upgraded with the voters, and gets no vote for it', async () => {
    const before = await sites.expectLedBy('first');
    const client = await SteadyWrites.start(sites.access, 10);
    const { text } = await sites.lab.cdktfDeploy();
    expect(await client.missing()).toEqual([]);
    expect(text).toMatch(/keep new fa as a non-voter/);
    expect(text).not.toMatch(/promote (new )?fa/);
    const { nodes } = await sites.expectLedBy('first');
    expect(nodes.map(({ version }) => version)).toEqual(Array(4).fill('2.7.2'));
    expect(idsOf(nodes).filter((id) => idsOf(before.nodes).includes(id))).toEqual([]);
  });

  test('costs no tolerance when it is lost, and is replaced by `quorate heal`', async () => {
    const { lab } = sites;
    const { second } = await sites.nodes();
    await sites.cutPower(second);
    expect(await lab.status()).toMatchObject({ healthy: false, voters: 3, failure_tolerance: 1 });
    const healed = await lab.quorate(['heal', lab.environment, '--patience', '0']);
    expect(healed.exitCode, healed.text).toBe(0);
    await sites.expectLedBy('first');
    expect(idsOf((await sites.nodes()).second)).not.toEqual(idsOf(second));
  });

  test('takes over, and a deploy replaces the lost machines by non-voters', async () => {
    await sites.cutPower((await sites.nodes()).first);
    await sites.toFollowers();
    await sites.lab.deploy();
    expect((await sites.expectLedBy('second')).nodes).toHaveLength(4);
  });

  test('is replaced by another one if it is lost while it takes over', async () => {
    const { lab, access } = sites;
    const { store, driver } = access.environment;
    // The secondary site leads, so that the three nodes of the first one are the non-voters.
    const { first, second } = await sites.nodes();
    const { cluster_id } = await lab.status();
    await sites.cutPower(second);
    const after = (await readLatestOperation(store)).at(-1)?.key ?? '';
    const args = ['bin/quorate.mjs', 'failover', lab.environment, '--to-followers', '--yes'];
    const { pid, ended } = lab.start(process.execPath, args);
    for await (const { entry } of tailJournal(store, { signal: AbortSignal.timeout(120_000), interval: 5, after })) {
      if (entry.what?.type === 'lead-alone') break;
    }
    process.kill(-pid, 'SIGKILL');
    await ended;
    const chosen = (await new OpStateStore(store).read()).takeover?.node ?? '';
    expect((await lab.status()).problems[0]).toMatchObject({ code: 'QRT-FAILOVER-UNDERWAY' });
    await driver.destroy(chosen);

    // Its takeover halts the other engines, and one may still be stopping. A frozen one takes 15 s.
    const [slow = ''] = idsOf(first).filter((id) => id !== chosen);
    const agent = await access.environment.agent(slow);
    await agent.recover('off');
    await freezeEngine(access, slow, async () => {
      const [, result] = await Promise.all([agent.recover('halted'), sites.toFollowers()]);
      expect(result).toMatchObject({ cluster_id });
      expect(result.voters.toSorted()).toEqual(idsOf(first).filter((id) => id !== chosen));
    });
    await lab.deploy();
    expect(await sites.expectLedBy('first')).toMatchObject({ voters: 3 });
  });
});
