import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { deployResult, NEW, OLD } from '../../e2e/servers/scenario.js';
import type { Server } from '../../support/platforms/hosts/servers.js';
import {
  COPIES,
  initWithSetUp,
  losePower,
  SERVICE,
  SHARED,
  untilLogged,
} from '../../support/platforms/hosts/set-up.js';
import { Team } from '../../support/platforms/hosts/team.js';
import { HAS_RIG } from '../../support/stock/rig.js';
import { listenForWebhook } from '../../support/webhook.js';

const timeout = 900_000;
const keyOf = ({ hostKey }: Server) => hostKey.split(' ', 2).join(' ');

describe.runIf(HAS_RIG)('changes to the set-up, and nights without an operator', { timeout }, () => {
  let team: Team;
  let backup: Server;
  let operations: Server;
  let webhook: Awaited<ReturnType<typeof listenForWebhook>>;

  beforeAll(async () => {
    team = await Team.start('nspawn', [OLD, NEW]);
    [backup, operations] = [await team.rent('backup'), team.jump];
    webhook = await listenForWebhook(team.rig.operator);
  }, timeout);
  afterAll(async () => {
    webhook?.close();
    await team?.stop();
  });

  test('a first deploy that is killed while it moves the store is finished by the next', async () => {
    await initWithSetUp(team, backup, webhook.url);
    const [program = '', ...args] = [
      ...team.lab.wrapper,
      'node_modules/.bin/quorate',
      'deploy',
      'prod',
      '--auto-approve',
    ];
    const onLine = (line: string) => void (/^deleting what was moved/.test(line) && process.kill(run.pid, 'SIGKILL'));
    const run = team.lab.start(program, args, { onLine });
    expect((await run.ended).text).toMatch(/deleting what was moved.*\s*$/);
    const printed = await team.deploy();
    expect(printed).toMatch(/the copy was restored.*the service runs.*Give shares\S+kit-prod/s);
    await team.bootstrap('`npx quorate login prod --bootstrap YOUR-NAME`');
    team.commit('Deploy prod');
  });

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
    expect(await team.run(operations, `cat ${SHARED}/store/cluster/spec`)).toMatch(/"tool": ?"terraform"/);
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

  test('nor after a person has sealed a node, even if the service did not see that', async () => {
    const { nodes, leader } = await team.lab.status();
    const token = readFileSync(join(team.lab.home, '.vault-token'), 'utf8');
    const url = `https://${nodes.find(({ id }) => id === leader)?.host}:8200/v1/sys/seal`;
    const seal = () =>
      execa('curl', ['-fsSk', '--noproxy', '*', '-X', 'PUT', '-H', '@-', url], { input: `X-Vault-Token: ${token}` });
    await team.run(operations, `systemctl stop ${SERVICE}`);
    await seal();
    await untilLogged(team, operations, /stays sealed: a person had sealed/, () =>
      losePower(team, [...team.servers, operations]),
    );
    expect((await team.lab.status()).leader).toBeNull();
    await team.deploy();
  });

  test('one edit moves store, state and service to another host', async () => {
    const [former, next] = [operations, await team.rent('next')];
    team.edit("'jump'", `'${next.address}'`);
    team.edit(keyOf(former), keyOf(next));
    await team.run(next, "echo 'DenyUsers quorate-*' > /etc/ssh/sshd_config.d/only.conf; systemctl reload ssh");
    expect((await team.quorate('deploy', '--auto-approve')).text).toMatch(/QRT-SET-UP: .*cannot log in/);
    await team.run(next, 'rm /etc/ssh/sshd_config.d/only.conf; systemctl reload ssh');
    expect(await team.run(former, `runuser -u ${SERVICE} -- ssh -n ${team.servers[0].address} hostname`)).toBe('one');

    expect(await team.deploy()).toContain('QRV-ACCESS-GRANTED');
    operations = next;
    const traces = `grep -rl 'PRIVATE KEY' ${SHARED} | head -n 1; getent passwd ${SERVICE}; systemctl is-active ${SERVICE}; true`;
    expect(await team.run(next, traces)).toMatch(/\/store\/.*\nquorate-service.*\nactive$/);
    expect(await team.run(former, traces)).toBe('inactive');
    expect(await deployResult(team)).toBe('nothing');
  });

  test('one edit sends the copies to another server, and keeps the old ones', async () => {
    const next = await team.rent('copies');
    team.edit(`'${backup.address}'`, `'${next.address}'`);
    team.edit(keyOf(backup), keyOf(next));
    expect(await team.deploy()).toContain('the copy was restored');
    for (const server of [backup, next]) expect(await team.run(server, `ls -R ${COPIES}`)).toContain('.snap');
    expect(await team.run(backup, 'grep -c quorate /etc/passwd || true')).toBe('0');
  });
});
