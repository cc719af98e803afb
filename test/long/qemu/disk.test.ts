import { copyFileSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { OwnMachines } from '../../support/labs/own-machines.js';
import { HAS_QEMU } from '../../support/qemu/virtual-machine.js';
import { HAS_RIG } from '../../support/stock/rig.js';

const timeout = 1_800_000;
const FIRMWARE = '/usr/share/OVMF/OVMF_{}_4M.ms.fd';

describe.runIf(HAS_RIG && HAS_QEMU)('a baked disk', { timeout }, () => {
  let own: OwnMachines;
  let dir: string;
  const bake = (file: string, exitCode = 0) =>
    own.lab.quorate(['image', 'disk', own.lab.environment, join(dir, file)]).then(({ text, ...ended }) => {
      expect(ended.exitCode, text).toBe(exitCode);
      return text;
    });

  beforeAll(async () => {
    dir = mkdtempSync(join(tmpdir(), 'disk-'));
    own = await OwnMachines.start({ kind: 'qemu', variables: { NODES: '1', IMAGES: join(dir, 'vault.qcow2') } });
    await bake('vault.qcow2');
  }, timeout);
  afterAll(async () => {
    await own.end();
    rmSync(dir, { recursive: true });
  }, timeout);

  test('is refused for a file that exists, that names no format, or that has no directory', async () => {
    writeFileSync(join(dir, 'mine.raw'), 'mine');
    for (const file of ['mine.raw', 'vault.vmdk', 'none/vault.vhd'])
      expect(await bake(file, 1)).toContain('QRT-IMAGE-DISK');
    expect(readFileSync(join(dir, 'mine.raw'), 'utf8')).toBe('mine');
  });

  test('boots by UEFI with Secure Boot', async () => {
    const [console, variables] = [join(dir, 'console'), join(dir, 'variables')];
    copyFileSync(FIRMWARE.replace('{}', 'VARS'), variables);
    const options = [
      ...['-accel', 'tcg', '-machine', 'q35,smm=on', '-m', '1024', '-nodefaults', '-display', 'none', '-nic', 'none'],
      ...['-global', 'driver=cfi.pflash01,property=secure,value=on', '-serial', `file:${console}`],
      ...['-drive', `if=pflash,format=raw,read-only=on,file=${FIRMWARE.replace('{}', 'CODE')}`],
      ...['-drive', `if=pflash,format=raw,file=${variables}`],
      ...['-drive', `if=virtio,snapshot=on,file=${join(dir, 'vault.qcow2')}`],
    ];
    const qemu = execa('qemu-system-x86_64', options, { reject: false, timeout });
    onTestFinished(() => void qemu.kill('SIGKILL'));
    const shown = () => (existsSync(console) ? readFileSync(console, 'utf8') : '');
    await expect.poll(shown, { timeout: 600_000, interval: 2_000 }).toMatch(/Secure boot enabled.*Welcome to/is);
  });

  test('boots by BIOS, and becomes a node without a package and without a copy of the programs', async () => {
    const text = await own.deploy();
    expect(text).toContain('its disk has engine and agent');
    expect(text).not.toMatch(/: install |copy engine/);
    const { nodes } = await own.healthy();
    expect(nodes).toHaveLength(1);
    const { disk } = await (await own.access.environment.agent(nodes[0]?.id ?? '')).status();
    // Its file system has grown to the server's 10 GiB.
    expect(disk?.size_bytes).toBeGreaterThan(9 * 2 ** 30);
  });
});
