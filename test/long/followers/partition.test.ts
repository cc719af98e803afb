import { readFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { idsOf, refusedWith, Sites } from '../../support/followers/sites.js';
import { MOUNT } from '../../support/labs/lab-access.js';
import { killMachine } from '../../support/labs/machines.js';
import { freezeByPidFile } from '../../support/labs/processes.js';
import { SteadyWrites } from '../../support/labs/steady-writes.js';
import { until } from '../../support/until.js';

describe('a primary site that is cut off and goes on running', () => {
  let sites: Sites;
  /** Taken while the secondary site leads. */
  let snapshot: string;

  beforeAll(async () => {
    sites = new Sites('cut', { QUORATE_LAB_SEAL: 'transit', FOLLOWER_READS: '1' });
    await sites.lab.deploy();
    await sites.access.prepareMount(await sites.access.balancer());
  });
  afterAll(() => sites.remove());

  /** Suspends one process of each of these machines while `meanwhile` runs. */
  function frozen(ids: readonly string[], file: string, meanwhile: () => Promise<void>): Promise<void> {
    const [id, ...rest] = ids;
    if (id === undefined) return meanwhile();
    return freezeByPidFile(sites.access.machine(id), file, () => frozen(rest, file, meanwhile));
  }

  test('has nothing to do in a second deploy, and only the non-voter answers reads itself', async () => {
    const { lab, access } = sites;
    await sites.expectLedBy('first');
    expect((await lab.cdktf(['diff', lab.environment])).text).toContain('No changes');
    const { first, second } = await sites.nodes();
    const forwards = async ({ address }: { address: string }) =>
      (await (await access.admin(address)).read('sys/config/state/sanitized'))?.['disable_standby_reads'];
    const kv = (await access.admin(second[0]?.address ?? '')).kv2(MOUNT);
    await until('the follower has it', async () => (await kv.get('ready')) ?? { not: 'yet' });
    expect(await forwards(first[0] ?? { address: '' })).toBe(true);
    await frozen(idsOf(first), 'engine.pid', async () => {
      expect((await kv.get('ready'))?.data).toEqual({ yes: true });
    });
    await sites.expectLedBy('first');
  });

  test('is not replaced while a non-voter hears its leader, whatever the operator says', async () => {
    const first = idsOf((await sites.nodes()).first);
    await frozen(first, 'agent.pid', async () => {
      const refused = await sites.failover('--to-followers', '--yes', '--lost', ...first);
      expect(refused).toMatchObject(refusedWith('a leader still answers'));
    });
  });

  test('needs the word of the operator and the seal, and cannot harm the new cluster when it is back', async () => {
    const { access } = sites;
    const { first, second } = await sites.nodes();
    const [ids, survivor] = [idsOf(first), second[0]?.address ?? ''];
    const client = await access.environment.platformClient();
    const seal = (await client.machines()).find(({ role }) => role === 'seal')?.id ?? '';
    await frozen(ids, 'agent.pid', async () => {
      await frozen(ids, 'engine.pid', async () => {
        expect(await sites.failover('--to-followers', '--yes')).toMatchObject(refusedWith(`--lost ${ids.join(' ')}`));
        await killMachine(access, seal);
        const sealed = await sites.failover('--to-followers', '--yes', '--lost', ...ids);
        expect(sealed).toMatchObject(refusedWith('QRT-SEAL-DOWN'));
        expect(await access.health(survivor)).toBe(429);
        await client.faults.start(seal);
        await until('the seal serves', async () => {
          const { engine } = await (await access.environment.agent(seal)).status();
          return engine.health_code === 200 || { not: engine };
        });
        await sites.toFollowers('--lost', ...ids);
        await (await access.admin(survivor)).kv2(MOUNT).put('after', { place: 'second' });
      });
      // Without their agents the former voters elect a leader, which sends its log to its former non-voter.
      const log = (id: string) => readFileSync(path.join(access.machine(id), 'logs', 'engine.log'), 'utf8');
      const refusal = new RegExp(`failed to (appendEntries|heartbeat) to.*${survivor}.*(tls|x509)`);
      await until(
        'the former leader is refused',
        async () => ids.some((id) => refusal.test(log(id))) || { not: 'yet' },
        90_000,
      );
      expect(await access.health(survivor)).toBe(200);
      expect((await (await access.admin(survivor)).kv2(MOUNT).get('after'))?.data).toEqual({ place: 'second' });
    });
    await until('their agents stop them', async () => {
      const codes = await Promise.all(first.map(({ address }) => access.health(address)));
      return codes.every((code) => code === null) || { not: codes };
    });
    await expect((await access.admin(survivor)).list('sys/raw/core')).rejects.toThrow('unsupported path');
  });

  test('follows after a deploy, which also gives the secondary site more voters', async () => {
    const { first } = await sites.nodes();
    const client = await SteadyWrites.start(sites.access, 10);
    await sites.lab.deploy({ FOLLOWERS: '3' });
    expect(await client.missing()).toEqual([]);
    expect(await sites.expectLedBy('second')).toMatchObject({ voters: 3 });
    expect(idsOf((await sites.nodes()).first)).toEqual(idsOf(first));
  });

  test('can be given up, and comes back on new machines', async () => {
    await sites.lab.deploy({ FOLLOWERS: '3', QUORATE_LAB_NODES: '0' });
    expect((await sites.expectLedBy('second')).nodes).toHaveLength(3);
    expect(await sites.failover('--back', '--yes')).toMatchObject(refusedWith('QRT-NODE-COUNT'));
    await sites.lab.deploy({ FOLLOWERS: '3' });
    const taken = await sites.lab.quorate(['snapshot', 'take', sites.lab.environment]);
    snapshot = /\d{8}T\d{6}Z-\d+/.exec(taken.text)?.[0] ?? taken.text;
    await sites.back();
    await sites.expectLedBy('first');
  });

  test('stays the site that votes when a snapshot of the other time is restored', async () => {
    const { lab } = sites;
    const restored = await lab.quorate(['restore', lab.environment, '--snapshot', snapshot]);
    expect(restored.exitCode, restored.text).toBe(0);
    await sites.expectLedBy('first');
  });
});
