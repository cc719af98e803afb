import { beforeAll, describe, expect, test } from 'vitest';
import type { StatusReport } from '../../src/schema/index.js';
import type { Outcome } from '../support/labs/lab.js';
import { MOUNT } from '../support/labs/lab-access.js';
import { NumberedWrites } from '../support/labs/numbered-writes.js';
import { sharedLab } from '../support/labs/shared-lab.js';
import { fewestLive, type Sighting, VoterWatch } from '../support/labs/voter-watch.js';
import { NEW, OLD, reviews } from './vault-upgrade/review.js';

const shared = sharedLab({ label: 'versions', variables: { ...OLD, QUORATE_LAB_SEAL: 'transit' } });
const { lab, access } = shared;

describe('the review of an upgrade of Vault', () => reviews(shared));

describe('the approved upgrade', () => {
  let before: StatusReport;
  let after: StatusReport;
  let applied: Outcome;
  let writes: NumberedWrites;
  let sightings: readonly Sighting[];
  const apply = () => lab.quorate(['deploy', lab.environment, '--approved', 'approved.json'], { variables: NEW });

  beforeAll(async () => {
    before = await lab.status();
    await shared.put('before the upgrade', 'is kept');
    writes = new NumberedWrites(access, shared.balancer());
    const watch = new VoterWatch(access);
    applied = await apply();
    await writes.stop();
    sightings = await watch.stop();
    after = await lab.status();
  });

  test('starts from the older version', () => {
    expect(before).toMatchObject({ healthy: true, voters: 3, engine: { name: 'vault', version: '1.19.0' } });
    expect(before.nodes.map(({ version }) => version)).toEqual(['1.19.0', '1.19.0', '1.19.0']);
  });

  test('is applied once', async () => {
    expect(applied.exitCode, applied.text).toBe(0);
    expect(await apply()).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('nothing to do') });
  });

  test('ends with the new version, in the same cluster, on other machines', () => {
    expect(after).toMatchObject({ healthy: true, voters: 3, cluster_id: before.cluster_id, failure_tolerance: 1 });
    expect(after.nodes.map(({ version }) => version)).toEqual(['1.21.4', '1.21.4', '1.21.4']);
    const old = new Set(before.nodes.map(({ id }) => id));
    expect(after.nodes.filter(({ id }) => old.has(id))).toEqual([]);
  });

  test('removes the renewal roles of the old nodes only after they have left', async () => {
    const roles = await (await access.admin(await access.balancer())).list('quorate-pki/roles');
    expect(roles.toSorted()).toEqual(after.nodes.map(({ id }) => id).toSorted());
    const beforeCleanup = applied.text.slice(0, Math.max(0, applied.text.indexOf('renewals are there for')));
    for (const { id } of before.nodes) expect(beforeCleanup).toContain(`remove ${id}`);
  });

  test('loses no acknowledged write, and never leaves fewer than three live voters', async ({ annotate }) => {
    await annotate(`longest write gap ${Math.round(writes.longestGap)} ms`);
    expect(writes.acknowledged.length).toBeGreaterThan(50);
    expect(await writes.lost()).toEqual([]);
    expect(fewestLive(sightings)).toBeGreaterThanOrEqual(3);
  });

  test('is not undone by a downgrade: the plan is refused and names the alternative', async () => {
    const reviewed = await lab.quorate(['review', '--stack', lab.environment], { variables: OLD });
    expect(reviewed.exitCode, reviewed.text).toBe(4);
    expect(reviewed.stderr).toContain('QRT-DOWNGRADE');
    expect(reviewed.stdout).toMatch(/QRV-PLAN-REFUSED QRT-DOWNGRADE.*--restore.*^BLOCKED {2}QRT-DOWNGRADE/ms);
    const { exitCode, text } = await lab.tryDeploy({ variables: OLD });
    expect(exitCode).toBe(1);
    expect(text).toContain('QRT-DOWNGRADE');
    expect(text).toContain('--restore');
    expect(await lab.status()).toMatchObject({ healthy: true, leader: after.leader });
  });

  describe('after the new version has led, the way back', () => {
    const ID = /\d{8}T\d{6}Z-\d+/;
    let shown: Outcome;
    let unasked: Outcome;
    let accepted: Outcome;
    let foreseen: Outcome;
    let deployed: Outcome;

    beforeAll(async () => {
      await (await access.admin(await access.balancer())).kv2(MOUNT).put('since the upgrade', { value: 'is lost' });
      shown = await lab.quorate(['rollback', lab.environment, '--restore', '--plan']);
      unasked = await lab.quorate(['rollback', lab.environment, '--restore']);
      expect(await lab.status()).toMatchObject({ healthy: true, leader: after.leader });
      accepted = await lab.quorate(['rollback', lab.environment, '--restore', '--yes']);
      foreseen = await lab.quorate(['diff', lab.environment, '--verbose'], { variables: OLD });
      deployed = await lab.deploy(OLD);
    }, 400_000);

    test('shows what would be lost before it asks: the period, its log entries and its leases', () => {
      expect(shown.exitCode, shown.text).toBe(0);
      expect(shown.text).toMatch(/snapshot \S+ of vault 1\.19\.0/);
      expect(shown.text).toMatch(/lost: everything written in the \d+ (s|min) since, \d+ log entries/);
      expect(shown.text).toMatch(/leases issued since: \d+/);
      expect(unasked.exitCode).toBe(1);
      expect(unasked.text).toContain('QRT-CONFIRM');
    });

    test('is a deploy of the old version, whose plan names the restore', () => {
      expect(accepted.exitCode, accepted.text).toBe(0);
      expect(accepted.text).toContain('deploy vault 1.19.0 now');
      expect(foreseen).toMatchObject({ exitCode: 3, text: expect.stringContaining('QRV-ENGINE-DOWNGRADE') });
      expect(foreseen.text).toMatch(new RegExp(`restore snapshot ${ID.source}`));
      expect(deployed.text).toMatch(new RegExp(`restore snapshot ${ID.source}`));
    });

    test('ends with the old version on other machines, with the data from before the upgrade', async () => {
      const back = await lab.status();
      expect(back).toMatchObject({ healthy: true, voters: 3, failure_tolerance: 1, cluster_id: before.cluster_id });
      expect(back.nodes.map(({ version }) => version)).toEqual(['1.19.0', '1.19.0', '1.19.0']);
      for (const { address } of back.nodes) {
        const admin = await access.admin(address);
        expect(await admin.system.versionHistory()).toEqual(['1.19.0']);
        const kv = admin.kv2(MOUNT);
        expect((await kv.get('before the upgrade'))?.data).toEqual({ value: 'is kept' });
        expect(await kv.get('since the upgrade').catch(() => null)).toBeNull();
        await kv.put(`through ${address}`, { value: 'afterwards' });
      }
    });

    test('is then completed: another deploy finds nothing to do', async () => {
      expect((await lab.deploy(OLD)).text).toContain('nothing to do');
    });
  });
});
