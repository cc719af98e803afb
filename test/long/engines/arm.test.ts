import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { whileCounting } from '../../support/labs/counting-client.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess } from '../../support/labs/lab-access.js';
import { mainOf } from '../../support/labs/main-of.js';

/** How Debian's package qemu-user-static tells the kernel which programs are of arm64. */
const RULE = '/usr/lib/binfmt.d/qemu-aarch64.conf';
/** The engine maps 100 GB for each file of its storage, for which this emulator asks for memory. */
const EMULATOR = '#!/bin/sh\nBAO_RAFT_INITIAL_MMAP_SIZE=268435456 exec /usr/bin/qemu-aarch64-static "$@"\n';
const isWanted = process.arch === 'x64' && existsSync(RULE);
const isRegistered = existsSync('/proc/sys/fs/binfmt_misc/qemu-aarch64');

/**
 * Arguments of `unshare` with which a command can run programs of arm64. Since Linux 6.7 a user namespace has rules of its
 * own, so this computer stays as it is.
 */
function emulating(dir: string): string[] {
  const [emulator, rule] = [path.join(dir, 'emulator'), path.join(dir, 'rule')];
  writeFileSync(emulator, EMULATOR, { mode: 0o755 });
  writeFileSync(rule, [...readFileSync(RULE, 'utf8').split(':').slice(0, 6), emulator, ''].join(':'));
  const rules = '/proc/sys/fs/binfmt_misc';
  const script = `mount -t binfmt_misc none ${rules}; cat "$0" >${rules}/register; exec "$@"`;
  return ['--map-root-user', '--mount', 'sh', '-ec', script, rule];
}

const stack = (environment: string) =>
  mainOf([{ environment }], {
    engine: "Engine.openbao('2.7.2')",
    seal: 'Seal.static()',
    platform: "Platform.local({ architecture: process.env['ARCHITECTURE'] })",
  });
const ARM = { ARCHITECTURE: 'arm64' };

describe.runIf(isWanted)('a cluster that moves from amd64 to arm64, under an emulator', { timeout: 1_200_000 }, () => {
  let lab: Lab;
  let access: LabAccess;
  const deploy = () => [path.join(lab.dir, 'bin/quorate.mjs'), 'deploy', lab.environment, '--auto-approve'];
  const emulated = () => lab.run('unshare', [...emulating(lab.dir), process.execPath, ...deploy()], { variables: ARM });

  beforeAll(async () => {
    lab = Lab.create({ label: 'arm', main: stack });
    access = new LabAccess(lab);
    await lab.deploy();
  });
  afterAll(async () => {
    await access.close();
    await lab.remove();
  });

  test.skipIf(isRegistered)('is refused without the emulator, before a machine is made', async () => {
    const { exitCode, text } = await lab.run(process.execPath, deploy(), { variables: ARM });
    expect(exitCode).not.toBe(0);
    expect(text).toContain('QRT-PLATFORM');
    expect((await lab.status()).nodes).toHaveLength(3);
  });

  test('gets new machines whose engines are of arm64, while a client counts', async () => {
    const before = await lab.status();
    const { exitCode, text } = await whileCounting(access, emulated);
    expect(exitCode, text).toBe(0);
    const after = await lab.status();
    expect(after).toMatchObject({ healthy: true, voters: 3, cluster_id: before.cluster_id });
    for (const { id } of after.nodes) {
      const { pid } = (await (await access.environment.agent(id)).status()).engine;
      expect(readFileSync(`/proc/${pid}/maps`, 'utf8')).toContain('qemu-aarch64');
    }
    expect((await emulated()).text).toContain('nothing to do');
  });
});
