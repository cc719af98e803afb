import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { selfSigned } from '../../../../src/custody/x509/authority.js';
import { openEnvironment } from '../../../../src/environment/index.js';
import { assertNoMachinesAt, assertNotRunning } from '../../../../src/operations/deploy/existing-cluster.js';
import { emptyProject } from '../../../support/cli/project.js';

const ENGINE = JSON.stringify({ initialized: true, sealed: false });

test.each([
  ['Quorate prod server authority', ENGINE, false, 'QRT-STORE-MISSING'],
  ['Quorate prod renewals', ENGINE, true, 'QRT-STORE-MISSING'],
  ['Quorate old server authority', ENGINE, true, 'QRT-ADDRESS-IN-USE'],
  ['Company CA', ENGINE, true, 'QRT-ADDRESS-IN-USE'],
  // The name still leads to the cluster that is to be replaced.
  ['Quorate old server authority', ENGINE, false, undefined],
  ['A proxy that accepts every address', 'Bad gateway', true, undefined],
])(
  'a first deploy of prod, where "%s" answers %s (virtual IP: %s), ends with %s',
  async (issuer, body, isVirtual, code) => {
    const { certificate: cert, key } = await selfSigned(issuer, '127.0.0.1', 60_000);
    const server = createServer({ cert, key }, (_, response) => response.end(body)).listen(0, '127.0.0.1');
    onTestFinished(() => void server.close());
    await once(server, 'listening');
    const endpoint = { host: '127.0.0.1', port: (server.address() as AddressInfo).port, isVirtual };
    const refusal = await assertNotRunning(openEnvironment(await emptyProject(), 'prod'), endpoint).catch(
      (error) => error,
    );
    expect(refusal?.code).toBe(code);
  },
);

test('an empty store is not deployed to a cloud that has machines with the tag of its environment', async () => {
  const environment = openEnvironment(await emptyProject(), 'prod');
  const clientAt = async () => ({ machines: async () => [{ id: 'a-9abcdef0' }] }) as never;
  await expect(assertNoMachinesAt({ ...environment, clientAt }, { type: 'ec2' })).rejects.toMatchObject({
    code: 'QRT-STORE-MISSING',
    message: expect.stringContaining('a-9abcdef0'),
  });
});
