import { readFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { staticSealKeys } from '../../../src/custody/index.js';
import { whileCounting } from '../../support/labs/counting-client.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess, MOUNT } from '../../support/labs/lab-access.js';
import { filesOf, killEngine } from '../../support/labs/machines.js';
import { mainOf } from '../../support/labs/main-of.js';
import { engineOf } from '../../support/labs/openbao.js';
import { until } from '../../support/until.js';

const stack = (environment: string) =>
  mainOf([{ environment }], {
    engine: engineOf('openbao'),
    seal: "Seal.static({ keyId: process.env['SEAL_KEY'] ?? '1' })",
  });

describe('a static seal', () => {
  let lab: Lab;
  let access: LabAccess;
  const kept = async () => (await access.admin(await access.balancer())).kv2(MOUNT).get('kept');
  const restarted = async () => {
    for (const { id } of (await lab.status()).nodes) await killEngine(access, id);
    await until(
      'all nodes are back',
      async () => {
        const now = await lab.status();
        return now.healthy || { not: now.problems };
      },
      60_000,
    );
    access.cluster.logins.forget();
  };

  beforeAll(async () => {
    lab = Lab.create({ label: 'static', main: stack });
    access = new LabAccess(lab);
    await lab.deploy();
    await access.prepareMount(await access.balancer());
    await (await access.admin(await access.balancer())).kv2(MOUNT).put('kept', { value: 'from the beginning' });
  });
  afterAll(async () => {
    await access.close();
    await lab.remove();
  });

  test('needs no other machine, and all nodes come back by themselves when every engine dies', async () => {
    const machines = await (await access.environment.platformClient()).machines();
    expect(machines.map(({ role }) => role)).toEqual(['member', 'member', 'member']);
    await whileCounting(access, restarted);
    expect(await lab.status()).toMatchObject({ voters: 3, seal: { type: 'static' } });
    expect((await kept())?.data).toEqual({ value: 'from the beginning' });
  });

  test('opens a fenced copy of a snapshot', async () => {
    const { exitCode, text } = await lab.quorate(['drill', 'restore', lab.environment]);
    expect(exitCode, text).toBe(0);
  });

  test('changes its key by a deploy of another name, twice, and no machine is replaced', async () => {
    const before = await lab.status();
    await whileCounting(access, async () => {
      for (const SEAL_KEY of ['2', '3']) await lab.deploy({ SEAL_KEY });
      await restarted();
    });
    const after = await lab.status();
    expect(after.nodes.map(({ id }) => id).sort()).toEqual(before.nodes.map(({ id }) => id).sort());
    // The first key is on no node any more: the storage is sealed with a later one.
    for (const { id } of after.nodes) {
      const configuration = readFileSync(path.join(filesOf(access, id), 'config/engine.hcl'), 'utf8');
      expect(configuration).toContain('current_key_id = "3"');
      expect(configuration).not.toContain('_key_id = "1"');
    }
    expect((await kept())?.data).toEqual({ value: 'from the beginning' });
  });

  test('has its keys in no state and no plan', async () => {
    const keys = await staticSealKeys(access.environment.working, '3');
    const synthesised = path.join(lab.dir, 'cdktf.out/stacks', lab.environment, 'cdk.tf.json');
    for (const file of [path.join(lab.store, 'terraform.tfstate'), synthesised]) {
      const text = readFileSync(file, 'utf8');
      expect(text).toContain('key_id');
      for (const { key } of keys) expect(text).not.toContain(key);
    }
  });
});
