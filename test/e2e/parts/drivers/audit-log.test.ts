import { randomBytes } from 'node:crypto';
import { chmodSync, chownSync, mkdirSync, readdirSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { HostedNode } from '../../../../src/drivers/hosted/node.js';
import { HostShell } from '../../../../src/drivers/index.js';
import { auditOnServer } from '../../../../src/environment/backup-login.js';
import { AuditArchive, openEnvironment, recordBackupLogin } from '../../../../src/environment/index.js';
import { accountName, auditFileOf, snapshotStorage } from '../../../../src/schema/index.js';
import { auditLine, pathsIn } from '../../../support/agent/audit-lines.js';
import { Sshd } from '../../../support/channel/sshd.js';
import { HAS_ROOT_SSHD, Workstation } from '../../../support/channel/workstation.js';

/** An account that every system has, with a group of the same name. */
const ACCOUNT = { name: 'daemon', id: 1 };

class NodeIn extends HostedNode {
  constructor(shell: HostShell, home: string) {
    const paths = { home, name: 'unused', watched: 'unused', engineLog: join(home, 'engine.log') };
    super(shell, { environment: 'prod', id: 'a-00000001' }, paths);
  }

  async start(): Promise<void> {}
}

async function server() {
  const [sshd, station] = await Promise.all([Sshd.start(), Workstation.create()]);
  const directory = await mkdtemp("/tmp/the team's audit-");
  onTestFinished(() => rm(directory, { recursive: true }));
  chmodSync(directory, 0o755);
  return { host: await station.hostFor(sshd), project: station.home, directory };
}

describe.runIf(HAS_ROOT_SSHD)('audit logs through the login to a server', () => {
  test("a node's file arrives whole, and a link is not followed", async () => {
    const { host, project, directory } = await server();
    const bytes = randomBytes(3_000_000);
    writeFileSync(join(directory, 'audit.log'), bytes);
    symlinkSync('audit.log', join(directory, 'audit.log.1'));
    const read = (name: string) =>
      HostShell.on(host, { project }, (shell) => new NodeIn(shell, directory).auditFile(name));
    expect((await read('audit.log')).equals(bytes)).toBe(true);
    expect([(await read('audit.log.1')).length, (await read('audit.log.2')).length]).toEqual([0, 0]);
  });

  test("the backup server's archive takes each file once, as the nodes' account, and is listed by time", async () => {
    const { host, project, directory } = await server();
    const archive = auditOnServer({ host, directory }, ACCOUNT.name, project);
    await expect(archive.list('')).rejects.toMatchObject({ code: 'QRT-HOST-COMMAND' });
    mkdirSync(join(directory, 'audit'));
    chownSync(join(directory, 'audit'), ACCOUNT.id, ACCOUNT.id);
    const origin = { environment: 'prod', node: 'a-00000001' };
    const fileOf = (day: string) => auditFileOf(Buffer.from(auditLine(day, day)), origin);
    const [older, newer] = [await fileOf('2027-01-01'), await fileOf('2027-01-03')];
    for (const file of [older, newer, { ...newer, body: older.body }]) await archive.add(file);

    expect(readdirSync(join(directory, 'audit'))).toEqual([older.name, newer.name]);
    expect(statSync(join(directory, 'audit', newer.name))).toMatchObject({ uid: ACCOUNT.id, mode: 0o100400 });
    expect(await archive.list('20270102T000000Z')).toEqual([newer.name]);
    const [first, missing, last] = await archive.read([older.name, 'missing', newer.name]);
    expect(pathsIn([first, last] as Uint8Array[])).toEqual(['2027-01-01', '2027-01-03']);
    expect(String(missing)).toContain('No such file');
  });

  test('that login is used when the port for the nodes cannot be reached', async () => {
    const { host, project, directory } = await server();
    writeFileSync(join(project, 'cdktf.json'), '{}');
    const environment = openEnvironment(project, 'prod');
    await recordBackupLogin(environment.store, { host, directory });
    const user = accountName('backup', 'prod');
    const sftp = { host: host.address, port: 9, user, folder: '/snapshots', host_key: host.host_key };
    const unset = { endpoint: null, kms_key_id: null, credentials_file: null };
    const archive = new AuditArchive(environment, snapshotStorage.parse({ ...unset, sftp, credentials_id: 'backup' }));
    // This host has no such account.
    await expect(archive.storage?.list(0)).rejects.toMatchObject({
      code: 'QRT-HOST-COMMAND',
      message: expect.stringContaining(user),
    });
  });
});
