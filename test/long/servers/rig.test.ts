import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { App, LocalBackend, TerraformIterator, TerraformOutput, TerraformStack } from 'cdktf';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { SERVERS } from '../../support/labs/platform.js';
import { HAS_QEMU } from '../../support/qemu/virtual-machine.js';
import { HAS_RIG, type Rig, startRig } from '../../support/stock/rig.js';

const MINUTES = 900_000;

// The tests that use a rig prove it in CI.
for (const kind of [SERVERS] as const) {
  describe.runIf(kind === 'qemu' ? HAS_QEMU : HAS_RIG)(`a rig of the kind ${kind}`, { timeout: MINUTES }, () => {
    let rig: Rig;
    let dir: string;
    let address: string;
    const ssh = async (command: string) => {
      const options = ['-F', '/dev/null', '-i', join(dir, 'key'), '-o', `UserKnownHostsFile=${join(dir, 'known')}`];
      return (await execa('ssh', [...options, '-o', 'StrictHostKeyChecking=accept-new', `debian@${address}`, command]))
        .stdout;
    };

    beforeAll(async () => {
      dir = await mkdtemp(join(tmpdir(), 'rig-test-'));
      await execa('ssh-keygen', ['-t', 'ed25519', '-N', '', '-f', join(dir, 'key')]);
      const key = (await readFile(join(dir, 'key.pub'), 'utf8')).trim();
      rig = await startRig({ kind });
      ({ address } = await rig.create({ name: 'one', userData: `#cloud-config\nssh_authorized_keys: ["${key}"]\n` }));
      await rig.booted('one');
    }, MINUTES);

    afterAll(async () => {
      await rig.stop();
      await rm(dir, { recursive: true });
      expect(existsSync(rig.dir)).toBe(false);
    });

    it('boots a machine whose user data lets the test in', async () => {
      expect(await ssh('hostname; sudo id -u; cloud-init status')).toBe('one\n0\nstatus: done');
    });

    it('refuses a name that exists', async () => {
      await expect(rig.create({ name: 'one', userData: '' })).rejects.toThrow('already used');
    });

    it('lets apt work, and has no route beyond the test', async () => {
      await ssh('sudo apt-get -qq update && sudo apt-get -qq -y install --no-install-recommends nftables');
      expect(await ssh('sudo nft --version')).toContain('nftables');
      const { stdout } = await execa('ip', ['route', 'get', address]);
      const index = /dev quorate(\d+)/.exec(stdout)?.[1];
      expect((await execa('ip', ['-n', `quorate-fabric-${index}`, 'route'])).stdout).not.toContain('default');
    });

    it('keeps the disk through a power cut, and loses a further address', async () => {
      const further = rig.freeAddress();
      await rig.run('one', `echo kept > /root/file; sync; ip address add ${further}/24 dev eth0`);
      expect((await execa('ssh-keyscan', ['-T', '60', '-t', 'ed25519', further])).stdout).toContain('ssh-ed25519');
      await rig.cutPower('one');
      expect((await execa(`${rig.stateCommand} one`, { shell: true })).stdout).toBe('off');
      await rig.powerOn('one');
      await rig.booted('one');
      expect(await ssh('sudo cat /root/file')).toBe('kept');
      expect(await ssh('ip address')).not.toContain(further);
      await rig.destroy('one');
      expect(await rig.state('one')).toBe('gone');
    });

    if (kind === 'nspawn')
      it('makes and removes machines for Terraform, under for_each', async () => {
        const terraform = async (...words: string[]) =>
          (await execa('terraform', words, { cwd: join(dir, 'stacks/test') })).stdout;
        const apply = async (names: string[]) => {
          const app = new App({ outdir: dir });
          const stack = new TerraformStack(app, 'test');
          const each = TerraformIterator.fromList(names);
          const userData = `#!/bin/sh\necho "it's ${each.key}" > /root/said\n`;
          const { resource } = rig.server(stack, 'many', { name: each.key, zone: 'a', userData });
          resource.forEach = each;
          resource.lifecycle = { createBeforeDestroy: true };
          const single = rig.server(stack, 'single', { name: `after-${names[0]}`, zone: 'a', userData: '' });
          single.resource.lifecycle = { createBeforeDestroy: true };
          new TerraformOutput(stack, 'address', { value: single.address });
          new LocalBackend(stack, { path: join(dir, 'state') });
          app.synth();
          await terraform('init');
          await terraform('apply', '-auto-approve');
          return (await rig.list()).map(({ name }) => name).sort();
        };
        expect(await apply(['a', 'b'])).toEqual(['a', 'after-a', 'b']);
        expect(await rig.list()).toContainEqual({
          id: expect.any(String),
          name: 'after-a',
          address: await terraform('output', '-raw', 'address'),
        });
        expect(await apply(['b', 'c'])).toEqual(['after-b', 'b', 'c']);
        await rig.destroy('c');
        expect(await apply(['b', 'c'])).toContain('c');
        await rig.booted('c');
        expect(await rig.run('c', 'cat /root/said')).toBe("it's c");
        await terraform('destroy', '-auto-approve');
        expect(await rig.list()).toEqual([]);
      });

    if (kind === 'nspawn')
      it('ends when its test is killed', async () => {
        const script = `const { startRig } = await import('${new URL('../../support/stock/rig.ts', import.meta.url)}');
        const rig = await startRig({ kind: 'nspawn' });
        await rig.create({ name: 'left', userData: '' });
        process.stdout.write(rig.dir);`;
        const test = execa(process.execPath, ['--import', 'tsx', '--input-type=module', '-e', script], {
          reject: false,
        });
        const left = String(await once(test.stdout, 'data'));
        expect(existsSync(left)).toBe(true);
        test.kill('SIGKILL');
        await expect.poll(() => existsSync(left)).toBe(false);
      });
  });
}
