import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { tokensOf } from '../../support/configuration/tokens.js';
import { CHECKOUT } from '../../support/package/project.js';
import { footprintOf } from '../../support/platforms/hosts/servers.js';
import { COPIES, initWithSetUp, SHARED } from '../../support/platforms/hosts/set-up.js';
import { deployResult, OLD, type Scenario, STEP } from './scenario.js';

/** From an empty directory to a cluster with a secret. */
export function firstDeploy(scenario: Scenario): void {
  test('init refuses a backup on the operations host, and writes nothing', async () => {
    const { team } = scenario;
    const hosts = ['--hosts', team.servers[0].address, '--yes', '--no-install'];
    const { text } = await team.lab.quorate(['init', ...hosts, '--ops', 'jump', '--backup', 'admin@jump']);
    expect(text).toMatch(/QRT-SET-UP: .* which is in use/);
    expect(readdirSync(team.lab.dir)).toEqual(['node_modules']);
  });

  test('after init, the doctor finds a port that is in use, and neither changes a server', async () => {
    const { team } = scenario;
    const [, two] = team.servers;
    await initWithSetUp(team, scenario.backup, scenario.webhook.url);
    await team.run(two, 'systemd-run --quiet --collect --unit=other systemd-socket-activate --listen=8200 true');
    const taken = await team.quorate('doctor');
    await team.run(two, 'systemctl stop other');
    expect(taken.exitCode).toBe(1);
    expect(taken.text).toMatch(new RegExp(`^fail +host ${two.address} +another program listens on port 8200`, 'm'));
    expect(taken.text.match(/^ok +firewall .* the other servers can connect/gm)).toHaveLength(2);
    expect(taken.text.match(/^ok +(operations|backup) \S+ +ssh and sudo work/gm)).toHaveLength(2);
    for (const [server, footprint] of team.footprints) expect(await footprintOf(team.rig, server)).toBe(footprint);
  });

  test("the README's second command needs only SSH, and its last lines create an administrator", async () => {
    const { team } = scenario;
    const readme = readFileSync(join(CHECKOUT, 'README.md'), 'utf8').split('\n').slice(0, 30).join('\n');
    expect(readme).toMatch(/^npx quorate init --hosts \S+.*\nnpx quorate deploy prod/m);
    team.lab.showsSteps = false;
    const printed = await team.deploy();
    team.lab.showsSteps = true;
    expect(printed).toMatch(/^ +initialize the cluster …$.*^ +join and verify nodes …$/ms);
    expect(printed).not.toMatch(STEP);
    scenario.printed = printed;
    await team.logIn(printed);
    expect(printed).toMatch(/^prod: first deploy of openbao .*servers: .*seal: peers/ms);
    expect(/^Review of .*?^fingerprint /ms.exec(printed)?.[0].split('\n').length, printed).toBeLessThanOrEqual(30);
    for (const { address } of team.servers)
      expect(printed).toMatch(new RegExp(`  https://${address}:8200\n.* IN  A  ${address}\n`, 's'));
    const status = await team.succeeds(team.lab, 'status');
    expect(status).toMatch(/^prod: healthy, openbao .*, seal peers.*\n.*3 voters/);
    expect(status).toContain('QRT-NO-ENDPOINT');
    expect(await team.succeeds(team.lab, 'env')).toContain(`VAULT_ADDR='https://${team.servers[0].address}:8200'`);
  });

  test('no root token is left, and her login and the web UI work through SSH', async () => {
    const { team } = scenario;
    const tokens = await tokensOf(await team.admin());
    expect(tokens.map(({ display_name }) => display_name)).toContain('userpass-alice');
    expect(tokens.flatMap(({ policies }) => policies)).not.toContain('root');
    const script = 'echo "$TF_VAR_quorate_administrator"; curl -fsS --cacert "$VAULT_CACERT" "$VAULT_ADDR/ui/"';
    expect(await team.succeeds(team.lab, 'exec', '--', 'sh', '-c', script)).toMatch(/^alice\n.*<title>OpenBao/s);
  });

  test('the next deploy has nothing to do, even without the image', async () => {
    const images = join(scenario.team.lab.dir, '.quorate', 'images');
    rmSync(images, { recursive: true });
    expect(await deployResult(scenario.team)).toBe('nothing');
    expect(existsSync(images)).toBe(false);
  });
}

/** The end of the cluster. */
export function destroy(scenario: Scenario): void {
  test('once the protection is off, destroy leaves every server as it was, but keeps backups and keys', async () => {
    const { team, backup } = scenario;
    const installed = "grep quorate /etc/passwd; find /etc /opt /var/lib -name '*quorate*'";
    for (const server of [team.jump, backup]) expect(await team.run(server, installed)).not.toBe('');
    const running = () => team.onAll("find /run -maxdepth 1 -name 'quorate*'; pgrep -l nft || [ $? = 1 ]");
    team.edit('deletionProtection: true', 'deletionProtection: false');
    await team.deploy();
    expect(await running()).toEqual(Array(3).fill(expect.stringMatching(/^\/run\/quorate.* nft$/s)));
    for (const server of team.servers)
      expect(await footprintOf(team.rig, server)).not.toBe(team.footprints.get(server));

    const copies = (await team.run(backup, `find ${COPIES} -name '*.snap'`)).split('\n');
    // A deploy would refuse this revert of the upgrade.
    team.edit(`'${team.version}'`, `'${OLD}'`);
    const { exitCode, text } = await team.quorate('destroy', '--auto-approve');
    expect(exitCode, text).toBe(0);
    // Members copy their last snapshots as they leave.
    expect(text.indexOf('destroy quorate_backup_server.backup …')).toBeGreaterThan(
      text.lastIndexOf('destroy quorate_member'),
    );
    for (const server of [team.jump, backup]) expect(await team.run(server, installed)).toBe('');
    expect((await team.run(backup, `find ${COPIES} -user root`)).split('\n')).toEqual(expect.arrayContaining(copies));
    expect(await team.run(team.jump, `ls ${SHARED}/store/custody/sealed/vault`)).toContain('archive');
    expect(await running()).toEqual(['', '', '']);
    for (const server of team.servers) expect(await footprintOf(team.rig, server)).toBe(team.footprints.get(server));
  });
}
