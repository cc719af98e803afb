import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { StatusReport } from '../../../src/schema/index.js';
import { MOUNT } from '../../support/labs/lab-access.js';
import { expectOldAgentsRefused, PREVIOUS_RELEASE } from '../../support/labs/old-agents.js';
import { builtRelease, hasRelease } from '../../support/labs/released.js';
import { losingNothing, snapshotsOf, takeSnapshotsOfTwoDays } from '../../support/platforms/hosts/inventory.js';
import { Team } from '../../support/platforms/hosts/team.js';
import { HAS_RIG } from '../../support/stock/rig.js';

const COMMIT = 'b7673ae8';
const [OLD, NEW] = ['2.7.1', '2.7.2'];
const ADMINISTRATORS = 'stacks/administrators/prod.txt';
const timeout = 1_200_000;
const isPossible = HAS_RIG && (await hasRelease(COMMIT));

describe.runIf(isPossible)(`servers, administrators and a shared store that ${COMMIT} set up`, { timeout }, () => {
  const password = { input: randomUUID() };
  let team: Team;
  let released: StatusReport;

  const logInAsBob = () =>
    team.lab.quorate(['login', 'prod', '-method=userpass', '-token-only', 'username=bob', 'password=-'], password);

  async function deployConfiguration(): Promise<string> {
    const deploy = ['node_modules/.bin/quorate', 'deploy', 'prod-config', '--auto-approve'];
    const { exitCode, text } = await team.quorate('exec', '--', ...deploy);
    expect(exitCode, text).toBe(0);
    return text;
  }

  beforeAll(async () => {
    team = await Team.start('nspawn', [OLD, NEW]);
    team.lab.installPackage(await builtRelease(COMMIT));
  }, timeout);
  afterAll(() => team?.stop());

  test('are deployed by the release', async () => {
    await team.init(NEW);
    await team.logIn(await team.deploy());
    team.edit(/$/, 'bob\n', ADMINISTRATORS);
    await deployConfiguration();
    const { exitCode, text } = await team.lab.quorate(
      ['login', 'prod', '--set-password', 'bob', 'password=-'],
      password,
    );
    expect(exitCode, text).toBe(0);
    await team.share();
    await takeSnapshotsOfTwoDays(team);
    released = await team.lab.status();
    team.lab.installPackage();
  });

  test('are refused by this version, and keep their nodes', async () => {
    await expectOldAgentsRefused(team.lab);
    team.lab.installPackage(await builtRelease(PREVIOUS_RELEASE));
    const nodes = released.nodes.map(({ id }) => ({ id }));
    expect(await team.lab.status()).toMatchObject({ cluster_id: released.cluster_id, leader: released.leader, nodes });
  });

  test('are healthy according to this version after a deploy of the previous release', async () => {
    await team.deploy();
    team.lab.installPackage();
    expect(await team.lab.status()).toMatchObject({ healthy: true, cluster_id: released.cluster_id });
  });

  test("the release's shares open its snapshot", () => team.verifyBackup());

  test('an upgrade loses no write, snapshot or share, and then neither stack has anything to do', async () => {
    await team.succeeds(team.lab, 'upgrade', '--to', NEW, '--no-review');
    await losingNothing(team, () => team.counting(team.servers[0], () => team.deploy()));
    expect(await team.lab.status()).toMatchObject({ cluster_id: released.cluster_id, engine: { version: NEW } });
    expect(await team.deploy()).toContain('nothing to do');
    // Nothing shows which cluster has issued the token that the release stored.
    const login = await team.lab.quorate(['login', 'prod', '-method=token', `token=@${team.lab.home}/.vault-token`]);
    expect(login.exitCode, login.text).toBe(0);
    expect(await deployConfiguration()).toContain('nothing to do');
  });

  test("the release's snapshot can be restored", async () => {
    await (await team.admin()).kv2(MOUNT).put('kept', { value: 'overwritten' });
    const [oldest] = await snapshotsOf(team);
    await team.succeeds(team.lab, 'restore', '--snapshot', oldest?.id ?? '');
    await team.expectHealthy();
    await team.expectSecret();
  });

  test('an administrator logs in with his password, until he is removed from the file', async () => {
    const { exitCode, stdout, stderr } = await logInAsBob();
    expect(exitCode, stderr).toBe(0);
    const bob = (await team.admin()).withToken(stdout);
    expect(await bob.policies.list()).toContain('default');

    team.edit('bob\n', '', ADMINISTRATORS);
    await deployConfiguration();
    await expect(bob.policies.list()).rejects.toMatchObject({ status: 403 });
    expect((await logInAsBob()).stderr).toContain('QRT-LOGIN-DENIED');
  });
});
