import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import ssh2 from 'ssh2';
import { expect, onTestFinished, test, vi } from 'vitest';
import { newSshKeyPair } from '../../../src/channel/index.js';
import { HostShell } from '../../../src/drivers/index.js';
import { Workstation } from '../../support/channel/workstation.js';

const LINK = 'https://login.tailscale.example/a/l1b2c3d4e5f6';
const CHECK_MODE = `# Tailscale SSH requires an additional check.\n# To authenticate, visit: ${LINK}\n`;

/** Logs in with OpenSSH to a server that, like Tailscale's, sends a banner and is silent until the login is approved. */
async function logIn(banner: string, approvalMs: number, isTTY: boolean): Promise<string> {
  const [key, station] = [await newSshKeyPair('host'), await Workstation.create()];
  const server = new ssh2.Server({ hostKeys: [key.privateKey], banner }, (client) => {
    onTestFinished(() => void client.end());
    client.on('error', () => undefined);
    client.on('authentication', (login) => {
      const approval = setTimeout(() => login.accept(), approvalMs);
      client.on('close', () => clearTimeout(approval));
    });
    client.on('session', (open) =>
      open().on('exec', (start) => {
        const command = start();
        command.exit(0);
        command.end();
      }),
    );
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  const wasTTY = process.stderr.isTTY;
  process.stderr.isTTY = isTTY;
  onTestFinished(() => {
    process.stderr.isTTY = wasTTY;
    write.mockRestore();
    server.close();
  });
  const { port } = server.address() as AddressInfo;
  const host = { address: '127.0.0.1', port, user: 'root', host_key: key.publicKey, identity_file: null };
  await HostShell.on(host, { project: station.home }, async () => undefined);
  return write.mock.calls.join('');
}

test('on a terminal the link is shown once, and ssh waits longer than for a silent server', async () => {
  const shown = await logIn(`\x1b[2J${CHECK_MODE}`, 12_000, true);
  expect(shown.split(LINK)).toHaveLength(2);
  expect(shown).toContain('root@127.0.0.1');
  expect(shown).not.toContain('\x1b');
});

test('without a terminal the error has the banner and the fix, and the server does not count as down', async () => {
  await expect(logIn(CHECK_MODE, 600_000, false)).rejects.toMatchObject({
    code: 'QRT-HOST-LOGIN',
    message: expect.stringContaining(LINK),
    fix: expect.stringMatching(/browser.*CI/),
  });
});

test('a legal notice is not shown', async () => {
  expect(await logIn('Authorized use only.\n', 3_000, true)).toBe('');
});

test('a server that falls silent after a legal notice is unreachable', async () => {
  await expect(logIn('Authorized use only.\n', 600_000, true)).rejects.toMatchObject({ code: 'QRT-HOST-UNREACHABLE' });
});
