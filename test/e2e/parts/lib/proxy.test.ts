import { join } from 'node:path';
import { execa } from 'execa';
import { expect, test } from 'vitest';
import { nodeProgram } from '../../../../src/image/index.js';
import { cacheDirectory } from '../../../../src/lib/index.js';
import { bundled } from '../../../support/lib/bundled.js';
import { companyNetwork } from '../../../support/lib/company.js';

test.each([
  ['nodes and the service', async () => (await nodeProgram(join(cacheDirectory(), 'node'))).path],
  ['this workstation', async () => process.execPath],
])('with the Node.js of %s, a tunnel works however early the server answers the handshake', async (_, node) => {
  const { proxy, port, caFile, tunnels } = await companyNetwork();
  const clients = bundled(new URL('../../../support/lib/proxy-clients.ts', import.meta.url));
  const env = { HTTPS_PROXY: proxy, NODE_EXTRA_CA_CERTS: caFile };

  const { stdout, stderr } = await execa(await node(), [clients, `${port}`], { env, extendEnv: false });

  expect(stdout.split('\n')).toEqual(['site: here', 'web: here', 'engine: here']);
  expect(stderr).toBe('');
  expect(tunnels()).toEqual([`127.0.0.1:${port}`, `127.0.0.1:${port}`]);
});
