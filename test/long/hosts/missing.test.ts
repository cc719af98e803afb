import { renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { ENGINE } from '../../support/labs/engine.js';
import { RentedServers } from '../../support/platforms/hosts/rented.js';
import type { Server } from '../../support/platforms/hosts/servers.js';
import { HAS_RIG } from '../../support/stock/rig.js';

const RELEASE = `${ENGINE.name}@${ENGINE.version}`;
const failure = (code: string) => ({ exitCode: 1, text: expect.stringContaining(code) });

describe.runIf(HAS_RIG)('a cluster on servers is not reported as gone', () => {
  let rented: RentedServers;
  let servers: readonly Server[];

  beforeAll(async () => {
    ({ rented, servers } = await RentedServers.start('nspawn', ['one', 'two', 'three']));
  }, 1_200_000);
  afterAll(() => rented?.stop());

  function hide(path: string): void {
    const aside = join(rented.lab.home, 'aside');
    renameSync(path, aside);
    onTestFinished(() => {
      rmSync(path, { recursive: true, force: true });
      renameSync(aside, path);
    });
  }

  test('after its first deploy', async () => {
    await rented.deploy(servers, RELEASE);
  });

  test('without its store, as in a new clone', async () => {
    hide(rented.lab.store);
    expect(await rented.quorate('destroy', '--auto-approve')).toMatchObject(failure('QRT-STORE-MISSING'));
    expect(await rented.quorate('down')).toMatchObject(failure('QRT-STORE-MISSING'));
  });

  test('without its state', async () => {
    hide(join(rented.lab.store, 'terraform.tfstate'));
    expect(await rented.quorate('destroy', '--auto-approve')).toMatchObject(failure('QRT-STATE-OUTDATED'));
  });

  test('nor is a node whose disk is not mounted, which returns with that disk', async () => {
    const ids = async () => (await rented.lab.status()).nodes.map(({ id }) => id);
    const before = await ids();
    await rented.rig.run('three', "systemctl stop 'quorate-*'; mv /var/lib/quorate-services /var/lib/disk");
    expect((await rented.quorate('status')).text).toContain('QRT-HOST-DISK');
    const { text } = await rented.quorate('diff', '--details');
    expect(text).toContain('QRT-HOST-DISK');
    expect(text).not.toContain('create quorate_hosted_machine');
    await rented.rig.run('three', 'mv /var/lib/disk /var/lib/quorate-services');
    await rented.deploy(servers, RELEASE);
    expect(await ids()).toEqual(before);
  });

  test('until it is destroyed', async () => {
    expect((await rented.quorate('destroy', '--auto-approve')).exitCode).toBe(0);
    expect((await rented.quorate('destroy', '--auto-approve')).text).toContain('nothing to do');
    expect((await rented.quorate('down')).exitCode).toBe(0);
  });
});
