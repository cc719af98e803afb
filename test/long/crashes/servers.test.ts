import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Evidence } from '../../support/crash/evidence.js';
import { RunningDeploy } from '../../support/crash/running-deploy.js';
import { losingNothing, takeSnapshotsOfTwoDays } from '../../support/platforms/hosts/inventory.js';
import { Team } from '../../support/platforms/hosts/team.js';
import { HAS_RIG } from '../../support/stock/rig.js';

const timeout = 1_500_000;
const [OLD, NEW] = ['2.7.1', '2.7.2'];

describe.runIf(HAS_RIG)('killed deploys of the stack of init --hosts', { timeout }, () => {
  let team: Team;
  beforeAll(async () => {
    team = await Team.start('nspawn', [OLD, NEW]);
    await team.init();
  }, timeout);
  afterAll(() => team?.stop());

  /** Starts a deploy, and kills it with its Terraform and provider as soon as it reports this step. */
  async function killAt(step: RegExp): Promise<void> {
    let isReached = false;
    const onLine = (line: string) => {
      isReached ||= step.test(line);
      process.stdout.write(`${line}\n`);
    };
    const deploy = RunningDeploy.startInstalled(team.lab, { onLine });
    await deploy.reaches(`${step}`, () => isReached).finally(() => deploy.kill());
  }

  test('a first deploy ends in one cluster, which the stored shares open', async () => {
    const evidence = new Evidence(team.lab);
    for (const step of [/: copy engine\/bao /, /^ {2}give the key /, /^ {2}initialize /, /^ {2}join /])
      await killAt(step);
    const stored = evidence.entry();
    expect(stored).toMatchObject({ state: 'confirmed' });
    await team.deploy();
    expect(evidence.entry()).toEqual({ ...stored, root_token: null, root_revoked: expect.any(String) });
    expect(stored).toMatchObject({ cluster_id: (await team.lab.status()).cluster_id });
    expect(evidence.archived()).toEqual([]);

    await team.logIn('`npx quorate login prod --bootstrap YOUR-NAME`');
    await takeSnapshotsOfTwoDays(team);
    await team.verifyBackup();
  });

  test('an upgrade with a shared store and state loses no write, snapshot or share', async () => {
    await team.share();
    await team.succeeds(team.lab, 'upgrade', '--to', NEW, '--no-review');
    const upgrade = async () => {
      const nodes = () => team.onAll('ls /var/lib/quorate-services');
      await killAt(/^ {2}join /);
      const created = (await nodes()).join('\n').split('\n');
      for (const step of [/^ {2}step down /, /^ {2}remove /, /^destroy quorate_hosted_machine/]) await killAt(step);
      await team.deploy();
      // Terraform had not saved all of them.
      expect(created).toEqual(expect.arrayContaining(await nodes()));
    };
    await losingNothing(team, () => team.counting(team.servers[0], upgrade));
    expect(team.version).toBe(NEW);
    await team.expectSecret();
    expect(await team.deploy()).toContain('nothing to do');
  });
});
