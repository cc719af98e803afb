import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { command } from '../../../../../../src/drivers/nspawn/command.js';
import { boot, cutPower } from '../../../../../../src/drivers/nspawn/container.js';
import { namespaceOfMachine, unplug } from '../../../../../../src/drivers/nspawn/fabric.js';
import { mountRoot, unmountRoot } from '../../../../../../src/drivers/nspawn/root.js';
import { debianBase } from '../../../../../../src/image/machine/base.js';
import { builderData } from '../../../../../../src/platforms/aws/image/builder-data.js';
import { runEarly } from '../../../../../support/aws/platform/early-commands.js';
import { BASES, HAS_MACHINES } from '../../../../../support/drivers/nspawn/has-machines.js';
import { inside } from '../../../../../support/drivers/nspawn/inside.js';
import { until } from '../../../../../support/until.js';

const NAME = `early-${process.pid}`;
const BOOTED_MS = 90_000;

describe.runIf(HAS_MACHINES)('the commands that a builder runs early in its boot', () => {
  const home = mkdtempSync(join(tmpdir(), 'quorate-early-'));
  const said = async (script: string) => (await inside(NAME, script).catch(() => ({ said: '' }))).said;

  beforeAll(async () => {
    const { root: lower } = await debianBase(BASES);
    const root = await mountRoot({ lower, home });
    await runEarly(root, builderData('ssh-ed25519 AAAA'));
    await command('ip', ['netns', 'add', namespaceOfMachine(NAME)]);
    await boot({ name: NAME, home, root });
  }, 600_000);
  afterAll(async () => {
    await cutPower(NAME);
    await unmountRoot(home);
    await unplug(NAME);
    rmSync(home, { recursive: true, force: true });
  }, 60_000);

  it('let the boot go on, and have the builder end itself in an hour', async () => {
    const reached = async () => {
      const state = await said('systemctl is-active multi-user.target');
      return state === 'active' || { not: `${state}; waiting: ${await said('systemctl list-jobs --no-legend')}` };
    };
    await until('the machine has booted', reached, BOOTED_MS);
    expect(await said('systemctl list-timers --all --no-legend')).toMatch(/run-\S+\.timer/);
  }, 120_000);
});
