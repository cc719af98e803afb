import { writeFile } from 'node:fs/promises';
import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { HostShell } from '../../../../src/drivers/index.js';
import { Sshd } from '../../../support/channel/sshd.js';
import { temporaryFolder } from '../../../support/state/temporary-folder.js';

test('runs', async () => {
  const { target } = await Sshd.start();
  const project = await temporaryFolder();
  await writeFile(`${project}/k`, target.privateKey, { mode: 0o600 });
  const host = {
    address: target.host,
    port: target.port ?? 22,
    user: null,
    host_key: target.hostKey,
    identity_file: 'k',
  };
  await HostShell.on(host, { project }, async (shell) => {
    expect(await shell.run('x', "echo 'a%s!'; cat", Readable.from(['b']))).toBe('a%s!\nb');
    expect(await shell.connection()).toEqual({ client: '127.0.0.1', server: '127.0.0.1' });
    expect((await shell.spawn('echo hi').stdout.toArray()).join('')).toBe('hi\n');
  });
});
