// What administrators do to their servers. Each test leaves the cluster healthy for the next.
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { NEWEST_TESTED, type Problem } from '../../../src/schema/index.js';
import { nodeOn } from '../../support/platforms/hosts/jump-host.js';
import { requirePassword, type Server } from '../../support/platforms/hosts/servers.js';
import { Team } from '../../support/platforms/hosts/team.js';
import { HAS_RIG } from '../../support/stock/rig.js';
import { recoverFrom } from '../../support/troubles/recovery.js';
import { observeStatus } from '../../support/troubles/status.js';
import { powerCycle, swapAddresses } from '../../support/troubles/virtual-machines.js';

const timeout = 1_200_000;
const DATA = '/var/lib/quorate-services';

/** Rule 7.1.12 of the CIS benchmarks. Prints the files that it changes. */
const ADOPT_UNOWNED = 'find /var /run -xdev \\( -nouser -o -nogroup \\) -print -exec chown -h root:root {} +';
const REMOVE_ACCOUNTS = "sed -i '/^quorate-/d' /etc/passwd /etc/shadow /etc/group /etc/gshadow";
const RESTART_ENGINE = "systemctl restart --no-block 'quorate-*-engine.service'";

const names = (code: string, text: string) => (problem: Problem) =>
  problem.code === code && problem.message.includes(text);

describe.runIf(HAS_RIG)('the advice of status leads back to three voters', { timeout }, () => {
  let team: Team;
  const ids = async () => (await team.lab.status()).nodes.map(({ id }) => id);

  beforeAll(async () => {
    team = await Team.start('nspawn', [NEWEST_TESTED.openbao]);
    await team.init();
  }, timeout);
  afterAll(() => team?.stop());

  async function standby(): Promise<Server> {
    const report = await team.lab.status();
    return team.servers.find((server) => nodeOn(report, server).state === 'standby') as Server;
  }

  /** Expects that each command reports the cause, and that none gives the server up. */
  async function expectCause(code: string, ...commands: readonly (readonly [string, ...string[]])[]): Promise<void> {
    for (const command of commands) {
      const { text } = await team.quorate(...command);
      expect(text).toContain(code);
      expect(text).not.toMatch(/--lost|replace it/i);
    }
  }

  test('in a cluster that was deployed', async () => team.logIn(await team.deploy()));

  test('and is not needed after a hardening run', () =>
    recoverFrom(team, {
      cause: async () => expect((await team.onAll(ADOPT_UNOWNED)).join()).not.toContain('quorate'),
    }));

  test('after the accounts were purged, and a hardening run gave all files to root', async () => {
    const before = await ids();
    const cause = async () => {
      await team.onAll(REMOVE_ACCOUNTS);
      expect((await team.quorate('doctor')).text).toContain('have no accounts');
      expect((await team.onAll(ADOPT_UNOWNED.replace(' /run', ''))).join()).toContain('vault.db');
      await team.run(team.servers[0], RESTART_ENGINE);
    };
    await recoverFrom(team, { cause, reported: names('QRT-HOST-FILES', team.servers[0].address) });
    expect(await ids()).toEqual(before);
    expect((await team.onAll(ADOPT_UNOWNED)).join()).not.toContain('quorate');
  });

  test('after sudo has begun to ask for a password', async () => {
    const server = await standby();
    const cause = async () => {
      await requirePassword(team.rig, server, 'not typed');
      await expectCause('QRT-HOST-SUDO', ['status'], ['diff', '--details'], ['deploy', '--auto-approve']);
    };
    const follow = ([, rule]: RegExpExecArray) => team.run(server, `echo 'admin ${rule}' > /etc/sudoers.d/zz-deploy`);
    const byHand = [{ advice: /`\S+ (ALL=.*?)` in \/etc\/sudoers.d/, follow }];
    await recoverFrom(team, { cause, reported: names('QRT-HOST-SUDO', server.address), byHand });
  });

  test('and the firewall loads again after it was saved with the table of a node', async () => {
    const server = await standby();
    const reload = () => team.run(server, 'systemctl restart nftables; nft list ruleset');
    const cause = async () => {
      await team.run(
        server,
        `set -e; apt-get -qq update; apt-get -qq -y install nftables; systemctl start nftables
        nft add rule inet filter input tcp dport 5432 drop; { echo flush ruleset; nft list ruleset; } > /etc/nftables.conf`,
      );
      expect((await team.quorate('doctor')).text).toContain('/etc/nftables.conf contains the table of a node');
      expect(await reload()).not.toContain('dport 5432');
    };
    await recoverFrom(team, { cause });
    const { stdout } = await team.lab.quorate(['status', 'prod', '--json']);
    const notes: string[] = JSON.parse(stdout).notes;
    await team.run(server, /As root: (sed .*)/.exec(notes.join('\n'))?.[1] ?? 'false');
    expect(await reload()).toContain('dport 5432');
  });

  test('after the disk of the nodes was mounted with noexec', async () => {
    const server = await standby();
    const cause = async () => {
      await team.run(server, 'mount --bind /var/lib /var/lib && mount -o remount,bind,noexec /var/lib');
      await expectCause('noexec', ['status'], ['doctor']);
    };
    const byHand = [{ advice: /noexec/, follow: () => team.run(server, 'umount --lazy /var/lib') }];
    await recoverFrom(team, { cause, reported: names('QRT-HOST-UNFIT', server.address), byHand });
  });

  test('after two servers got the address of each other', async () => {
    const [[one, two], before] = [team.servers, await ids()];
    await recoverFrom(team, {
      cause: () => swapAddresses(team, one, two),
      reported: names('QRT-HOST-KEY', `presents the host key of ${two.address}`),
      byHand: [{ advice: /Give each server its own address/, follow: () => powerCycle(team, [one, two]) }],
    });
    expect(await ids()).toEqual(before);
  });

  test('after a node that was declared lost has come back, which unseal leaves out', async () => {
    const server = await standby();
    const { id } = nodeOn(await team.lab.status(), server);
    const cause = async () => {
      await team.rig.cutPower(server.name);
      await team.succeeds(team.lab, 'node remove', id, '--lost');
      await team.rig.powerOn(server.name);
      await team.rig.booted(server.name);
      expect(await team.succeeds(team.lab, 'unseal')).not.toContain(id);
      expect((await team.quorate('unseal', '--node', id)).text).toContain('it must stay sealed');
    };
    await recoverFrom(team, { cause, reported: ({ message }) => message.includes(id) });
  });

  test('and no other user of a server holds up a reboot, whose command is logged', async () => {
    const server = await standby();
    const hold = 'for path in /var/lib /run/quorate-*; do flock $path sleep 600 & done; wait';
    await team.run(server, `systemd-run --uid=nobody --unit=locks sh -c '${hold.replaceAll('$', '$$$$')}'`);
    await expect.poll(() => team.run(server, 'flock -n /var/lib true || echo held')).toBe('held');
    await team.run(server, `sh ${DATA}/*/filter`);
    const command = 'echo patched; setpriv --reuid=65534 cat /run/quorate-command.lock || true';
    const { text } = await team.quorate('reboot', server.address, '--if-needed', '--run', command);
    expect(text).toMatch(/as root: echo patched.*Permission denied.*needs no reboot/s);
    expect(await team.run(server, 'journalctl -t quorate -o cat')).toContain('admin runs as root: echo patched');
    expect(await team.run(server, "find /run -maxdepth 1 -name 'quorate-*.lock'")).toBe('');
    await observeStatus(team.lab, 'the cluster is healthy', ({ healthy }) => healthy);
  });
});
