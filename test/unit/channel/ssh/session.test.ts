import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import ssh2 from 'ssh2';
import { expect, onTestFinished, test } from 'vitest';
import { newSshKeyPair, SshSession } from '../../../../src/channel/index.js';

test('a login fails when the server hangs up in the middle of it, as sshd does while logins are not allowed yet', async () => {
  const [host, operator] = await Promise.all([newSshKeyPair(''), newSshKeyPair('')]);
  const server = new ssh2.Server({ hostKeys: [host.privateKey] }, (client) => {
    client.on('error', () => undefined);
    client.on('authentication', () => (client as unknown as { _sock: { end(): void } })._sock.end());
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const { port } = server.address() as AddressInfo;
  const target = { host: '127.0.0.1', port, user: 'root', privateKey: operator.privateKey, hostKey: host.publicKey };
  await expect(SshSession.connect(target)).rejects.toThrow('closed the connection during the login');
}, 20_000);
