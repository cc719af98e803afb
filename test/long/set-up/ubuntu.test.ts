import { expect, onTestFinished, test } from 'vitest';
import { NEWEST_TESTED } from '../../../src/schema/index.js';
import { COPIES, initWithSetUp, SERVICE } from '../../support/platforms/hosts/set-up.js';
import { Team } from '../../support/platforms/hosts/team.js';
import { HAS_RIG } from '../../support/stock/rig.js';
import { listenForWebhook } from '../../support/webhook.js';

// A container has no AppArmor. `long/qemu/ubuntu` shows that its denial gives the same error code.
test.runIf(HAS_RIG)(
  'the service on Ubuntu 24.04 restores a backup on a standby, because only root may create a sandbox',
  { timeout: 1_800_000 },
  async () => {
    const team = await Team.start('nspawn', [NEWEST_TESTED.openbao], Array(3).fill('ubuntu-24.04'));
    onTestFinished(() => team.stop());
    const operations = await team.rent('operations', 'ubuntu-24.04');
    const backup = await team.rent('backup', 'debian-13');
    const webhook = await listenForWebhook(team.rig.operator);
    onTestFinished(webhook.close);
    await team.run(operations, 'chmod 700 /usr/bin/unshare');
    await initWithSetUp(team, backup, webhook.url, [], operations.address);

    expect(await team.deploy()).toMatch(/the copy was restored.*the service runs/s);
    expect(webhook.posts).toMatchObject([{ event: 'test' }]);
    expect(await team.run(backup, `find ${COPIES} -type f`)).toContain('.snap');
    expect(await team.run(operations, `runuser -u ${SERVICE} -- unshare --user true 2>&1; true`)).toContain('denied');
    const trials = await team.onAll(
      "journalctl --quiet --unit 'quorate-*-trial.service' 2>/dev/null | grep -c Started; true",
    );
    expect(trials.toSorted()).toEqual(['0', '0', '1']);
  },
);
