import type { IncomingMessage } from 'node:http';
import { createServer, request } from 'node:https';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { connectCommand } from '../../../src/cli/connect.js';
import { selfSigned } from '../../../src/custody/index.js';
import { call } from '../../support/cli/called.js';
import { deployedProject } from '../../support/cli/project.js';
import { until } from '../../support/until.js';

const BALANCER = '127.64.205.100';

async function balancer(): Promise<string> {
  // Every node's certificate is valid for this address.
  const { certificate, key } = await selfSigned('node', '127.0.0.1', 3_600_000);
  const server = createServer({ cert: certificate, key }, (_, response) => response.end('the cluster'));
  await new Promise<void>((listening) => server.listen(8200, BALANCER, listening));
  onTestFinished(() => {
    server.closeAllConnections();
    server.close();
  });
  return certificate;
}

test('forwards clients on this computer to the cluster until it is stopped', async () => {
  const { dir } = await deployedProject();
  const ca = await balancer();
  const said: string[] = [];
  const called = call((io) => connectCommand({ ...io, print: (line) => void said.push(line) }), dir, [
    'test',
    '--port',
    '0',
  ]);
  await until('it is open', async () => said.length > 0 || { not: said });
  const [, address = ''] = /VAULT_ADDR='([^']+)'/.exec(said.join('\n')) ?? [];
  expect(address).toMatch(/^https:\/\/127\.0\.0\.1:\d+$/);
  const answer = await new Promise<IncomingMessage>((answered, failed) =>
    request(address, { ca, agent: false }, answered).on('error', failed).end(),
  );
  expect(await text(answer)).toBe('the cluster');
  process.emit('SIGINT', 'SIGINT');
  expect((await called).exitCode).toBe(0);
  await expect(fetch(address)).rejects.toThrow();
});

test('fails at once if the cluster cannot be reached, and opens no port', async () => {
  const { dir } = await deployedProject();
  const { exitCode, stdout, stderr } = await call(connectCommand, dir, ['test', '--port', '0']);
  expect({ exitCode, stdout }).toEqual({ exitCode: 1, stdout: '' });
  expect(stderr).toContain('QRT-UNREACHABLE');
});
