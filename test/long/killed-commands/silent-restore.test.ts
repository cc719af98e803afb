import { existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import * as z from 'zod';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess, MOUNT } from '../../support/labs/lab-access.js';
import { freezeEngine, killMachine } from '../../support/labs/machines.js';
import { until } from '../../support/until.js';

/** The engine logs this when it has a snapshot, and then waits five seconds before it replaces its storage. */
const TAKING = 'shutting down prior to restoring snapshot';

describe('an engine that hangs while it restores a snapshot', () => {
  let lab: Lab;
  let access: LabAccess;
  let snapshot: string;

  const kv = async () => (await access.admin(await access.balancer())).kv2(MOUNT);
  const restore = () => lab.quorate(['restore', lab.environment, '--snapshot', snapshot]);
  const takesSnapshot = (node: string) =>
    until(
      'the engine takes the snapshot',
      async () => {
        const log = path.join(access.machine(node), 'logs/engine.log');
        const text = existsSync(log) ? readFileSync(log, 'utf8') : '';
        return text.includes(TAKING) || { not: text.slice(-500) };
      },
      60_000,
    );

  beforeAll(async () => {
    lab = Lab.create({ label: 'silent' });
    access = new LabAccess(lab);
    await lab.deploy();
    await access.prepareMount(await access.balancer());
    await (await kv()).put('kept', { value: 'from the beginning' });
    const taken = await lab.quorate(['snapshot', 'take', lab.environment, '--json']);
    snapshot = z.object({ id: z.string() }).parse(JSON.parse(taken.stdout)).id;
    await (await kv()).put('later', { value: 'written after the snapshot' });
  });
  afterAll(async () => {
    await access.close();
    await lab.remove();
  });

  test('is restarted, the restore fails and says so, and the next restore succeeds', async () => {
    const before = await lab.status();
    const leader = before.leader ?? '';
    const restoring = restore();
    await takesSnapshot(leader);
    await freezeEngine(access, leader, async () => {
      const { exitCode, text } = await restoring;
      expect(exitCode, text).toBe(1);
      expect(text).toContain(`${leader} accepted the snapshot and then did not answer for 120 s`);
      expect(text).toContain('Run the restore again');
    });
    access.cluster.logins.forget();
    const again = await restore();
    expect(again.exitCode, again.text).toBe(0);
    expect(await lab.status()).toMatchObject({ healthy: true, voters: 3, cluster_id: before.cluster_id });
    expect((await (await kv()).get('kept'))?.data).toEqual({ value: 'from the beginning' });
    expect(await (await kv()).get('later')).toBeNull();
    await (await kv()).put('new', { value: 'after all of it' });
  });

  test('after a total loss is wiped, and the same restore succeeds', async () => {
    const before = await lab.status();
    const { driver } = access.environment;
    for (const { id } of before.nodes) await killMachine(access, id);
    for (const { id } of before.nodes) await driver.destroy(id);
    const deployed = await lab.tryDeploy();
    expect(deployed.text).toContain('QRT-KEYS-WITHOUT-CLUSTER');
    const first = (await driver.list(lab.environment)).find(({ slot }) => slot === 'a')?.id ?? '';
    const restoring = restore();
    await takesSnapshot(first);
    await freezeEngine(access, first, async () => {
      const { exitCode, text } = await restoring;
      expect(exitCode, text).toBe(0);
      expect(text).toContain(`${first} accepted the snapshot and then did not answer for 120 s; trying once more`);
    });
    access.cluster.logins.forget();
    expect(await lab.status()).toMatchObject({ healthy: true, voters: 3, cluster_id: before.cluster_id });
    expect((await (await kv()).get('kept'))?.data).toEqual({ value: 'from the beginning' });
  });
});
