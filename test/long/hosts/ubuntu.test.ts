import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { NEWEST_TESTED } from '../../../src/schema/index.js';
import { footprintOf, requirePassword } from '../../support/platforms/hosts/servers.js';
import { Team } from '../../support/platforms/hosts/team.js';
import { typeOn } from '../../support/platforms/hosts/terminal.js';
import { HAS_RIG } from '../../support/stock/rig.js';

const timeout = 1_200_000;
const SECRET = randomBytes(12).toString('hex');
const PASSWORD = ` it's "$HOME" \\ ü ${SECRET}`;

/** The arguments and environments with this text, of all processes. The servers' processes are among them. */
function processesWith(text: string): string[] {
  const files = readdirSync('/proc').flatMap((pid) => (Number(pid) ? [`${pid}/cmdline`, `${pid}/environ`] : []));
  return files.filter((file) => {
    try {
      return readFileSync(`/proc/${file}`).includes(text);
    } catch {
      return false;
    }
  });
}

describe.runIf(HAS_RIG)('Ubuntu 26.04 and Debian 12, with a sudo password and needrestart', { timeout }, () => {
  let team: Team;

  beforeAll(async () => {
    team = await Team.start('nspawn', [NEWEST_TESTED.openbao], ['ubuntu-26.04', 'ubuntu-26.04']);
    // Ubuntu still takes these three from GNU.
    await team.run(team.servers[0], 'for name in df cp rm; do ln -sf ../lib/cargo/bin/coreutils/$name /usr/bin; done');
    for (const server of team.servers) {
      await requirePassword(team.rig, server, PASSWORD);
      await team.noteFootprint(server);
    }
  }, timeout);
  afterAll(() => team?.stop());

  async function type(line: string, answers = [PASSWORD], exitCode = 0): Promise<string> {
    const shown = await typeOn(team.lab, line, answers, exitCode);
    expect(shown).not.toContain(SECRET);
    return shown;
  }

  test('init asks again after a wrong password, and doctor asks once for all servers', async () => {
    expect(await team.run(team.servers[0], 'sudo --version; df --version')).toMatch(/sudo-rs.*uutils/s);
    const init = `quorate init --hosts ${team.servers.map(({ address }) => address)} --yes --no-install`;
    await type(`exec ${init}`, ['\x03'], 130);
    expect(await type(init, ['wrong', PASSWORD])).toContain('did not accept that password');
    expect((await type('quorate doctor prod | cat')).match(/^ok +host .* can run a node/gm)).toHaveLength(3);
  });

  test('a deploy asks once, and the password is in no argument, environment, file or log', async () => {
    const [leaks, controls] = [new Set<string>(), new Set<string>()];
    const watch = setInterval(() => {
      for (const file of processesWith(SECRET)) leaks.add(file);
      if (controls.size === 0) for (const file of processesWith('quorate-input-begins')) controls.add(file);
    }, 1_000);
    await type('quorate deploy prod --auto-approve').finally(() => clearInterval(watch));
    // With TF_LOG, Terraform starts the provider itself.
    const again = await type('TF_LOG=debug TF_LOG_PATH=$PWD/log quorate deploy prod --auto-approve');
    expect(again).toContain('nothing to do');
    expect(again).not.toContain('QRT-HOST-SUDO');
    expect([...leaks]).toEqual([]);
    expect(controls.size).toBeGreaterThan(0);
    const planted = join(team.lab.home, 'planted');
    writeFileSync(planted, PASSWORD);
    expect((await execa('grep', ['-rlF', SECRET, dirname(team.lab.dir)])).stdout).toBe(planted);
    const search = `echo ${SECRET} > /tmp/planted; journalctl --all > /tmp/journal
      grep -rlsF ${SECRET} /etc /home /root /tmp /var/log /var/lib/quorate-services; true`;
    expect(await team.onAll(search)).toEqual(Array(3).fill('/tmp/planted'));
  });

  test('a command in a pipeline asks on the terminal, after the prompt of the program before it', async () => {
    const gpg = 'stty -echo; sleep 8; printf "Passphrase (not shown): " >&2; read -r it; stty echo; [ "$it" = mine ]';
    const line = `token=$({ ${gpg} && quorate keys decrypt prod; } | quorate keys root prod) && echo "is $token"`;
    expect(await type(line, ['mine', PASSWORD])).toMatch(/^is s\.\S+$/m);
  });

  test('in CI, commands say what is needed, and the same deploy then succeeds on a terminal', async () => {
    const needed = /QRT-HOST-SUDO.*needs a password.*NOPASSWD/s;
    expect(await type('CI=true quorate status prod || true', [])).toMatch(needed);
    team.edit('deletionProtection: true', 'deletionProtection: false');
    expect(await team.quorate('deploy', '--auto-approve')).toMatchObject({
      exitCode: 1,
      text: expect.stringMatching(needed),
    });
    await type('quorate deploy prod --auto-approve');
  });

  test('needrestart leaves a node alone after a library update, and would restart it otherwise', async () => {
    const run = (script: string) => team.run(team.servers[1], script);
    const starts = () =>
      run(
        "systemctl show -p InvocationID 'quorate-*-engine.service'; systemctl show -p InvocationID 'quorate-*-agent.service'",
      );
    const before = await starts();
    await run('cd /usr/lib/*-linux-gnu; cp -p libc.so.6 new; mv new libc.so.6');
    expect(await run('needrestart -l -r a')).toMatch(/deferred:.*quorate-prod-\S+-filter/s);
    expect(await starts()).toBe(before);
    await run('rm /etc/needrestart/conf.d/*quorate*; needrestart -l -r a');
    for (const line of before.split('\n')) await expect.poll(starts, { timeout: 60_000 }).not.toContain(line);
    const status = () => type('quorate status prod || true');
    await expect.poll(status, { timeout: 180_000, interval: 5_000 }).toMatch(/^prod: healthy/m);
  });

  test('logs and destroy ask once, and every server is left as it was', async () => {
    const id = (await team.run(team.servers[0], 'ls /var/lib/quorate-services')).replace('prod-', '');
    expect(await type(`quorate logs prod ${id} --platform`)).toContain(' engine ');
    await type('quorate destroy prod --auto-approve');
    for (const [server, footprint] of team.footprints) expect(await footprintOf(team.rig, server)).toBe(footprint);
    expect(await team.onAll('ls -d /etc/needrestart 2>/dev/null | wc -l')).toEqual(['1', '1', '0']);
  });
});
