import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { breakOff } from '../../support/crash/break-off.js';
import { Evidence } from '../../support/crash/evidence.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess } from '../../support/labs/lab-access.js';
import { expectMountsKept, fillMounts } from '../../support/labs/mounts-of-users.js';
import { expectNothingLost, figuresOf, type Rollout, rollOut } from '../../support/labs/rollout.js';
import { fewestLive } from '../../support/labs/voter-watch.js';
import { soakOnly } from '../../support/soak.js';

const VAULT = 'vault@1.21.4';
const OPENBAO = 'openbao@2.7.2';

describe.each([VAULT, ...soakOnly('vault@2.0.1')])('a move from %s to OpenBao by a deploy', (vault) => {
  let lab: Lab;
  let access: LabAccess;
  let rollout: Rollout;
  let cipher: string;

  beforeAll(async () => {
    lab = Lab.create({ label: 'engines' });
    access = new LabAccess(lab);
    await lab.deploy({ QUORATE_LAB_ENGINE: vault });
    cipher = await fillMounts(await access.admin(await access.balancer()));
    rollout = await rollOut(lab, access, { QUORATE_LAB_ENGINE: OPENBAO });
  });
  afterAll(async () => {
    await access.close();
    await lab.remove();
  });

  test('is one rollout of the same cluster: one leadership move, three live voters at every moment', ({ annotate }) => {
    const { before, after, report, sightings } = rollout;
    annotate(figuresOf(rollout));
    expect(after).toMatchObject({ healthy: true, voters: 3, cluster_id: before.cluster_id });
    expect(new Set(after.nodes.map(({ version }) => version))).toEqual(new Set(['2.7.2']));
    expect(report).toMatchObject({ failure: null, replaced: 3, canary: { lost: 0, problem: null } });
    expect(report.leaders).toHaveLength(2);
    expect(fewestLive(sightings)).toBeGreaterThanOrEqual(3);
  });

  test('loses no acknowledged write', () => {
    expectNothingLost(rollout);
  });

  test('keeps the data of every mount, and the logins', async () => {
    // Asks the leader: OpenBao's standbys answer from their own state, which may lack the latest writes.
    const { nodes, leader } = await lab.status();
    await expectMountsKept(await access.admin(nodes.find(({ id }) => id === leader)?.address ?? ''), cipher);
  });

  test('leaves one audit device, and nothing for the next deploy to do', async () => {
    const admin = await access.admin(await access.balancer());
    expect(Object.keys(await admin.audit.list())).toEqual(['quorate-file/']);
    expect((await lab.deploy({ QUORATE_LAB_ENGINE: OPENBAO })).text).toContain('nothing to do');
  });

  test('can be undone only by a restore of the snapshot that a refused rollback names', async () => {
    const refused = await lab.quorate(['rollback', lab.environment, '--restore', '--yes']);
    expect(refused).toMatchObject({ exitCode: 1, text: expect.stringContaining('QRT-NO-WAY-BACK') });
    const snapshot = /--snapshot (\S+?)\.?\s/.exec(`${refused.text}\n`)?.[1] ?? '';
    for (const { id } of rollout.after.nodes) await access.environment.driver.destroy(id);
    const deployed = await lab.cdktf(['deploy', lab.environment, '--auto-approve'], {
      variables: { QUORATE_LAB_ENGINE: vault },
    });
    expect(deployed.text).toContain('QRT-KEYS-WITHOUT-CLUSTER');
    const restored = await lab.quorate(['restore', lab.environment, '--snapshot', snapshot]);
    expect(restored.exitCode, restored.text).toBe(0);
    await lab.deploy({ QUORATE_LAB_ENGINE: vault });
    access.cluster.logins.forget();
    expect(await lab.status()).toMatchObject({
      healthy: true,
      voters: 3,
      engine: { name: 'vault', version: vault.split('@')[1] },
    });
    expect(await (await access.admin(await access.balancer())).read('old/one')).toEqual({ value: 'first' });
  });
});

describe('a move to OpenBao of a cluster that shares unseal', () => {
  const lab = Lab.create({ label: 'shares', variables: { QUORATE_LAB_SEAL: 'shamir' } });
  const access = new LabAccess(lab);
  afterAll(async () => {
    await access.close();
    await lab.remove();
  });

  test('runs unattended in a lab, and loses no acknowledged write', async () => {
    await lab.deploy({ QUORATE_LAB_ENGINE: VAULT });
    const rollout = await rollOut(lab, access, { QUORATE_LAB_ENGINE: OPENBAO });
    expectNothingLost(rollout);
    expect(rollout.report).toMatchObject({ failure: null, replaced: 3, canary: { lost: 0, problem: null } });
    expect(rollout.after).toMatchObject({
      healthy: true,
      voters: 3,
      cluster_id: rollout.before.cluster_id,
      engine: { name: 'openbao' },
      seal: { type: 'shamir' },
    });
    expect((await lab.deploy({ QUORATE_LAB_ENGINE: OPENBAO })).text).toContain('nothing to do');
  });
});

describe('a move to OpenBao that is rolled back before OpenBao leads', () => {
  const lab = Lab.create({ label: 'back' });
  const access = new LabAccess(lab);
  afterAll(async () => {
    await access.close();
    await lab.remove();
  });

  test('keeps the Vault cluster with its data and its audit device', async () => {
    await lab.deploy({ QUORATE_LAB_ENGINE: VAULT });
    await (await access.admin(await access.balancer())).mounts.enable('old', { type: 'kv' });
    await (await access.admin(await access.balancer())).write('old/one', { value: 'first' });
    const before = await lab.status();
    const bootstrapping = new Evidence(lab).journal().length;
    const reached = (seen: Evidence) =>
      seen
        .journal()
        .slice(bootstrapping)
        .some((line) => line.startsWith('started prove'));
    await breakOff(lab, { name: 'a new node is proven', reached }, 'SIGKILL', {
      variables: { QUORATE_LAB_ENGINE: OPENBAO },
    });
    const back = await lab.quorate(['rollback', lab.environment, '--yes']);
    expect(back.exitCode, back.text).toBe(0);
    await lab.deploy({ QUORATE_LAB_ENGINE: VAULT });
    const after = await lab.status();
    expect(after).toMatchObject({ healthy: true, voters: 3, cluster_id: before.cluster_id, engine: { name: 'vault' } });
    const admin = await access.admin(await access.balancer());
    expect(await admin.read('old/one')).toEqual({ value: 'first' });
    expect(Object.keys(await admin.audit.list())).toEqual(['quorate-file/']);
  });
});

describe('a mount that the new engine lacks', () => {
  const lab = Lab.create({ label: 'lacking', variables: { QUORATE_LAB_NODES: '1' } });
  const access = new LabAccess(lab);
  afterAll(async () => {
    await access.close();
    await lab.remove();
  });

  test('is named in the plan, and no machine is created', async () => {
    await lab.deploy({ QUORATE_LAB_ENGINE: 'openbao@2.6.2' });
    const admin = await access.admin(await access.balancer());
    await admin.auth.enable('people', { type: 'ldap' });
    const before = await lab.status();
    const { exitCode, text } = await lab.cdktf(['deploy', lab.environment, '--auto-approve'], {
      variables: { QUORATE_LAB_ENGINE: OPENBAO },
    });
    expect(exitCode).not.toBe(0);
    expect(text).toMatch(/QRT-PLUGIN-MISSING: openbao 2\.7\.2 lacks .*ldap \(auth\/people\/\)/);
    expect((await lab.status()).nodes.map(({ id }) => id)).toEqual(before.nodes.map(({ id }) => id));
  });
});
