import { renameSync, rmSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { OpStateStore, observe, readSpec } from '../../../src/cluster/index.js';
import { bundle } from '../../../src/custody/index.js';
import { EngineClient } from '../../../src/engine/index.js';
import { readPlanningAccess } from '../../../src/environment/planning-access.js';
import { viewToPlan } from '../../../src/operations/deploy/plan-observation.js';
import { isConverged } from '../../../src/provider/convergence.js';
import { CERTIFICATE_MOUNT } from '../../../src/schema/index.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess, leaderAndFollower } from '../../support/labs/lab-access.js';

const DENIED = { status: 403 };

describe('a plan of a cluster that is deployed', () => {
  let lab: Lab;
  let access: LabAccess;
  /** Hides everything in the store that has keys while `work` runs. */
  const withoutKeys = async <T>(work: () => Promise<T>): Promise<T> => {
    const paths = ['working', 'custody'].map((dir) => path.join(lab.store, dir));
    for (const path of paths) renameSync(path, `${path}-away`);
    return await work().finally(() => {
      for (const path of paths) renameSync(`${path}-away`, path);
    });
  };
  const diff = async () => (await lab.cdktf(['diff', lab.environment])).text;
  /** The credentials that deploys leave for plans: all secrets in the part of the store that plans may read. */
  const reviewer = async () => {
    const left = await readPlanningAccess(access.environment.store);
    if (!left) throw new Error('the deploy left nothing to those who plan');
    return left;
  };

  beforeAll(async () => {
    lab = Lab.create({ label: 'plans', variables: { QUORATE_LAB_SEAL: 'shamir' } });
    access = new LabAccess(lab);
    await lab.deploy();
  });
  afterAll(async () => {
    await access.close();
    await lab.remove();
  });

  test('needs none of the deployer’s keys to find nothing to do', async () => {
    expect(await withoutKeys(diff)).toContain('No changes');
  });

  test('shows manual changes without those keys, and the deploy corrects them', async () => {
    const { nodes, leader } = await lab.status();
    const admin = await access.admin(nodes.find(({ id }) => id === leader)?.address ?? '');
    await admin.policies.put('quorate-operator', 'path "*" { capabilities = ["read"] }');
    await admin.audit.disable('quorate-file');
    const shown = await withoutKeys(diff);
    expect(shown).toContain('policy quorate-operator has another text');
    expect(shown).toContain('audit device quorate-file is missing');
    expect((await lab.deploy()).text).toContain('apply a setting: policy quorate-operator has another text');
    expect(await withoutKeys(diff)).toContain('No changes');
  });

  test('finds nothing to do without access to agents, as with remote machines', async () => {
    const { environment } = access;
    const [spec, left] = [await readSpec(environment.store), await reviewer()];
    if (!spec) throw new Error('nothing was deployed');
    const view = await viewToPlan(environment, spec, left, { elsewhere: true });
    const opState = await new OpStateStore(environment.store).read();
    const observation = await observe(view, spec, opState);
    expect(observation.observed.nodes.map(({ report }) => report?.sealed)).toEqual([false, false, false]);
    expect(isConverged(spec, observation)).toBe(true);
    await view.logins.close();
  });

  test('warns and uses the deployer’s login if an earlier release left none, and the deploy adds it', async () => {
    rmSync(path.join(lab.store, 'review'), { recursive: true });
    const { nodes, leader } = await lab.status();
    const admin = await access.admin(nodes.find(({ id }) => id === leader)?.address ?? '');
    // The policy that observers had in that release.
    const old = 'path "sys/storage/raft/configuration" {\n  capabilities = ["read"]\n}\n';
    await admin.policies.put('quorate-observer', old);
    const shown = await diff();
    expect(shown).toMatch(/Warning: this plan of .*deployer/);
    expect(shown).toContain('the login for plans is missing');
    expect(shown).toContain('policy quorate-observer has another text');
    await lab.deploy();
    expect(await withoutKeys(diff)).toContain('No changes');
  });

  test('uses a login that can read and cannot change anything', async () => {
    const { observer, ...rest } = await reviewer();
    expect(JSON.stringify(rest)).not.toMatch(/PRIVATE KEY|hv[sb]\./);
    const report = await lab.status();
    const [leader, follower] = leaderAndFollower(report);
    const address = report.nodes.find(({ id }) => id === leader)?.address;
    const plain = new EngineClient({
      address: `https://${address}:8200`,
      tls: { ca: bundle(rest.authorities.server), cert: observer.certificate, key: observer.key },
    });
    const login = plain.cert(CERTIFICATE_MOUNT);
    for (const role of ['operator', 'configure', 'restore', 'gate', 'agent', 'admin'])
      await expect(login.login(role), role).rejects.toMatchObject({ status: 400 });
    const engine = plain.withToken((await login.login('observer')).client_token);
    expect(await engine.raft.configuration()).toHaveLength(3);
    expect(await engine.policies.get('quorate-configure')).toContain('path');
    expect(Object.keys(await engine.audit.list())).toContain('quorate-file/');
    const attempts: Record<string, () => Promise<unknown>> = {
      'remove a peer': () => engine.raft.removePeer(follower),
      'step down': () => engine.stepDown(),
      'change autopilot': () => engine.autopilot.configure({ max_trailing_logs: 50 }),
      'take a snapshot': () => engine.raft.snapshot(),
      'restore one': () => engine.write('sys/storage/raft/snapshot-force', {}),
      'change a policy': () => engine.policies.put('quorate-observer', 'path "*" { capabilities = ["sudo"] }'),
      'change a login': () =>
        engine.write(`auth/${CERTIFICATE_MOUNT}/certs/observer`, { token_policies: 'quorate-admin' }),
      'remove a login': () => engine.cert(CERTIFICATE_MOUNT).removeRole('configure'),
      'add an auth method': () => engine.auth.enable('userpass', { type: 'userpass' }),
      'stop the audit log': () => engine.audit.disable('quorate-file'),
      'add an audit device': () =>
        engine.write('sys/audit/other', { type: 'file', options: { file_path: '/dev/null' } }),
      'make a token': () => engine.write('auth/token/create', {}),
      'mount an engine': () => engine.mounts.enable('other', { type: 'kv' }),
      'rotate the key': () => engine.write('sys/rotate', {}),
      'seal it': () => engine.write('sys/seal', {}),
      'have a node certified': () => engine.write('quorate-pki/sign/any', { csr: '' }),
    };
    for (const [what, attempt] of Object.entries(attempts)) await expect(attempt(), what).rejects.toMatchObject(DENIED);
    await plain.close();
    expect(await lab.status()).toMatchObject({ healthy: true, voters: 3, leader });
  });
});
