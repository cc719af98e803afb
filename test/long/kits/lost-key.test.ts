import { statSync } from 'node:fs';
import { expect, type TestContext, test } from 'vitest';
import type { EngineRelease } from '../../../src/schema/index.js';
import { type SealName, sealedBy } from '../../support/labs/key-services.js';
import { exitsWith } from '../../support/labs/kit-holders.js';
import { DoomedCluster } from '../../support/labs/lost-key.js';
import { whileWatchingMemory } from '../../support/labs/memory.js';

const OPENBAO = { name: 'openbao', version: '2.7.2' } as const;
const VAULT = { name: 'vault', version: '1.21.4' } as const;

interface Loss {
  readonly release: EngineRelease;
  readonly from: SealName;
  readonly to: SealName;
  readonly nodes?: number;
  readonly megabytes?: number;
}

/** Loses key, store and machines, and restores from two kits. Returns the figures of the restore. */
async function loseAndRestore({ release, from, to, nodes = 3, megabytes = 0 }: Loss, { onTestFinished }: TestContext) {
  const cluster = await DoomedCluster.create(['alice', 'bob', 'carol']);
  const { lab, holders } = cluster;
  const declare = async (name: SealName) => {
    const sealed = await sealedBy(name, release, holders.dir);
    onTestFinished(async () => void (await sealed.lose()));
    holders.writeProject(lab, sealed.engine, sealed.seal, sealed.further, nodes);
    return sealed;
  };
  const { credentials: input, lose } = await declare(from);
  onTestFinished(() => lab.remove());
  if (input) await exitsWith(0, lab, ['keys', 'credentials', lab.environment, '--id', '1'], { input });
  await lab.deploy();
  await cluster.write('kept', 'before the loss');
  await cluster.fill(Math.ceil((megabytes * 1e6) / (64 * 1024)));
  await cluster.run('keys export', '--to', cluster.kits);
  await cluster.run('snapshot take');
  const [file, { cluster_id }] = [await cluster.pull('latest'), await lab.status()];
  await cluster.lose();
  await lose();

  await declare(to);
  const began = performance.now();
  const [, peakMb] = await whileWatchingMemory(lab, () => cluster.restore(0, file, ['alice', 'carol']));
  const seconds = Math.round((performance.now() - began) / 1_000);
  expect(await lab.status()).toMatchObject({ healthy: true, cluster_id, voters: nodes, seal: { type: to } });
  expect(await cluster.read('kept')).toBe('before the loss');
  return { seconds, peakMb, snapshotMb: Math.round(statSync(file).size / 1e6) };
}

test.for<Loss>([
  { release: OPENBAO, from: 'awskms', to: 'peers' },
  { release: OPENBAO, from: 'azurekeyvault', to: 'static' },
  // Later releases need a plugin for it.
  { release: { name: 'openbao', version: '2.6.2' }, from: 'gcpckms', to: 'peers' },
  { release: OPENBAO, from: 'pkcs11', to: 'peers' },
  { release: OPENBAO, from: 'transit', to: 'static' },
  { release: OPENBAO, from: 'static', to: 'transit' },
  { release: OPENBAO, from: 'peers', to: 'awskms' },
  { release: VAULT, from: 'awskms', to: 'awskms' },
  { release: VAULT, from: 'azurekeyvault', to: 'peers' },
  { release: VAULT, from: 'gcpckms', to: 'transit' },
  { release: { name: 'vault', version: '2.0.1' }, from: 'transit', to: 'transit' },
  { release: VAULT, from: 'peers', to: 'shamir' },
])(
  'two kits restore $release.name from the seal $from under a new seal $to',
  { timeout: 900_000 },
  async (loss, context) => {
    await context.annotate(JSON.stringify(await loseAndRestore(loss, context)));
  },
);

test('a restore of 300 MB needs little more memory than one of 3 MB', { timeout: 1_800_000 }, async (context) => {
  const loss = { release: OPENBAO, from: 'transit', to: 'peers', nodes: 1 } as const;
  const small = await loseAndRestore({ ...loss, megabytes: 3 }, context);
  const large = await loseAndRestore({ ...loss, megabytes: 400 }, context);
  await context.annotate(JSON.stringify({ small, large }));
  expect(large.snapshotMb).toBeGreaterThanOrEqual(300);
  expect(small.peakMb).toBeGreaterThan(0);
  expect(large.peakMb).toBeLessThan(small.peakMb + 100);
});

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

test('a stack can refuse records, and status reports its earlier backups until a record opens them', {
  timeout: 600_000,
}, async ({ onTestFinished }) => {
  const cluster = await DoomedCluster.create(['alice', 'bob', 'carol']);
  const { lab, holders } = cluster;
  onTestFinished(() => lab.remove());
  const deploy = (recoveryRecords: boolean) => {
    const custody = `Custody.pgp({ recipients: shareHolders('holders'), threshold: 2, recoveryRecords: ${recoveryRecords} })`;
    const further = `...{ custody: ${custody} }, snapshots: Snapshots.every('24h')`;
    holders.writeProject(lab, "Engine.openbao('2.7.2')", 'Seal.transit()', further);
    return lab.deploy();
  };
  const status = () => expect.poll(() => cluster.run('status'), { timeout: 60_000, interval: 2_000 });
  await deploy(false);
  await cluster.run('snapshot take');
  expect((await lab.quorate(['doctor', lab.environment])).text).toContain('all data and backups are lost');
  await deploy(true);
  await status().toMatch(/QRT-SNAPSHOT-UNRECORDED.*only the seal's key opens \d retained/);
  await cluster.run('snapshot take');
  await status().not.toContain('QRT-SNAPSHOT-UNRECORDED');
});

test('with its store, a destroyed cluster is adopted under another seal from a file and two kits', {
  timeout: 600_000,
}, async ({ onTestFinished }) => {
  const cluster = await DoomedCluster.create(['alice', 'bob', 'carol']);
  const { lab, holders } = cluster;
  onTestFinished(() => lab.remove());
  const engine = "Engine.openbao('2.7.2')";
  holders.writeProject(lab, engine, 'Seal.transit()');
  await lab.deploy();
  await cluster.write('kept', 'before the loss');
  await cluster.run('keys export', '--to', cluster.kits);
  await cluster.run('snapshot take');
  const [file, { cluster_id }] = [await cluster.pull('latest'), await lab.status()];
  await cluster.run('destroy', '--auto-approve');

  holders.writeProject(lab, engine, 'Seal.peers()', "standbyOf: 'outside'");
  await lab.deploy();
  await cluster.run('adopt', '--snapshot', file, ...holders.options(cluster.kits, 'bob', 'carol'));
  expect(await lab.status()).toMatchObject({ healthy: true, cluster_id, seal: { type: 'peers' } });
  expect(await cluster.read('kept')).toBe('before the loss');
});
