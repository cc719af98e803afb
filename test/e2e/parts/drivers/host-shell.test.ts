import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createReadStream } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { describe, expect, test } from 'vitest';
import { HostShell } from '../../../../src/drivers/index.js';
import { hexSha256 } from '../../../../src/lib/index.js';
import { Sshd } from '../../../support/channel/sshd.js';
import { HAS_ROOT_SSHD, Workstation } from '../../../support/channel/workstation.js';
import { temporaryDir } from '../../../support/state/temporary-dir.js';

async function started(...settings: string[]) {
  const [sshd, station] = await Promise.all([Sshd.start('', settings), Workstation.create()]);
  const host = await station.hostFor(sshd);
  const on = <T>(work: (shell: HostShell) => Promise<T>, signal?: AbortSignal) =>
    HostShell.on(host, { project: station.home, signal }, work);
  return { sshd, station, host, on };
}

describe.runIf(HAS_ROOT_SSHD)('commands on a host', () => {
  test('a script arrives as it is written, and its output has nothing of the startup files', async () => {
    const { on, sshd } = await started('ForceCommand printf welcome; eval "$SSH_ORIGINAL_COMMAND"');
    const text = `it's "100%s" \\n \\047 \\\\ !! $HOME \`id\` ü\n`;
    expect(await on((shell) => shell.run('print', `cat <<'END'\n${text}END`))).toBe(text);
    const addresses = { client: '127.0.0.1', server: '127.0.0.1', port: sshd.target.port };
    expect(await on((shell) => shell.connection())).toEqual(addresses);
  });

  test('a large input arrives, and an input that cannot be read is an error', async () => {
    const { on } = await started();
    const parts = Array<Buffer>(100).fill(randomBytes(1e6));
    const sum = await on((shell) => shell.run('sum', 'sha256sum', Readable.from(parts)));
    expect(sum).toContain(hexSha256(Buffer.concat(parts)));
    await expect(on((shell) => shell.run('stop', 'exit 3', Readable.from(parts)))).rejects.toThrow('exit 3');
    await expect(on((shell) => shell.run('read', 'cat', createReadStream('/missing')))).rejects.toThrow('ENOENT');
  });

  test("a script that fails with ssh's own exit code is a failed command", async () => {
    const { on } = await started();
    await expect(on((shell) => shell.run('try', 'echo no >&2; exit 255'))).rejects.toMatchObject({
      code: 'QRT-HOST-COMMAND',
      message: 'root@127.0.0.1 could not try: no',
    });
  });

  test('a user other than root goes through sudo, which must not prompt', async () => {
    const bin = await temporaryDir();
    await writeFile(join(bin, 'id'), '#!/bin/sh\necho 1000', { mode: 0o755 });
    await writeFile(join(bin, 'sudo'), '#!/bin/sh\necho "sudo $1 $2: no password" >&2; exit 1', { mode: 0o755 });
    const { station, host } = await started(`ForceCommand PATH=${bin}:$PATH; eval "$SSH_ORIGINAL_COMMAND"`);
    await expect(station.echo(host)).rejects.toMatchObject({
      message: expect.stringContaining('sudo -n sh: no password'),
      fix: expect.stringContaining('without a password'),
    });
  });

  test('many commands share one authentication, and a lost connection is replaced', async () => {
    const { sshd, station, host, on } = await started();
    await Promise.all(Array.from({ length: 6 }, () => station.echo(host)));
    await station.echo(host);
    expect(sshd.logins()).toBe(1);
    await on(async (shell) => {
      sshd.signalConnections('SIGKILL');
      expect(await shell.run('copy', 'cat', Readable.from(['again']))).toBe('again');
    });
    expect(sshd.logins()).toBe(2);
  });

  test('a spawned script has binary-clean pipes, outlives the call, and leaves room for commands', async () => {
    const { station, host, on } = await started('MaxSessions 1');
    const child = await on(async (shell) => shell.spawn('echo started >&2; cat'));
    await once(child.stderr, 'data');
    expect(await station.echo(host)).toBe('ok\n');
    const bytes = Buffer.concat([Buffer.from('\n~.\r\n'), randomBytes(1e6)]);
    const closed = once(child, 'close');
    child.stdin.end(bytes);
    expect(hexSha256(await buffer(child.stdout))).toBe(hexSha256(bytes));
    expect(await closed).toEqual([0, null]);
  });

  test('a signal or a kill does not wait for the script', async () => {
    const { on } = await started();
    const child = await on(async (shell) => shell.spawn('echo started; sleep 60'));
    await once(child.stdout, 'data');
    const began = performance.now();
    child.kill();
    await once(child, 'close');
    const sleeping = on((shell) => shell.run('sleep', 'sleep 60'), AbortSignal.timeout(1_000));
    await expect(sleeping).rejects.toMatchObject({ name: 'TimeoutError' });
    expect(performance.now() - began).toBeLessThan(10_000);
  });

  test('a server that stops answering is unreachable, during a command and before one', async () => {
    const { sshd, on } = await started();
    await on(async (shell) => {
      const child = shell.spawn('echo started; cat');
      const running = shell.run('sleep', 'sleep 60');
      await once(child.stdout, 'data');
      await shell.run('wait', 'true');
      sshd.signalConnections('SIGSTOP');
      const began = performance.now();
      const lost = { code: 'QRT-HOST-UNREACHABLE' };
      await Promise.all([
        expect(running).rejects.toMatchObject(lost),
        expect(shell.run('echo', 'echo')).rejects.toMatchObject(lost),
        expect(once(child, 'close')).resolves.toEqual([255, null]),
      ]);
      expect(performance.now() - began).toBeLessThan(15_000);
    });
  });
});
