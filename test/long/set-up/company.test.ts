import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { NEWEST_TESTED } from '../../../src/schema/index.js';
import { Authority } from '../../support/engine/authority.js';
import { startTinyproxy } from '../../support/lib/company.js';
import { harden, settingsForOthers } from '../../support/platforms/hosts/hardening.js';
import { footprintOf, type Server } from '../../support/platforms/hosts/servers.js';
import { COPIES, initWithSetUp } from '../../support/platforms/hosts/set-up.js';
import { Team } from '../../support/platforms/hosts/team.js';
import { HAS_RIG } from '../../support/stock/rig.js';
import { listenForWebhook } from '../../support/webhook.js';

const timeout = 900_000;

describe.runIf(HAS_RIG)("the set-up on a company's hardened Debian 13 and Ubuntu 24.04", { timeout }, () => {
  let team: Team;
  let operations: Server;
  let backup: Server;
  let all: Server[];
  let settings: string[];
  let ca: string;
  let proxy: Awaited<ReturnType<typeof startTinyproxy>>;
  let webhook: Awaited<ReturnType<typeof listenForWebhook>>;
  const currentSettings = () => Promise.all(all.map((server) => settingsForOthers(team, server)));
  const failedDeploy = async () => {
    const { exitCode, text } = await team.quorate('deploy', '--auto-approve');
    expect(exitCode, text).toBe(1);
    return text;
  };

  beforeAll(async () => {
    team = await Team.start('nspawn', [NEWEST_TESTED.openbao], ['debian-13', 'ubuntu-24.04', 'debian-13']);
    operations = await team.rent('operations', 'debian-13');
    backup = await team.rent('backup', 'ubuntu-24.04');
    all = [...team.servers, operations, backup];
    for (const server of all) await harden(team, server);
    settings = await currentSettings();
    const { operator } = team.rig;
    const authority = await Authority.create('Company');
    ca = authority.pem;
    webhook = await listenForWebhook(operator, 0, authority);
    proxy = await startTinyproxy(operator, team.lab.home);
    const webhookPort = new URL(webhook.url).port;
    await team.run(operations, `ip rule add to ${operator} ipproto tcp dport ${webhookPort} prohibit`);
    await initWithSetUp(team, backup, webhook.url, [], operations.address);
    team.edit('nodes: 3,', `nodes: 3, proxy: { url: '${proxy.url}' },`);
  }, timeout);
  afterAll(async () => {
    webhook?.close();
    proxy?.stop();
    await team?.stop();
  });

  test('a deploy fails if one node cannot reach the backup server, and names it', async () => {
    const [, , three] = team.servers;
    await team.run(three, `ip route add prohibit ${backup.address}`);
    const text = await failedDeploy().finally(() => team.run(three, `ip route del prohibit ${backup.address}`));
    expect(text).toMatch(/QRT-SNAPSHOT-STORAGE: c-\w+ could not store a copy.*EACCES.*must reach port 22/s);
  });

  test("the next one fails if the service does not trust the webhook's CA, and names the option", async () => {
    expect(await failedDeploy()).toMatch(/QRT-NOTIFY: .*a CA that is not trusted.*`caCertificates`/s);
    team.edit('nodes: 3,', `nodes: 3, caCertificates: ${JSON.stringify(ca)},`);
  });

  test('the next one fails if the service cannot restore a copy', async () => {
    await team.run(operations, `ip route add prohibit ${backup.address}`);
    const text = await failedDeploy().finally(() => team.run(operations, `ip route del prohibit ${backup.address}`));
    expect(text).toMatch(/QRT-SET-UP: `quorate drill restore prod --from-copy` failed.*EACCES/s);
  });

  test('then every part has done its job, and no setting has changed for other accounts', async () => {
    expect(await team.deploy()).toMatch(/the copy was restored.*the service runs/s);
    expect(webhook.posts).toMatchObject([{ event: 'test' }]);
    expect(proxy.tunnels()).toContain(new URL(webhook.url).host);
    expect(webhook.pings).toBeGreaterThan(0);
    expect(await team.run(backup, `find ${COPIES} -type f`)).toContain('.snap');
    expect(settings).toEqual(Array(5).fill(expect.stringMatching(/^allowusers admin$.*noexec/ms)));
    expect(await currentSettings()).toEqual(settings);
    expect(await team.succeeds(team.lab, 'deploy', '--auto-approve', '--json')).toContain('"nothing"');
  });

  test('a revert of the CA takes it from the engines, and says that the webhook needs it', async () => {
    const trusting = () => team.onAll("grep -als 'SSL_CERT_FILE=[^=]*company-ca' /proc/*/environ | wc -l");
    expect(await trusting()).not.toContain('0');
    const undo = team.edit(`caCertificates: ${JSON.stringify(ca)},`, '');
    expect(await failedDeploy().finally(undo)).toMatch(/QRT-NOTIFY: .*a CA that is not trusted/s);
    expect(await trusting()).toEqual(['0', '0', '0']);
  });

  test('destroy takes its settings off the SSH servers', async () => {
    const ours = () => Promise.all(all.map((server) => team.run(server, "find /etc/ssh -name 'quorate*'")));
    expect(await ours()).not.toContain('');
    team.edit('deletionProtection: true', 'deletionProtection: false');
    await team.deploy();
    await team.succeeds(team.lab, 'destroy', '--auto-approve');
    expect(await ours()).toEqual(Array(5).fill(''));
    for (const server of team.servers) expect(await footprintOf(team.rig, server)).toBe(team.footprints.get(server));
  });
});
