import { afterAll, beforeAll, describe, test } from 'vitest';
import { Authority } from '../support/engine/authority.js';
import { EVERYTHING } from '../support/everything.js';
import { InitStack } from '../support/mistakes/init-stack.js';
import { Team } from '../support/platforms/hosts/team.js';
import { HAS_RIG } from '../support/stock/rig.js';
import { listenForWebhook } from '../support/webhook.js';
import { protectedBackups } from './servers/backups.js';
import { destroy, firstDeploy } from './servers/deploy.js';
import { isolation } from './servers/isolation.js';
import { lostServer } from './servers/losses.js';
import { pullRequests } from './servers/pull-requests.js';
import { reboots } from './servers/reboots.js';
import { recovery } from './servers/recovery.js';
import { NEW, OLD, type Scenario } from './servers/scenario.js';
import { setUp } from './servers/set-up.js';
import { sickServer } from './servers/sick-server.js';
import { snapshots } from './servers/snapshots.js';
import { upgrade } from './servers/upgrade.js';

const timeout = 1_200_000;

describe.runIf(HAS_RIG)('the stack of init --hosts --ops --backup, behind a jump host', { timeout }, () => {
  const scenario = { timeout } as Scenario;

  beforeAll(async () => {
    scenario.team = await Team.start('nspawn', [OLD, NEW]);
    scenario.backup = await scenario.team.rent('backup');
    const { team, backup } = scenario;
    // As on the RHEL family.
    await team.run(backup, 'chmod 700 /etc/ssh/sshd_config.d');
    const company = await Authority.create('Company');
    await team.run(team.jump, `mkdir -p /etc/ssl/certs; echo '${company.pem}' >> /etc/ssl/certs/ca-certificates.crt`);
    scenario.webhook = await listenForWebhook(team.rig.operator, 0, company);
  }, timeout);
  afterAll(async () => {
    scenario.webhook?.close();
    await scenario.team?.stop();
  });

  // Each part leaves the cluster healthy, and the stack committed, for the next.
  firstDeploy(scenario);
  setUp(scenario);
  snapshots(scenario);
  if (EVERYTHING) protectedBackups(scenario);
  isolation(scenario);
  if (EVERYTHING) test('random mistakes cost nothing', () => new InitStack(scenario.team).play(1, 'unchanged'));
  recovery(scenario);
  pullRequests(scenario);
  upgrade(scenario);
  reboots(scenario);
  if (EVERYTHING) sickServer(scenario);
  if (EVERYTHING) lostServer(scenario);
  destroy(scenario);
});
