import { expect, onTestFinished, test } from 'vitest';
import { OwnMachines } from '../../support/labs/own-machines.js';
import { HAS_RIG } from '../../support/stock/rig.js';
import { stockRoot } from '../../support/stock/systems.js';

const timeout = 900_000;

test.runIf(HAS_RIG)(
  'a stock Ubuntu 26.04, with uutils and sudo-rs, becomes a machine that can reboot',
  { timeout },
  async () => {
    await stockRoot('ubuntu-26.04');
    const own = await OwnMachines.start({ kind: 'nspawn', variables: { NODES: '1', IMAGES: 'ubuntu-26.04' } });
    onTestFinished(() => own.end(), timeout);
    await own.deploy();
    const name = own.nameOf((await own.healthy()).leader);
    expect(
      await own.rig.run(name, 'sudo --version; ls --version; getent passwd quorate-set-up || echo no login'),
    ).toMatch(/sudo-rs.*uutils.*no login/s);
    const keepalived = await own.rig.run(name, 'journalctl -o cat -u quorate-entry');
    expect(keepalived).toContain('Entering MASTER STATE');
    expect(keepalived).not.toContain('track file aside not found');
    await own.rig.cutPower(name);
    await own.rig.powerOn(name);
    const problems = async () => (await own.lab.status()).problems.map(({ code }) => code);
    await expect.poll(problems, { timeout: 120_000, interval: 3_000 }).toContain('QRT-SEAL-KEY-NEEDED');
    await own.quorate(['unseal']);
    await own.healthy();
  },
);
