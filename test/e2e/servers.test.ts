import { afterAll, beforeAll, describe } from 'vitest';
import { EVERYTHING } from '../support/everything.js';
import { ENGINE } from '../support/labs/engine.js';
import { SERVERS } from '../support/labs/platform.js';
import { Team } from '../support/platforms/hosts/team.js';
import { HAS_QEMU } from '../support/qemu/virtual-machine.js';
import { equip } from '../support/stock/hardware.js';
import { HAS_RIG } from '../support/stock/rig.js';
import { destroy, firstDeploy } from './servers/deploy.js';
import { isolation } from './servers/isolation.js';
import { lostServer, powerCut } from './servers/losses.js';
import { mistakes } from './servers/mistakes.js';
import { reboots } from './servers/reboots.js';
import { recovery } from './servers/recovery.js';
import type { Scenario } from './servers/scenario.js';
import { sharing } from './servers/sharing.js';
import { snapshots } from './servers/snapshots.js';
import { upgrade } from './servers/upgrade.js';

const timeout = SERVERS === 'qemu' ? 3_600_000 : 1_200_000;
const isPossible = HAS_RIG && (SERVERS !== 'qemu' || HAS_QEMU);

describe.runIf(isPossible)('the stack of init --hosts on three servers behind a jump host', { timeout }, () => {
  const scenario = { timeout } as Scenario;

  beforeAll(async () => {
    const team = await Team.start(SERVERS, [ENGINE.older, ENGINE.version]);
    scenario.team = team;
    if (SERVERS === 'qemu') return;
    await Promise.all(team.servers.map(({ name }) => equip(team.rig, name, 'tpm')));
    for (const server of team.servers) await team.noteFootprint(server);
  }, timeout);
  afterAll(() => scenario.team?.stop());

  // Each part leaves the cluster healthy, and the stack committed, for the next.
  firstDeploy(scenario);
  snapshots(scenario);
  isolation(scenario);
  mistakes(scenario, 1, 'unchanged');
  sharing(scenario);
  recovery(scenario);
  upgrade(scenario);
  if (EVERYTHING) {
    mistakes(scenario, 2, 'unchanged');
    mistakes(scenario, 3, 'reverted');
    powerCut(scenario);
  }
  reboots(scenario);
  lostServer(scenario);
  destroy(scenario);
});
