import { execa } from 'execa';
import { expect, onTestFinished, test } from 'vitest';
import { adoptCommand } from '../../../src/cli/adopt.js';
import { freePort } from '../../support/aws/aws-server.js';
import { call } from '../../support/cli/called.js';
import { emptyProject } from '../../support/cli/project.js';
import { testEngine } from '../../support/engine/test-engine.js';

test('a server without TLS is inspected on loopback, and under another name only if that name is allowed', async () => {
  const [dir, port, VAULT_TOKEN] = [await emptyProject(), await freePort(), 'of-this-test'];
  const args = ['server', '-dev', '-dev-no-store-token', `-dev-listen-address=127.0.0.1:${port}`];
  const env = { BAO_DEV_ROOT_TOKEN_ID: VAULT_TOKEN };
  const server = execa(await testEngine('2.7.2', 'openbao'), args, { cwd: dir, env, reject: false });
  onTestFinished(async () => void (server.kill() && (await server)));
  const poll = (host: string, ...more: string[]) =>
    call(adoptCommand, dir, ['--plan', '--json', '--from', `http://${host}:${port}`, ...more], { VAULT_TOKEN });
  const seen = { exitCode: 0, stdout: expect.stringContaining('secret/ (kv)') };
  await expect.poll(() => poll('127.0.0.1'), { interval: 500 }).toMatchObject(seen);
  // Linux connects this address to the same server.
  const refused = { exitCode: 1, stderr: expect.stringContaining('--allow-http 0.0.0.0') };
  expect(await poll('0.0.0.0')).toMatchObject(refused);
  expect(await poll('0.0.0.0', '--allow-http', 'vault.example.com')).toMatchObject(refused);
  expect(await poll('0.0.0.0', '--allow-http', '0.0.0.0')).toMatchObject(seen);
});
