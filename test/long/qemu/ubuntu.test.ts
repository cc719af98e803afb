import { expect, onTestFinished, test } from 'vitest';
import { NEWEST_TESTED } from '../../../src/schema/index.js';
import { COPIES, initWithSetUp, SERVICE } from '../../support/platforms/hosts/set-up.js';
import { Team } from '../../support/platforms/hosts/team.js';
import { HAS_QEMU } from '../../support/qemu/virtual-machine.js';
import { HAS_RIG } from '../../support/stock/rig.js';
import { stockDisk } from '../../support/stock/systems.js';
import { listenForWebhook } from '../../support/webhook.js';

const RESTRICTION = 'cat /proc/sys/kernel/apparmor_restrict_unprivileged_userns';
/**
 * On an emulated processor, all profiles take minutes to compile, and the others confine no program of this machine. A
 * login that starts a user's systemd takes longer there than `ssh` waits.
 */
const PREPARE = `apparmor_parser --replace /etc/apparmor.d/unprivileged_userns
sed -i '/pam_systemd\\|pam_motd/d' /etc/pam.d/common-session /etc/pam.d/sshd`;

test.runIf(HAS_RIG && HAS_QEMU)(
  'the service on Ubuntu 24.04 restores a backup, although AppArmor denies it a sandbox',
  { timeout: 3_600_000 },
  async () => {
    await stockDisk('ubuntu-24.04');
    const team = await Team.start('nspawn', [NEWEST_TESTED.openbao], ['ubuntu-24.04', 'ubuntu-24.04', 'ubuntu-24.04']);
    onTestFinished(() => team.stop());
    const operations = await team.rent('operations', 'ubuntu-24.04', 'qemu');
    const backup = await team.rent('backup', 'debian-13');
    const webhook = await listenForWebhook(team.rig.operator);
    onTestFinished(webhook.close);
    await team.run(operations, PREPARE);
    expect(await team.run(operations, RESTRICTION)).toBe('1');
    await initWithSetUp(team, backup, webhook.url, [], operations.address);

    expect(await team.deploy()).toMatch(/the copy was restored.*the service runs/s);
    expect(webhook.posts).toMatchObject([{ event: 'test' }]);
    expect(await team.run(backup, `find ${COPIES} -type f`)).toContain('.snap');
    expect(await team.run(operations, RESTRICTION)).toBe('1');
    const sandbox = 'unshare --user --map-root-user --net true 2> /dev/null && echo allowed || echo denied';
    expect(await team.run(operations, sandbox)).toBe('allowed');
    expect(await team.run(operations, `runuser -u ${SERVICE} -- ${sandbox}`)).toBe('denied');
  },
);
