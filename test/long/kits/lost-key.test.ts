import { expect, test } from 'vitest';
import { sha256Of } from '../../../src/lib/index.js';
import { testEngine } from '../../support/engine/test-engine.js';
import { DoomedCluster } from '../../support/labs/lost-key.js';

test.for([
  ['openbao', '2.7.2', 'transit', 'static', 3],
  ['openbao', '2.7.2', 'static', 'transit', 1],
  ['vault', '2.0.1', 'transit', 'transit', 1],
  ['vault', '1.21.4', 'peers', 'shamir', 1],
] as const)(
  'two kits restore %s %s from the seal %s under a new %s seal, on %i nodes',
  { timeout: 600_000 },
  async ([name, version, from, to, nodes], { onTestFinished }) => {
    const cluster = await DoomedCluster.create(['alice', 'bob', 'carol']);
    const { lab, holders } = cluster;
    onTestFinished(() => lab.remove());
    const path = await testEngine(version, name);
    const engine = `Engine.file(${JSON.stringify({ name, version, path, sha256: await sha256Of(path) })})`;
    holders.writeProject(lab, engine, `Seal.${from}()`, '', nodes);
    await lab.deploy();
    await cluster.write('kept', 'before the loss');
    await cluster.run('keys export', '--to', cluster.kits);
    await cluster.run('snapshot take');
    const [file, { cluster_id }] = [await cluster.pull('latest'), await lab.status()];
    await cluster.lose();

    holders.writeProject(lab, engine, `Seal.${to}()`, '', nodes);
    await cluster.restore(0, file, ['alice', 'carol']);
    expect(await lab.status()).toMatchObject({ healthy: true, cluster_id, voters: nodes, seal: { type: to } });
    expect(await cluster.read('kept')).toBe('before the loss');
  },
);

test('an agent under systemd creates a record for each root key, and the rekey after a rotation rotates again', {
  timeout: 1_200_000,
}, async ({ onTestFinished }) => {
  const cluster = await DoomedCluster.create(['alice', 'bob', 'carol']);
  const { lab, holders } = cluster;
  onTestFinished(() => lab.remove());
  const both = cluster.keysOf('alice', 'bob');
  const newestRecord = async () => (await cluster.snapshots())[0]?.recovery_record?.root_key;
  holders.writeProject(lab, "Engine.openbao('2.7.2')", 'Seal.transit()', '', 1, 'nspawn');
  await lab.deploy();
  await cluster.run('snapshot take');
  const records = [await newestRecord()];
  expect(await cluster.run('doctor')).toMatch(/if seal key lost .*holders restore a backup under another seal/);
  expect(await cluster.run('keys rekey', ...both, '--plan')).not.toContain('root key');

  await cluster.run('keys rotate', '--root', ...both);
  records.push(await newestRecord());
  expect(await cluster.run('keys rekey', ...both)).toContain('root key');
  expect(await newestRecord()).toBeUndefined();
  await cluster.run('keys verify', ...both);
  records.push(await newestRecord());
  expect(new Set(records.filter(Boolean)).size).toBe(3);
  expect(await cluster.run('keys rekey', ...both, '--plan')).not.toContain('root key');
});
