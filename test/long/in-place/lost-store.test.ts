// The stack of `init --hosts`, with its peer seal and PGP holder, loses its store and its Terraform state.
import { readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { CountingClient, whileCounting } from '../../support/labs/counting-client.js';
import { MOUNT } from '../../support/labs/lab-access.js';
import { PAUSE_MS } from '../../support/labs/own-machines.js';
import { Team } from '../../support/platforms/hosts/team.js';
import { HAS_RIG } from '../../support/stock/rig.js';

let team: Team;
let recoveryShare: string;
let sealShare: string;

const adopt = (shares: readonly string[], ...flags: string[]) =>
  team.lab.quorate(['adopt', 'prod', '--in-place', '--yes', ...flags], { input: shares.join('\n') });
const nodes = () => team.onAll('ls /var/lib/quorate-services');

describe.runIf(HAS_RIG)('a serving cluster whose store is lost', { timeout: 1_200_000 }, () => {
  beforeAll(async () => {
    team = await Team.start('nspawn', ['2.7.2']);
    await team.init();
    await team.logIn((await team.quorate('deploy', '--auto-approve')).text);
    recoveryShare = await team.succeeds(team.lab, 'keys decrypt');
    sealShare = await team.succeeds(team.lab, 'keys decrypt', '--seal');
    rmSync(team.lab.store, { recursive: true });
  }, 1_200_000);
  afterAll(() => team?.stop());

  test('init recognizes it, and a stack that would shut its clients out is refused', async () => {
    const stack = join(team.lab.dir, 'stacks/prod.ts');
    renameSync(stack, `${stack}.deployed`);
    const hosts = team.servers.map(({ address }) => address).join(',');
    const { text } = await team.lab.quorate(['init', '--hosts', hosts, '--yes', '--no-install']);
    const refused = await adopt([], '--plan');
    renameSync(`${stack}.deployed`, stack);
    expect(text).toContain('quorate adopt prod --in-place');
    expect(refused.text).toContain(`the nodes also admit ${team.rig.operator}/32`);
    expect(refused.text).not.toContain('the nodes have');
    expect(readdirSync(join(team.lab.dir, '.quorate'), { recursive: true })).not.toContain('prod/machines');
  });

  test('it comes back with the right shares, under a client that trusts only the old CA', async () => {
    const before = await nodes();
    await team.counting(team.servers[0], async () => {
      expect((await adopt([sealShare, 'ab'.repeat(32)])).text).toContain('QRT-WRONG-SHARE');
      const { exitCode, text } = await adopt([recoveryShare, sealShare]);
      expect(exitCode, text).toBe(0);
    });
    await team.expectHealthy();
    expect(await nodes()).toEqual(before);
  });

  test('nothing but the rollover gives a node a certificate that this client would reject', async () => {
    expect((await team.quorate('certs renew')).text).toContain('QRT-CA-KEY-LOST');
    expect((await team.quorate('deploy', '--auto-approve')).text).toContain('QRT-CA-KEY-LOST');
  });

  test('with the new CA file, clients stay connected while it becomes an ordinary environment', async () => {
    const before = await nodes();
    const { stdout: token } = await team.lab.quorate(['keys', 'root', 'prod'], { input: recoveryShare });
    const ca = readFileSync(join(team.lab.store, 'ca.pem'), 'utf8');
    const entry = { address: `https://${team.servers[0].address}:8200`, ca };
    await whileCounting(CountingClient.withToken(entry, MOUNT, token, PAUSE_MS.nspawn), async () => {
      await team.succeeds(team.lab, 'certs rollover');
      const review = await team.succeeds(team.lab, 'deploy', '--auto-approve');
      expect(review).toContain("the running cluster is added to Terraform's state");
    });
    await team.expectHealthy();
    expect(await nodes()).toEqual(before);
  });
});
