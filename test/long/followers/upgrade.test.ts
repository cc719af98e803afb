import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { OpStateStore } from '../../../src/cluster/index.js';
import { readLatestOperation, tailJournal } from '../../../src/state/index.js';
import { idsOf, Places } from '../../support/followers/places.js';
import { SteadyWrites } from '../../support/labs/steady-writes.js';

describe('a follower of a cluster with the Shamir seal', () => {
  let places: Places;

  beforeAll(async () => {
    places = new Places('followed', { QUORATE_LAB_SEAL: 'shamir' });
    await places.lab.deploy({ OLDER: '1' });
  });
  afterAll(() => places.remove());

  test('is upgraded with the voters, and gets no vote for it', async () => {
    const before = await places.expectLedBy('first');
    const client = await SteadyWrites.start(places.access, 10);
    const { text } = await places.lab.cdktfDeploy();
    expect(await client.missing()).toEqual([]);
    expect(text).toMatch(/keep new fa as a non-voter/);
    expect(text).not.toMatch(/promote (new )?fa/);
    const { nodes } = await places.expectLedBy('first');
    expect(nodes.map(({ version }) => version)).toEqual(Array(4).fill('2.7.2'));
    expect(idsOf(nodes).filter((id) => idsOf(before.nodes).includes(id))).toEqual([]);
  });

  test('costs no tolerance when it is lost, and is replaced by `quorate heal`', async () => {
    const { lab } = places;
    const { second } = await places.nodes();
    await places.cutPower(second);
    expect(await lab.status()).toMatchObject({ healthy: false, voters: 3, failure_tolerance: 1 });
    const healed = await lab.quorate(['heal', lab.environment, '--patience', '0']);
    expect(healed.exitCode, healed.text).toBe(0);
    await places.expectLedBy('first');
    expect(idsOf((await places.nodes()).second)).not.toEqual(idsOf(second));
  });

  test('takes over, and a deploy replaces the lost machines by followers', async () => {
    await places.cutPower((await places.nodes()).first);
    await places.toFollowers();
    await places.lab.deploy();
    expect((await places.expectLedBy('second')).nodes).toHaveLength(4);
  });

  test('is replaced by another one if it is lost while it takes over', async () => {
    const { lab, access } = places;
    const { store, driver } = access.environment;
    // The second place leads, so that the three nodes of the first one are the followers.
    const { first, second } = await places.nodes();
    const { cluster_id } = await lab.status();
    await places.cutPower(second);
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

    const result = await places.toFollowers();
    expect(result).toMatchObject({ cluster_id });
    expect(result.voters.toSorted()).toEqual(idsOf(first).filter((id) => id !== chosen));
    await lab.deploy();
    expect(await places.expectLedBy('first')).toMatchObject({ voters: 3 });
  });
});
