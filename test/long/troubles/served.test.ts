import { statSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { bundle } from '../../../src/custody/index.js';
import { httpText } from '../../../src/lib/index.js';
import { stock, stockBinary, stockEnvironment } from '../../support/labs/stock-client.js';
import { HAS_VOLUMES } from '../../support/troubles/host.js';
import { Scene } from '../../support/troubles/scene.js';
import { foreignRotation, fullAuditVolume } from '../../support/troubles/unserved.js';

describe('healthy means that clients are served', { timeout: 600_000 }, () => {
  let scene: Scene;

  beforeAll(async () => {
    scene = new Scene(1, { QUORATE_LAB_SPREAD: '' });
    await scene.open();
  });
  afterAll(() => scene.close());

  test('the stock client saves a snapshot at the endpoint, every time', async () => {
    const [binary, variables] = [await stockBinary(scene.access), await stockEnvironment(scene.access)];
    for (const name of ['1.snap', '2.snap', '3.snap']) {
      const file = path.join(scene.lab.home, name);
      await stock(binary, variables, 'operator', 'raft', 'snapshot', 'save', file);
      expect(statSync(file).size).toBeGreaterThan(10_000);
    }
  });

  test("a role that is bound to an address sees the client's address at the endpoint", async () => {
    const { access } = scene;
    const balancer = await access.balancer();
    const admin = await access.admin(balancer);
    await admin.auth.enable('approle', { type: 'approle' });
    await admin.write('auth/approle/role/app', { bind_secret_id: false, secret_id_bound_cidrs: ['127.0.0.77/32'] });
    const body = JSON.stringify(await admin.read('auth/approle/role/app/role-id'));
    const ca = bundle((await access.environment.signer.authorities()).server);
    const url = `https://${balancer}:8200/v1/auth/approle/login`;
    const loginFrom = async (localAddress: string) =>
      (await httpText({ url, method: 'POST', body, ca, localAddress, agent: false })).status;
    expect([await loginFrom('127.0.0.77'), await loginFrom('127.0.0.78')]).toEqual([200, 400]);
  });

  test('an audit log that somebody else rotates or deletes is opened again', () => foreignRotation(scene));

  test.runIf(HAS_VOLUMES)('a leader that cannot write its audit log hands over, and is named', () =>
    fullAuditVolume(scene),
  );

  test('the cluster is healthy afterwards, and no client has read an old value', () => scene.expectWhole());
});
