import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmod, copyFile, readFile } from 'node:fs/promises';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { newSshKeyPair } from '../../../../src/channel/index.js';
import type { Host, QuorateError } from '../../../../src/schema/index.js';
import { Sshd } from '../../../support/channel/sshd.js';
import { HAS_ROOT_SSHD, knownHost, run, Workstation } from '../../../support/channel/workstation.js';

const ALIAS: Host = { address: 'Vault_1', user: null, port: null, host_key: null, identity_file: null };

async function started(...settings: string[]) {
  const [sshd, station] = await Promise.all([Sshd.start('', settings), Workstation.create()]);
  return { sshd, station, host: await station.hostFor(sshd) };
}

/** Makes the alias lead through a jump host, which is in `known_hosts`, to this port. */
async function throughJump(station: Workstation, jump: Sshd, port: number | null): Promise<void> {
  await station.write('.ssh/known_hosts', knownHost(jump));
  const server = [`Host ${ALIAS.address}`, 'HostName 127.0.0.1', `Port ${port}`, 'ProxyJump jump'];
  await station.write('.ssh/config', ...server, 'Host jump', 'HostName 127.0.0.1', `Port ${jump.target.port}`);
}

/** A port that accepts connections and says nothing, or hangs up. */
async function silentPort(hangsUp = false): Promise<number> {
  const server = createServer((socket) => (hangsUp ? socket.destroy() : socket.on('error', () => undefined).resume()));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

async function expectFailure(login: Promise<string>, code: string, text: string | RegExp): Promise<void> {
  const error: QuorateError = await login.then(expect.unreachable, (thrown) => thrown);
  expect(error.message).toMatch(text);
  expect(error.code).toBe(code);
  expect(error.message).not.toContain('debug1');
  expect(error.fix.includes('Switch it on')).toBe(code === 'QRT-HOST-UNREACHABLE');
}

describe.runIf(HAS_ROOT_SSHD)("the operator's configuration", () => {
  test('an alias gives the address and port, but no forwarding, terminal or command', async () => {
    const { sshd, station, host } = await started();
    const unwanted = [
      'RemoteCommand false',
      'RequestTTY force',
      'SessionType none',
      'ExitOnForwardFailure yes',
      `LocalForward 127.0.0.1:${host.port} 127.0.0.1:${host.port}`,
    ];
    await station.write('.ssh/config', 'Host Vault_1', 'HostName 127.0.0.1', `Port ${host.port}`, ...unwanted);
    await station.write('.ssh/known_hosts', knownHost(sshd));
    await station.write('.ssh/id_ed25519', sshd.target.privateKey);
    expect(await station.echo(ALIAS)).toBe('ok\n');

    await station.write('.ssh/config', 'Host Vault_1', 'HostName 127.0.0.1', `Port ${await silentPort(true)}`);
    await expectFailure(station.echo(ALIAS), 'QRT-HOST-LOGIN', /Connection (closed|reset)/);
  });

  test('a pinned key does not apply to the jump host, whose agent may take long to confirm', async () => {
    const [{ sshd, station, host }, jump] = await Promise.all([started(), Sshd.start()]);
    await throughJump(station, jump, host.port);
    const behind = { ...host, address: ALIAS.address, port: null };
    await expectFailure(station.echo(behind), 'QRT-HOST-LOGIN', /jump host failed: .*Permission denied/);
    await station.startAgent([await station.write('jump', jump.target.privateKey)], 9);
    expect(await station.echo(behind)).toBe('ok\n');
    expect([jump.logins(), sshd.logins()]).toEqual([1, 1]);
  });

  test('an agent with many keys hides neither a key file nor its own last key', async () => {
    const { sshd, station, host } = await started();
    const others = await Promise.all(Array.from({ length: 8 }, async () => (await station.newKey('other')).file));
    await station.startAgent(others);
    expect(await station.echo(host)).toBe('ok\n');
    await expectFailure(station.echo({ ...host, identity_file: null }), 'QRT-HOST-LOGIN', 'accepts no key of');

    const second = await Sshd.start();
    await station.write('.ssh/id_ed25519', second.target.privateKey);
    expect(await station.echo(await station.hostFor(second, { identity_file: null }))).toBe('ok\n');

    const third = await Sshd.start();
    await station.write('unrelated', sshd.target.privateKey);
    await run('ssh-add', [await station.write('last', third.target.privateKey)]);
    expect(await station.echo(await station.hostFor(third, { identity_file: '~/unrelated' }))).toBe('ok\n');
  });

  test('certificates of users and hosts are accepted', async () => {
    const station = await Workstation.create();
    const [ca, user, server] = await Promise.all([station.newKey('ca'), station.newKey('u'), station.newKey('h')]);
    await run('ssh-keygen', ['-s', ca.file, '-I', 'u', '-n', 'root', user.file]);
    await run('ssh-keygen', ['-s', ca.file, '-I', 'h', '-h', '-n', '127.0.0.1', server.file]);
    const settings = [`TrustedUserCAKeys ${ca.file}.pub`, `HostKey ${server.file}`];
    const sshd = await Sshd.start('', [...settings, `HostCertificate ${server.file}-cert.pub`]);
    await station.write('.ssh/known_hosts', `@cert-authority ${knownHost(sshd, ca.line)}`);
    expect(await station.echo(await station.hostFor(sshd, { host_key: null, identity_file: user.file }))).toBe('ok\n');
  });

  test('a passphrase is asked once on the terminal, and a process without one uses that login', async () => {
    const station = await Workstation.create();
    const key = await station.newKey('key', 'ed25519', 'open sesame');
    const sshd = await Sshd.start('', [`AuthorizedKeysFile ${key.file}.pub`]);
    const host = await station.hostFor(sshd, { user: null, identity_file: key.file });
    await expectFailure(station.echo(host), 'QRT-HOST-LOGIN', 'accepts no key of');

    const { address, user: _, ...login } = host;
    const stack = JSON.stringify({ locals: { quorate_hosts: [{ address, login }] } });
    const configurationFile = await station.write('cdk.tf.json', stack);
    const program = `import('./src/cli/host-logins.ts').then(({ logInToHosts }) =>
      logInToHosts(${JSON.stringify({ configurationFile })}, '/'))`;
    const env = { ...process.env, SHELL: '/bin/sh', NODE: process.execPath, PROGRAM: program };
    const terminal = spawn('script', ['-qec', '"$NODE" --import tsx -e "$PROGRAM"', '/dev/null'], { env });
    onTestFinished(() => void terminal.kill());
    terminal.stdout.on('data', (text) => String(text).includes('passphrase') && terminal.stdin.write('open sesame\n'));
    expect(await once(terminal, 'close')).toEqual([0, null]);
    expect(await station.echo(host)).toBe('ok\n');
    expect(sshd.logins()).toBe(1);
  });
});

describe.runIf(HAS_ROOT_SSHD)('host keys', () => {
  test('a pinned key is the only one accepted, whatever the configuration and earlier logins allow', async () => {
    const { sshd, station, host } = await started();
    await station.write('.ssh/known_hosts', knownHost(sshd));
    await station.write('.ssh/config', 'StrictHostKeyChecking no', 'NoHostAuthenticationForLocalhost yes');
    expect(await station.echo(host)).toBe('ok\n');
    for (const type of ['ed25519', 'ecdsa']) {
      const other = { ...host, host_key: (await station.newKey('other', type)).line };
      await expectFailure(
        station.echo(other, { unknownKey: 'accept' }),
        'QRT-HOST-KEY',
        'failed host key verification',
      );
    }
    expect(sshd.logins()).toBe(1);
  });

  test.each(['ecdsa', 'rsa'])('a key of the type %s can be pinned', async (type) => {
    const station = await Workstation.create();
    const { file, line } = await station.newKey('host', type);
    const sshd = await Sshd.start('', [`HostKey ${file}`]);
    expect(await station.echo(await station.hostFor(sshd, { host_key: line }))).toBe('ok\n');
  });

  test('an unknown key is accepted only on request, and a changed or revoked one never', async () => {
    const { sshd, station, host: pinned } = await started();
    const host = { ...pinned, host_key: null };
    await expectFailure(station.echo(host), 'QRT-HOST-UNKNOWN', 'has no hostKey in the stack');
    await station.write('.ssh/config', 'StrictHostKeyChecking accept-new');
    await expectFailure(station.echo(host, { unknownKey: 'reject' }), 'QRT-HOST-UNKNOWN', 'has no hostKey');
    await station.write('.ssh/config');
    for (const line of [knownHost(sshd, (await newSshKeyPair('old')).publicKey), `@revoked ${knownHost(sshd)}`]) {
      await station.write('.ssh/known_hosts', line);
      await expectFailure(station.echo(host, { unknownKey: 'accept' }), 'QRT-HOST-KEY', 'failed host key verification');
    }
    const file = await station.write('.ssh/known_hosts');
    expect(await station.echo(host, { unknownKey: 'accept' })).toBe('ok\n');
    expect(await readFile(file, 'utf8')).toContain(sshd.target.hostKey.split(' ')[1]);
  });
});

describe.runIf(HAS_ROOT_SSHD)('a login that fails', () => {
  test("is reported in ssh's words, and not as a server that is off", async () => {
    const { station, host } = await started('Ciphers aes256-ctr');
    const open = join(station.home, 'open');
    await copyFile(join(station.home, host.identity_file ?? ''), open);
    await chmod(open, 0o644);
    await expectFailure(station.echo({ ...host, identity_file: open }), 'QRT-HOST-LOGIN', 'bad permissions');
    await station.write('.ssh/config', 'Ciphers aes128-ctr');
    await expectFailure(station.echo(host), 'QRT-HOST-LOGIN', 'no matching cipher');
    await station.write('.ssh/config', 'Nonsense yes');
    await expectFailure(station.echo(host), 'QRT-HOST-LOGIN', 'Bad configuration option');
    vi.stubEnv('PATH', station.home);
    await expectFailure(station.echo(host), 'QRT-HOST-LOGIN', 'ssh is not installed');
  });

  test('includes an account with a forced command', async () => {
    const { station, host } = await started('ForceCommand echo Please log in as admin');
    await expectFailure(station.echo(host), 'QRT-HOST-LOGIN', 'Please log in as admin');
  });

  test('is a server that is off only if it is closed or silent, also behind a jump host', async () => {
    const [{ sshd, station, host }, jump] = await Promise.all([started(), Sshd.start()]);
    await station.write('.ssh/id_ed25519', jump.target.privateKey);
    await sshd.stop();
    await throughJump(station, jump, host.port);
    await expectFailure(station.echo(host), 'QRT-HOST-UNREACHABLE', 'Connection refused');
    await expectFailure(station.echo(ALIAS), 'QRT-HOST-UNREACHABLE', 'Connection refused');

    const silent = { ...host, port: await silentPort() };
    await throughJump(station, jump, silent.port);
    const began = performance.now();
    await Promise.all([
      expectFailure(station.echo(silent), 'QRT-HOST-UNREACHABLE', 'timed out'),
      expectFailure(station.echo(ALIAS), 'QRT-HOST-UNREACHABLE', 'timed out'),
      expect(station.echo(silent, { signal: AbortSignal.timeout(500) })).rejects.toHaveProperty('name', 'TimeoutError'),
    ]);
    expect(performance.now() - began).toBeLessThan(15_000);
  });
});
