import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { acquireOpenTofu } from '../../src/engine/index.js';
import { EVERYTHING } from '../support/everything.js';
import { nodeOn } from '../support/platforms/hosts/jump-host.js';
import { footprintOf, type Server } from '../support/platforms/hosts/servers.js';
import { COPIES, fileOf, losePower, SERVICE, untilLogged } from '../support/platforms/hosts/set-up.js';
import { Team } from '../support/platforms/hosts/team.js';
import { HAS_RIG } from '../support/stock/rig.js';
import { listenForWebhook, URL_SECRET } from '../support/webhook.js';
import { deployResult, NEW, OLD } from './servers/scenario.js';

const timeout = 900_000;
const STORE = '/srv/quorate-store/prod';
const SSH = '-o BatchMode=yes -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR';
const keyOf = ({ hostKey }: Server) => hostKey.split(' ', 2).join(' ');

describe.runIf(HAS_RIG)('three commands, with an operations host and a backup server', { timeout }, () => {
  let team: Team;
  let backup: Server;
  let operations: Server;
  let webhook: Awaited<ReturnType<typeof listenForWebhook>>;
  const status = async () => JSON.parse(await team.succeeds(team.lab, 'status', '--json'));

  beforeAll(async () => {
    // The operators cannot download it.
    await acquireOpenTofu();
    team = await Team.start('nspawn', [EVERYTHING ? OLD : NEW, NEW]);
    [backup, operations] = [await team.rent('backup'), team.jump];
    webhook = await listenForWebhook(team.rig.operator);
  }, timeout);
  afterAll(async () => {
    webhook?.close();
    await team?.stop();
  });

  test('init refuses a backup on the operations host, and writes nothing', async () => {
    const hosts = ['--hosts', team.servers[0].address, '--yes', '--no-install'];
    const { text } = await team.lab.quorate(['init', ...hosts, '--ops', 'jump', '--backup', 'admin@jump']);
    expect(text).toMatch(/QRT-SET-UP: .* which is in use/);
    expect(readdirSync(team.lab.dir)).toEqual(['node_modules']);
  });

  test('leave only what people must do', async () => {
    const url = fileOf(team, 'url', `${webhook.url}\r\n`);
    const options = ['--ops', 'jump', '--backup', backup.address, '--webhook-file', url, '--heartbeat-file', url];
    await team.init(undefined, [...options, '--unseal']);
    const printed = await team.deploy();
    await team.bootstrap(printed);
    team.commit('Deploy prod');

    expect(printed.match(/QRV-ACCESS-GRANTED/g)).toHaveLength(3);
    expect(printed).toMatch(/the copy was restored.*What is left for people/s);
    expect(webhook.posts).toMatchObject([{ event: 'test' }]);
    expect(await team.run(backup, `find ${COPIES} -type f`)).toContain('.snap');
    expect(readdirSync(join(team.lab.dir, 'shares'), { recursive: true }).join()).toMatch(/seal-share-1-.*\/share-1-/);
    await expect.poll(async () => (await status()).service?.by, { timeout: 60_000 }).toMatch(`${SERVICE}@`);
    expect(webhook.pings).toBeGreaterThan(0);
    const { recovery } = await status();
    expect(recovery.risks).toMatchObject([{ id: 'single-holder' }, { message: 'shares not verified' }]);
    expect(await team.run(operations, `grep -rl users/alice ${STORE}`)).toContain('/state/prod-config/');
    expect(printed).not.toContain(URL_SECRET);
  });

  test('the URL is in the store, and neither in the project, the state, the unit nor a log', async () => {
    const search = `journalctl > /tmp/journal; grep -rlsF ${URL_SECRET} ${STORE} /etc /tmp /var/log || true`;
    expect((await team.run(operations, search)).split('\n')).toEqual(
      Array(2).fill(expect.stringContaining('/store/working/')),
    );
    const { dir, home } = team.lab;
    const words = ['-rlF', '--exclude-dir=node_modules', '--exclude-dir=images', URL_SECRET, dir, home];
    expect((await execa('grep', words)).stdout).toBe(join(home, 'url'));
  });

  test("the service's key works only from its host, and the backup key only in its directory", async () => {
    const [one] = team.servers;
    const key = await team.run(operations, `cat /var/lib/${SERVICE}/.ssh/id_ed25519`);
    const logIn = `umask 077; echo '${key}' > /tmp/key; ssh -n ${SSH} -i /tmp/key ${SERVICE}@${one.address} sudo id -u 2>&1; true`;
    expect(await team.run(operations, logIn)).toMatch(/^0$/m);
    expect(await team.run(backup, logIn)).toContain('Permission denied');

    const login = `${SSH} -i /tmp/key quorate-backup-prod@${backup.address}`;
    const seen = await team.run(
      one,
      `umask 077; cat /var/lib/quorate-services/*/home/config/storage-credentials > /tmp/key
      printf 'ls -1 /..\\n-get /etc/passwd /dev/null\\n' | sftp -b - ${login} 2>&1; ssh -n ${login} id; true`,
    );
    expect(seen).toMatch(/\/\.\.\n\/\.\.\/snapshots\nsftp> .*not found.*sftp connections only/s);
  });

  test('a colleague needs a clone and access', async () => {
    await team.hire();
    expect((await team.colleague.quorate(['status', 'prod'])).exitCode).toBe(2);
    await team.run(
      operations,
      'gpasswd --add colleague quorate-store-prod; setpriv --reuid=colleague sh -c "kill -KILL -1"',
    );
    expect(await deployResult(team, team.colleague)).toBe('nothing');
  });

  describe.runIf(EVERYTHING)('later', () => {
    test('a deploy restores a stopped service, a lost account and a lost confinement, and posts no second test', async () => {
      await team.run(team.servers[1], `rm /etc/sudoers.d/${SERVICE}`);
      await team.run(backup, 'rm /etc/ssh/sshd_config.d/quorate-backup-prod.conf');
      expect(await team.deploy()).toContain('0 created, 2 changed');
      await team.run(operations, `systemctl stop ${SERVICE}`);
      expect(await deployResult(team)).toBe('applied');
      expect(await team.run(operations, `systemctl is-active ${SERVICE}`)).toBe('active');
      expect(await deployResult(team)).toBe('nothing');
      expect(webhook.posts.filter(({ event }) => event === 'test')).toHaveLength(1);
    });

    test('an upgrade gives the service the new image, with which it replaces a machine', async () => {
      team.edit(OLD, NEW);
      team.commit('Upgrade prod');
      expect(await team.deploy()).not.toContain('its programs');
      expect(await team.run(operations, `/var/lib/${SERVICE}/.quorate/images/*/engine/bao version`)).toContain(NEW);
      const unit = `/etc/systemd/system/${SERVICE}.service`;
      await team.run(
        operations,
        `sed -i 's/--watch/& --patience 0 --interval 5/' ${unit}; systemctl daemon-reload; systemctl restart ${SERVICE}`,
      );
      const wipe =
        "systemctl stop 'quorate-prod-*'; rm -rf /var/lib/quorate-services/* /etc/systemd/system/quorate-prod-*; systemctl daemon-reload";
      await untilLogged(team, operations, /healthy again/, () => team.run(team.servers[2], wipe));
      await team.expectHealthy();
      expect(await team.run(operations, `cat ${STORE}/store/cluster/spec`)).toMatch(/"tool": ?"terraform"/);
    });

    test('after a power loss of all servers and of its own host, the service unseals', async () => {
      await untilLogged(team, operations, /unsealed .+ after a power loss/, () =>
        losePower(team, [...team.servers, operations]),
      );
      await team.expectHealthy();
    });

    test('but not while a server has another host key', async () => {
      const [one] = team.servers;
      const file = '/etc/ssh/ssh_host_ed25519_key';
      await team.run(
        one,
        `mkdir /var/tmp/keys; mv ${file}* /var/tmp/keys; ssh-keygen -q -t ed25519 -N '' -f ${file}; sync`,
      );
      await team.run(operations, `systemctl stop ${SERVICE}`);
      await losePower(team, team.servers);
      await untilLogged(team, operations, /stays sealed: .*host key/, () =>
        team.run(operations, `systemctl start ${SERVICE}`),
      );
      expect((await team.lab.status()).leader).toBeNull();
      await team.run(one, 'mv /var/tmp/keys/* /etc/ssh; systemctl restart ssh');
      await team.expectHealthy();
    });

    test('nor after a person has sealed a node', async () => {
      const { nodes, leader } = await team.lab.status();
      const token = readFileSync(join(team.lab.home, '.vault-token'), 'utf8');
      const url = `https://${nodes.find(({ id }) => id === leader)?.host}:8200/v1/sys/seal`;
      const seal = () =>
        execa('curl', ['-fsSk', '--noproxy', '*', '-X', 'PUT', '-H', '@-', url], { input: `X-Vault-Token: ${token}` });
      await untilLogged(team, operations, /sealed manually/, seal);
      await untilLogged(team, operations, /stays sealed: a person had sealed/, () => losePower(team, team.servers));
      expect((await team.lab.status()).leader).toBeNull();
      await team.deploy();
    });

    test('a server that replaces a dead one admits the service', async () => {
      const [dead, spare] = [team.servers[2], await team.rent('spare')];
      const { id } = nodeOn(await team.lab.status(), dead);
      await team.rig.cutPower(dead.name);
      await expect.poll(async () => (await team.lab.status()).leader ?? id, { timeout: 120_000 }).not.toBe(id);
      await team.succeeds(team.lab, 'remove', id, '--lost');
      await team.replace(dead, spare);
      expect(await team.deploy()).toContain(`the account ${SERVICE} may still be on ${dead.address}`);
      expect(await team.run(operations, `runuser -u ${SERVICE} -- ssh -n ${spare.address} hostname`)).toBe('spare');
    });

    test('one edit moves store, state and service to another host', async () => {
      const [former, next] = [operations, await team.rent('next')];
      team.edit("'jump'", `'${next.address}'`);
      team.edit(keyOf(former), keyOf(next));
      expect(await team.deploy()).toContain('QRV-ACCESS-GRANTED');
      operations = next;
      const traces = `grep -rl 'PRIVATE KEY' ${STORE} | head -n 1; getent passwd ${SERVICE}; systemctl is-active ${SERVICE}; true`;
      expect(await team.run(next, traces)).toMatch(/\/store\/.*\nquorate-service.*\nactive$/);
      expect(await team.run(former, traces)).toBe('inactive');
      expect(await deployResult(team)).toBe('nothing');
    });
  });

  test('destroy removes what was installed, and neither a backup nor the keys', async () => {
    const installed = "grep quorate /etc/passwd; find /etc /opt /var/lib -name '*quorate*'";
    for (const server of [operations, backup]) expect(await team.run(server, installed)).not.toBe('');
    team.edit('deletionProtection: true', 'deletionProtection: false');
    await team.deploy();
    const copies = (await team.run(backup, `find ${COPIES} -name '*.snap'`)).split('\n');
    const { exitCode, text } = await team.quorate('destroy', '--auto-approve');
    expect(exitCode).toBe(0);
    // Members copy their last snapshots as they leave.
    expect(text.indexOf('destroy quorate_backup_server.backup …')).toBeGreaterThan(
      text.lastIndexOf('destroy quorate_member'),
    );
    for (const server of [operations, backup]) expect(await team.run(server, installed)).toBe('');
    for (const server of team.servers) expect(await footprintOf(team.rig, server)).toBe(team.footprints.get(server));
    expect((await team.run(backup, `find ${COPIES} -user root`)).split('\n')).toEqual(expect.arrayContaining(copies));
    expect(await team.run(operations, `ls ${STORE}/store/custody/sealed/vault`)).toContain('archive');
  });
});
