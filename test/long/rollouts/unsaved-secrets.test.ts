import { existsSync, linkSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { auditedSince } from '../../support/labs/audit.js';
import { stackWithHook } from '../../support/labs/hook.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess } from '../../support/labs/lab-access.js';
import { filesOf } from '../../support/labs/machines.js';
import { mountWithoutSalt } from '../../support/labs/unsaved-secrets.js';

const NEW = { QUORATE_LAB_ENGINE: 'openbao@2.7.2' };

/** A cluster with one KV mount in use. */
async function deployed() {
  const lab = Lab.create({ label: 'unsaved', variables: { QUORATE_LAB_ENGINE: 'openbao@2.6.2' }, main: stackWithHook });
  const access = new LabAccess(lab);
  onTestFinished(() => access.close().then(() => lab.remove()));
  await lab.deploy();
  await access.prepareMount(await access.balancer());
  return { lab, access, before: await lab.status(), passHook: () => writeFileSync(join(lab.dir, 'verdict'), '0') };
}

test('an upgrade takes one snapshot if that shows every mount to be safe', async () => {
  const { lab, access, before, passHook } = await deployed();
  // The leader's audit log is deleted with its machine.
  const log = join(lab.home, 'audit.log');
  linkSync(join(filesOf(access, before.leader ?? ''), 'logs/audit.log'), log);
  const marks = new Map([[log, statSync(log).size]]);
  passHook();
  await lab.deploy(NEW);
  const requests = auditedSince(marks).map(({ path }) => path);
  expect(requests.filter((path) => /snapshot$|step-down$/.test(path))).toEqual([
    'sys/storage/raft/snapshot',
    'sys/step-down',
  ]);
});

test('secrets that become unsafe after that snapshot stop the upgrade, until they are rescued', async () => {
  const { lab, access, before, passHook } = await deployed();
  const upgrade = lab.tryDeploy({ variables: NEW });
  await expect.poll(() => existsSync(join(lab.dir, 'hook-asks')), { timeout: 300_000 }).toBe(true);
  const team = await mountWithoutSalt(await access.admin(await access.balancer()), 'team');
  await team.put('db', { password: 'kept' });
  passHook();
  expect(await upgrade).toMatchObject({ exitCode: 1, text: expect.stringContaining('QRT-SECRETS-UNSAVED') });
  expect((await lab.status()).leader).toBe(before.leader);

  const rescued = await lab.quorate(['secret', 'rescue', lab.environment, 'team/']);
  expect(rescued.exitCode, rescued.text).toBe(0);
  await lab.deploy(NEW);
  expect((await lab.status()).nodes.map(({ version }) => version)).toEqual(['2.7.2', '2.7.2', '2.7.2']);
  const secret = await (await access.admin(await access.balancer())).kv2('team').get('db');
  expect(secret?.data).toEqual({ password: 'kept' });
});
