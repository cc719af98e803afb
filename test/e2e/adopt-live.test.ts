import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { ForeignCluster, MovingClient } from '../support/labs/foreign-cluster.js';
import { Lab } from '../support/labs/lab.js';
import { LabAccess } from '../support/labs/lab-access.js';

test('a running cluster that Quorate did not make is joined and taken over, and loses no write', async () => {
  const lab = Lab.create({
    label: 'live',
    variables: { QUORATE_LAB_ENGINE: 'openbao@2.7.2', QUORATE_LAB_SEAL: 'shamir', QUORATE_LAB_STANDBY_OF: 'outside' },
  });
  const access = new LabAccess(lab);
  onTestFinished(() => access.close().then(() => lab.remove()));
  const [old] = await Promise.all([ForeignCluster.start({ name: 'openbao', version: '2.7.2' }), lab.deploy()]);
  onTestFinished(() => old.stop());
  await old.auditAnywhere();
  writeFileSync(path.join(lab.dir, 'ca.pem'), old.authority.pem);
  const { cluster_id } = await old.root.sealStatus();
  const adopt = async (...args: string[]) => {
    const given = { input: old.shares.join('\n'), variables: { VAULT_TOKEN: old.token } };
    const { exitCode, text } = await lab.quorate(['adopt', lab.environment, ...args], given);
    expect(exitCode, text).toBe(0);
  };

  await adopt('--join', old.servers[0].address, '--ca-file', 'ca.pem');
  expect(await old.root.raft.configuration()).toHaveLength(6);

  const balancer = (await access.plain(await access.balancer())).withToken(old.token);
  const client = new MovingClient(balancer);
  await adopt('--take-over');
  expect(await lab.status()).toMatchObject({ healthy: true, voters: 3, cluster_id });
  expect(await client.lost(balancer)).toEqual([]);
  expect(client.acknowledged.length).toBeGreaterThan(10);
});
