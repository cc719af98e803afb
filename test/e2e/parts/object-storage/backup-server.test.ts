import { chmod, chown, mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import type { SFTPWrapper } from 'ssh2';
import { describe, expect, onTestFinished, test } from 'vitest';
import { SftpBucket } from '../../../../src/object-storage/sftp/bucket.js';
import { SftpConnection } from '../../../../src/object-storage/sftp/connection.js';
import { WRITE_ONCE_SFTP } from '../../../../src/platforms/hosts/set-up/backup-server.js';
import { listingScript, manifestsListed } from '../../../../src/platforms/hosts/set-up/stored-copies.js';
import {
  allCopies,
  copyAll,
  fetchCopy,
  forgetLostCopies,
  newestCopy,
  ObjectCopies,
  SnapshotDir,
  thinOutCopies,
  uncopied,
} from '../../../../src/snapshots/index.js';
import { HAS_SSHD, Sshd } from '../../../support/channel/sshd.js';
import { put } from '../../../support/snapshots/fleet.js';
import { ORIGIN } from '../../../support/snapshots/kept.js';
import { temporaryDir } from '../../../support/state/temporary-dir.js';

const CLUSTER = ORIGIN.cluster_id;
const NOBODY = 65_534;
const JUNK = Buffer.from('junk');

type Request = (sftp: SFTPWrapper, done: (error?: Error | null) => void) => void;

/** A real SSH server with the backup server's command, and a node's disk. File modes would not bind root. */
async function served(command = WRITE_ONCE_SFTP) {
  const isRoot = userInfo().uid === 0;
  const [sshd, parent] = await Promise.all([Sshd.start('restrict', [`ForceCommand ${command}`]), temporaryDir()]);
  const folder = join(parent, 'snapshots');
  await chmod(parent, 0o755);
  await mkdir(folder);
  if (isRoot) await chown(folder, NOBODY, NOBODY);
  const { host, port = 22, user, hostKey, privateKey } = sshd.target;
  const sftp = { host, port, user: isRoot ? 'nobody' : user, folder, host_key: hostKey };
  const storage = { sftp, prefix: '', endpoint: null, kms_key_id: null, credentials_file: null };
  const credentials = async () => privateKey;
  const copies = new ObjectCopies({ ...storage, thinned_by: 'agent' }, CLUSTER, { credentials });
  const bucket = new SftpBucket(sftp, credentials);
  const connection = await SftpConnection.open(sftp, privateKey);
  onTestFinished(async () => void (await Promise.all([copies.close(), bucket.close(), connection.close()])));
  const disk = new SnapshotDir(await temporaryDir());
  return { copies, bucket, connection, disk, folder, dir: join(folder, CLUSTER) };
}

describe.runIf(HAS_SSHD)('the SFTP account of the backup server', () => {
  test.each([
    ['nothing', WRITE_ONCE_SFTP, 'refused'],
    ['everything, without its list of requests', 'internal-sftp', 'done'],
  ])("lets a node's key destroy %s", async (_, command, expected) => {
    const { copies, connection, disk, dir } = await served(command);
    const manifest = await put(disk, 1);
    await copyAll(disk, copies, CLUSTER);
    const [archive, json] = [
      join(dir, 'scheduled', `${manifest.id}.snap`),
      join(dir, 'scheduled', `${manifest.id}.json`),
    ];
    const other = join(dir, 'other');
    await connection.ask((sftp, done) => sftp.ext_openssh_hardlink(json, other, done));
    const attacks: Record<string, Request> = {
      chmod: (sftp, done) => sftp.chmod(archive, 0o600, done),
      'chmod by handle': (sftp, done) => sftp.open(json, 'r', (_, handle) => sftp.fchmod(handle, 0o600, done)),
      backdate: (sftp, done) => sftp.utimes(archive, 1, 1, done),
      truncate: (sftp, done) => sftp.open(archive, 'w', done),
      'truncate for reading': (sftp, done) => sftp.open(archive, 0x11 as never, done),
      append: (sftp, done) => sftp.open(archive, 'a', done),
      'write through a link': (sftp, done) => sftp.open(other, 'r+', done),
      replace: (sftp, done) => sftp.ext_openssh_rename(other, archive, done),
      symlink: (sftp, done) => sftp.symlink(archive, other, done),
      delete: (sftp, done) => sftp.unlink(json, done),
      rename: (sftp, done) => sftp.rename(archive, `${archive}.hidden`, done),
      'rename the directory': (sftp, done) => sftp.rename(dir, `${dir}.hidden`, done),
    };
    for (const [name, attack] of Object.entries(attacks)) {
      const outcome = await connection.ask(attack).then(
        () => 'done',
        (error) => (error.code === 3 || /does not support/.test(error.message) ? 'refused' : error.message),
      );
      expect([name, outcome]).toEqual([name, expected]);
    }
    if (expected === 'done') return;
    await fetchCopy(new SnapshotDir(await temporaryDir()), copies, manifest);
    expect(await allCopies(copies)).toEqual([manifest]);
  });

  test('takes a file once, and a node that may not delete leaves expired copies', async () => {
    const { copies, bucket, disk, folder } = await served();
    await bucket.put('audit/log', Buffer.from('first'));
    expect(bucket.refusalOf(await bucket.put('audit/log', JUNK, { absent: true }).catch((e) => e))).toBe('condition');
    await expect(bucket.put('audit/log', JUNK)).rejects.toThrow();
    expect(await readFile(join(folder, 'audit/log'), 'utf8')).toBe('first');

    for (const hoursAgo of [1, 2]) await put(disk, hoursAgo);
    await copyAll(disk, copies, CLUSTER);
    await thinOutCopies(disk, copies, { hourly: 0, daily: 0, weekly: 0 }, Date.now());
    expect(await copies.list()).toHaveLength(2);
  });

  test('gets a copy again whose archive is lost, and never counts what another client has put in its place', async () => {
    const { copies, bucket, disk, dir } = await served();
    const [taken, lost] = [await put(disk, 1), await put(disk, 2)];
    await bucket.put(`${CLUSTER}/scheduled/${taken.id}.snap`, Buffer.alloc(taken.size));
    await expect(copyAll(disk, copies, CLUSTER)).rejects.toThrow('another object');
    expect(await uncopied(disk, copies, CLUSTER)).toEqual([taken]);

    for (const { id } of [taken, lost]) await rm(join(dir, 'scheduled', `${id}.snap`));
    expect(await forgetLostCopies(disk, copies, CLUSTER, { hourly: 24, daily: 0, weekly: 0 })).toBe(1);
    await copyAll(disk, copies, CLUSTER);
    expect(await allCopies(copies)).toEqual([taken, lost]);
  });

  test('shows a restore the genuine copy among forged files', async () => {
    const { copies, bucket, connection, disk, dir } = await served();
    const genuine = await put(disk, 1);
    await copyAll(disk, copies, CLUSTER);
    const forged = {
      'scheduled/20990101T000000Z-91': 'not JSON',
      'scheduled/20990101T000000Z-92': JSON.stringify({ ...genuine, sha256: 'of another file' }),
      'scheduled/20990101T000000Z-93': JSON.stringify({ ...genuine, id: '20990101T000000Z-93' }),
      'scheduled/20990101T000000Z-94': ' '.repeat(2 * 1024 ** 2),
    };
    for (const [name, text] of Object.entries(forged))
      for (const end of ['snap', 'json']) await bucket.put(`${CLUSTER}/${name}.${end}`, Buffer.from(text));
    for (const end of ['snap', 'json'])
      await connection.ask<Buffer>((sftp, done) =>
        sftp.open(`${dir}/scheduled/20990101T000000Z-95.${end}`, 'wx', 0o200, done),
      );
    await connection.ask((sftp, done) => sftp.mkdir(`${dir}/locked`, { mode: 0o100 }, done));
    onTestFinished(() => chmod(`${dir}/locked`, 0o700));
    expect([await allCopies(copies), await newestCopy(copies)]).toEqual([[genuine], genuine]);

    // Root lists them for a restore from kits.
    await chmod(`${dir}/locked`, 0o700);
    await mkdir(`${dir}/manual`);
    for (const end of ['snap', 'json'])
      await writeFile(`${dir}/manual/${genuine.id}.${end}`, JSON.stringify({ ...genuine, kind: 'manual' }));
    expect(await readdir(dir)).toHaveLength(3);
    expect(manifestsListed((await execa('sh', ['-ec', listingScript(dir)])).stdout)).toEqual([genuine]);
  });
});
