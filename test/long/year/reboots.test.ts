import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { httpText } from '../../../src/lib/index.js';
import { NEWEST_TESTED } from '../../../src/schema/index.js';
import { entryOf } from '../../support/labs/counting-client.js';
import { nodeOn } from '../../support/platforms/hosts/jump-host.js';
import { bootsOf, leaderLast, rebootedSince } from '../../support/platforms/hosts/reboots.js';
import { RoamingClient } from '../../support/platforms/hosts/roaming-client.js';
import { Team } from '../../support/platforms/hosts/team.js';
import { HAS_RIG } from '../../support/stock/rig.js';

const PATIENT = { timeout: 180_000, interval: 1_000 };

describe.runIf(HAS_RIG)('reboots of the servers of init --hosts, with Shamir', () => {
  let team: Team;
  let token: string;
  let ca: string;
  const unseal = async () =>
    team.lab.quorate(['unseal', 'prod'], { input: await team.succeeds(team.lab, 'keys decrypt') });
  const unsealed = () =>
    expect.poll(() => unseal().then(() => team.lab.status()), PATIENT).toMatchObject({ healthy: true });

  beforeAll(async () => {
    team = await Team.start('nspawn', [NEWEST_TESTED.openbao]);
    await team.init();
    team.edit('Seal.peers()', 'Seal.shamir()');
    let deployed = await team.quorate('deploy', '--auto-approve');
    for (let node = 0; node < 6 && deployed.exitCode !== 0; node++) {
      await unseal();
      deployed = await team.quorate('deploy', '--auto-approve');
    }
    token = await team.bootstrap(deployed.text);
    ({ ca } = await entryOf(team.access, team.servers[0].address));
  });
  afterAll(() => team?.stop());

  test('a pending reboot is advice in status and metrics, and decides the plan of --if-needed', async () => {
    const [server, , leader] = await leaderLast(team);
    const metrics = async () => (await httpText({ url: new URL(`https://${server.address}:8202/metrics`), ca })).text;
    expect(await metrics()).toMatch(
      /^quorate_reboot_pending 0$.*^quorate_packages_newest_seconds \d.*"system".*"runtime"/ms,
    );
    expect(await team.succeeds(team.lab, 'reboot', '--if-needed')).toBe('no server needed a reboot');
    for (const one of [server, leader]) await team.run(one, 'touch /run/reboot-required');
    expect(await metrics()).toMatch(/^quorate_reboot_pending 1$/m);
    const status = await team.quorate('status');
    expect(status.text).toMatch(/^system: debian 12, newest package .*QRT-REBOOT-PENDING/ms);
    expect(status.exitCode).toBe(0);
    const { text } = await team.quorate('reboot', '--if-needed', '--plan');
    expect(text.match(/(?<=^\d+\. )(reboot [\d.]+|step down)/gm)).toEqual([
      `reboot ${server.address}`,
      'step down',
      `reboot ${leader.address}`,
    ]);
  });

  test('a command that fails stops at the first server, which serves again', async () => {
    const boots = await bootsOf(team);
    const { exitCode, text } = await team.quorate('reboot', '--run', 'touch /run/tried; echo no mirror >&2; exit 100');
    expect(text).toMatch(/no mirror.*QRT-REBOOT: the command exited with 100/s);
    expect(exitCode).toBe(1);
    expect((await team.onAll('ls /run | grep -c tried || true')).sort()).toEqual(['0', '0', '1']);
    expect(await rebootedSince(team, boots)).toEqual([]);
    await team.expectHealthy();
  });

  test('a node that does not return stops it, and the repeated command waits for the shares', async () => {
    const [server] = await leaderLast(team);
    const unit = `quorate-prod-${nodeOn(await team.lab.status(), server).id}.service`;
    const boots = await bootsOf(team);
    await team.run(server, `systemctl disable ${unit}`);
    expect((await team.quorate('reboot', '--timeout', '0.5')).text).toMatch(/QRT-REBOOT: \S+ is not back after 30 s/);
    await expect.poll(() => team.run(server, `systemctl enable --now ${unit}`), PATIENT).toBeDefined();
    expect(await rebootedSince(team, boots)).toEqual([server.address]);

    const given: Promise<unknown>[] = [];
    const onLine = (line: string) => line.includes('waiting for the share holders') && given.push(unseal());
    const { exitCode, text } = await team.lab.quorate(['reboot', 'prod', server.address, '--if-needed'], { onLine });
    expect(exitCode, text).toBe(0);
    expect(await Promise.all(given)).toHaveLength(1);
    await team.expectHealthy();
  });

  test('on `sudo reboot` the leader hands over, and no other server is rebooted while it is sealed', async () => {
    const [other, , leader] = await leaderLast(team);
    const boots = await bootsOf(team);
    const client = new RoamingClient([other.address], { ca }, token, 50);
    await delay(1_000);
    await team.run(leader, 'systemctl reboot');
    await expect
      .poll(() => rebootedSince(team, boots), PATIENT)
      .toEqual([leader.address])
      .finally(() => client.stop());
    process.stdout.write(`write gap of a leader's reboot: ${client.gapMs} ms\n`);
    expect(client.moves).toHaveLength(1);
    expect((await team.quorate('reboot', other.address)).text).toContain('QRT-QUORUM-AT-RISK');
    expect(await rebootedSince(team, boots)).toEqual([leader.address]);
    await unsealed();
    expect(await team.run(leader, "journalctl -o cat -u 'quorate-*-agent.service'")).toContain(
      'leadership was handed over',
    );
  });

  test('the doctor warns of automatic reboots at the same time', async () => {
    await team.onAll('command -v unattended-upgrade || ln -s /bin/true /usr/bin/unattended-upgrade');
    expect((await team.quorate('doctor')).text).not.toContain('automatic reboots');
    await team.onAll(
      `echo 'Unattended-Upgrade { Automatic-Reboot "true"; Automatic-Reboot-Time "02:00"; };' > /etc/apt/apt.conf.d/99reboot`,
    );
    expect((await team.quorate('doctor')).text).toMatch(/automatic reboots.*same\s+time.*\(02:00\)/s);
  });
});
