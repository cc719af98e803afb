import { expect, onTestFinished, test } from 'vitest';
import { NEWEST_TESTED } from '../../../src/schema/index.js';
import { bootsOf, rebootedSince } from '../../support/platforms/hosts/reboots.js';
import { Team } from '../../support/platforms/hosts/team.js';
import { HAS_QEMU } from '../../support/qemu/virtual-machine.js';
import { HAS_RIG } from '../../support/stock/rig.js';

test.runIf(HAS_RIG && HAS_QEMU)(
  'a server with a kernel of its own is rebooted for a new one',
  { timeout: 3_600_000 },
  async () => {
    const team = await Team.start('qemu', [NEWEST_TESTED.openbao]);
    onTestFinished(() => team.stop());
    await team.init();
    await team.deploy();
    const pending = async () =>
      (await team.lab.status()).nodes.flatMap(({ host, system }) => (system?.reboot_pending ? host : []));
    const kinds = await team.onAll('systemd-detect-virt');
    const emulated = team.servers.flatMap(({ address }, at) => (kinds[at]?.includes('nspawn') ? [] : address));
    expect(emulated).toHaveLength(1);
    expect(await pending()).toEqual([]);
    // The other two are containers, which do not boot it.
    await team.onAll('touch /boot/vmlinuz-99');
    await expect.poll(pending).toEqual(emulated);
    const boots = await bootsOf(team);
    expect((await team.quorate('reboot', '--if-needed')).exitCode).toBe(0);
    await team.expectHealthy();
    expect(await rebootedSince(team, boots)).toEqual(emulated);
    expect(await pending()).toEqual([]);
  },
);
