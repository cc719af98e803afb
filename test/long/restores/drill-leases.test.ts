import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import * as z from 'zod';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess } from '../../support/labs/lab-access.js';
import { openbaoMain } from '../../support/labs/openbao.js';
import { Outside } from '../../support/labs/outside.js';
import { until } from '../../support/until.js';

/** Long enough to take a snapshot before the lease ends, short enough to wait for its end. */
const LEASE_S = 20;

// The engine of the other tests has no plugin that calls other systems; OpenBao has one.
describe('a restore drill of a cluster with a lease in another system', () => {
  const outside = new Outside();
  let lab: Lab;
  let access: LabAccess;
  let issued: number;
  let snapshot: string;

  const drill = () => lab.quorate(['drill', 'restore', lab.environment, '--json']);

  beforeAll(async () => {
    lab = Lab.create({ label: 'leases', main: openbaoMain, variables: { QUORATE_LAB_NODES: '1' } });
    access = new LabAccess(lab);
    await lab.deploy();
    const planted = await drill();
    expect(planted.exitCode, planted.text).toBe(0);
    const admin = await access.admin(await access.balancer());
    await admin.mounts.enable('rabbitmq', { type: 'rabbitmq' });
    await admin.write('rabbitmq/config/connection', {
      connection_uri: await outside.listen(),
      username: 'tests',
      password: 'of-no-use-elsewhere',
      verify_connection: false,
    });
    await admin.write('rabbitmq/config/lease', { ttl: LEASE_S, max_ttl: 3600 });
    await admin.write('rabbitmq/roles/app', { vhosts: '{"/":{"write":".*","read":".*"}}' });
    await admin.read('rabbitmq/creds/app');
    issued = Date.now();
    const taken = await lab.quorate(['snapshot', 'take', lab.environment, '--json']);
    snapshot = z.object({ id: z.string() }).parse(JSON.parse(taken.stdout)).id;
    const [lease] = await admin.list('sys/leases/lookup/rabbitmq/creds/app');
    await admin.write('sys/leases/renew', { lease_id: `rabbitmq/creds/app/${lease}`, increment: 3600 });
    expect(Date.now() - issued, 'the lease was renewed before its end').toBeLessThan(LEASE_S * 1000);
  });
  afterAll(async () => {
    await access.close();
    await lab.remove();
    await outside.close();
  });

  test('does not revoke a lease that has ended in the snapshot but was renewed in the cluster', async () => {
    await until(
      'the lease has ended by the word of the snapshot',
      async () => {
        const left = issued + (LEASE_S + 1) * 1000 - Date.now();
        return left <= 0 || { not: `${left} ms are left` };
      },
      60_000,
    );
    expect(outside.asked.filter((one) => one.startsWith('PUT /api/users/'))).toHaveLength(1);
    const done = await drill();
    expect(done.exitCode, done.text).toBe(0);
    expect(JSON.parse(done.stdout)).toMatchObject({ snapshot, mounts: expect.arrayContaining(['rabbitmq/']) });
    expect(outside.revoked()).toEqual([]);
  });

  test('revokes that lease if the same snapshot is restored without the fence of a drill', async () => {
    const restored = await lab.quorate(['restore', lab.environment, '--snapshot', snapshot]);
    expect(restored.exitCode, restored.text).toBe(0);
    await until(
      'the credential is revoked',
      async () => outside.revoked().length === 1 || { not: outside.asked },
      60_000,
    );
  });
});
