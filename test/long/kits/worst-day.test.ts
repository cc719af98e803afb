// A team with the recommended set-up lets one person go, and then loses all but the repository, the backups and two kits.
import { randomUUID } from 'node:crypto';
import { cpSync, existsSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { peerFingerprintIn } from '../../../src/snapshots/index.js';
import { deployResult, NEW, OLD } from '../../e2e/servers/scenario.js';
import { offerVaultProvider } from '../../support/configuration/provider.js';
import { foundInAudit } from '../../support/labs/audit.js';
import { exitsWith, KitHolders } from '../../support/labs/kit-holders.js';
import type { Server } from '../../support/platforms/hosts/servers.js';
import { COPIES, fileOf, initWithSetUp, SERVICE, SHARED } from '../../support/platforms/hosts/set-up.js';
import { Team } from '../../support/platforms/hosts/team.js';
import { HAS_RIG } from '../../support/stock/rig.js';
import { listenForWebhook } from '../../support/webhook.js';

const timeout = 1_200_000;
const FIRST = '2.6.2';
const ADMINISTRATORS = 'stacks/administrators/prod.txt';
const CONFIGURE = 'exec prod -- node_modules/.bin/quorate deploy prod-config --auto-approve';
const keyOf = ({ hostKey }: Server) => hostKey.split(' ', 2).join(' ');
const onLine = (line: string) => void process.stdout.write(`${line}\n`);

describe.runIf(HAS_RIG)('the worst day of a team on servers', { timeout }, () => {
  let team: Team;
  let backup: Server;
  let webhook: Awaited<ReturnType<typeof listenForWebhook>>;
  let holders: KitHolders;
  let password: string;
  let operations: Server;
  const kits = { before: '', after: '' };
  const run = (line: string, code = 0, input = '') => exitsWith(code, team.lab, line.split(' '), { onLine, input });
  const bao = (script: string) => team.succeeds(team.lab, 'exec', '--', 'bao', ...script.split(' '));
  const restore = (dir: string) => `restore prod ${holders.options(dir, 'alice', 'bob').join(' ')}`;
  const risks = async () => JSON.parse(await team.succeeds(team.lab, 'status', '--json')).recovery.risks;
  const masterKeys = (host: Server) => team.run(host, `ls ${SHARED}/store/working/keys | grep peers-`);
  async function inTurn(line: string, ...options: string[]): Promise<void> {
    for (const name of ['alice', 'bob'])
      await run(line, 0, await team.succeeds(team.lab, 'keys decrypt', '--key', holders.key(name), ...options));
  }
  async function upgrade(from: string, to: string): Promise<void> {
    team.edit(`'${from}'`, `'${to}'`);
    await team.deploy();
    team.commit('Upgrade prod');
  }

  beforeAll(async () => {
    team = await Team.start('nspawn', [FIRST, OLD, NEW]);
    backup = await team.rent('backup');
    webhook = await listenForWebhook(team.rig.operator);
    holders = await KitHolders.create(join(team.lab.home, 'people'), ['alice', 'bob', 'carol']);
    [kits.before, kits.after] = [join(holders.dir, 'before'), join(holders.dir, 'after')];
    password = `password=@${fileOf(team, 'password', randomUUID())}`;
  }, timeout);
  afterAll(async () => {
    webhook?.close();
    await team?.stop();
  });

  test('three holders set up production, and store a secret', async () => {
    const three = fileOf(team, 'passwords', `${readFileSync(join(team.lab.home, 'password'))}\n`.repeat(3));
    offerVaultProvider(join(team.lab.home, '.local/share'));
    await initWithSetUp(team, backup, webhook.url, ['--holders', join(holders.dir, 'public')]);
    await team.deploy();
    const bootstrap = `login prod --bootstrap alice,bob,carol password=@${three}`.split(' ');
    for (const name of ['alice', 'bob'])
      await holders.atWorkstationOf(name, (variables) => exitsWith(0, team.lab, bootstrap, { onLine, variables }));
    team.edit('administrators: ', 'samples: true,\n  administrators: ', 'main.ts');
    await run(CONFIGURE);
    await bao('kv put secret/app/config greeting=hello');
    team.commit('Deploy prod');
    expect(await bao('kv get -field=greeting secret/app/config')).toBe('hello');
  });

  test('after a rekey, the status names who needs a new kit, and the fire drill closes the last risk', async () => {
    await inTurn('keys rekey prod');
    await inTurn('keys verify prod', '--new');
    expect(await risks()).toContainEqual(
      expect.objectContaining({ message: 'new recovery kit needed for alice and bob and carol' }),
    );
    await run(`keys export prod --to ${kits.before}`);
    await takeAndCopy();
    expect(await run(`${restore(kits.before)} --plan`)).toContain('verified: the kits open');
    expect(await risks()).toEqual([]);
    expect(await run(`${restore(kits.before)} --yes`, 1)).toMatch(/QRT-STILL-EXISTS: .* its store is in/);
  });

  async function takeAndCopy(): Promise<void> {
    const { id } = JSON.parse(await team.succeeds(team.lab, 'snapshot take', '--json'));
    await expect.poll(() => team.run(backup, `ls -R ${COPIES}`), { timeout: 120_000 }).toContain(`${id}.json`);
  }

  test('one command lets carol go, and neither her kit nor her copy of the store opens a later snapshot', async () => {
    const known = await masterKeys(team.jump);
    const sealOfLatest = async () =>
      peerFingerprintIn(await team.succeeds(team.lab, 'snapshot pull', 'latest', '--to', holders.dir));
    expect(known).toContain(await sealOfLatest());
    const serviceKey = () => team.run(team.jump, `cut -d ' ' -f 2 /var/lib/${SERVICE}/.ssh/id_ed25519.pub`);
    const admitted = () =>
      Promise.all(
        [team.jump, ...team.servers].map((one) => team.run(one, `cat /var/lib/${SERVICE}/.ssh/authorized_keys`)),
      );
    const oldKey = await serviceKey();
    expect(await admitted()).toEqual(Array(4).fill(expect.stringContaining(oldKey)));
    await team.run(team.jump, 'useradd carol');
    expect(await run('keys offboard prod carol --yes')).toMatch(
      /password login of carol is deleted.*Not finished.*Remove carol from.*Close the account carol on jump/s,
    );
    await run(`login prod username=carol ${password}`, 1);
    await team.run(team.jump, 'usermod --expiredate 1 carol');
    team.edit('carol\n', '', ADMINISTRATORS);
    await run(CONFIGURE);
    expect(await run('keys offboard prod carol --yes')).toMatch(
      /Not finished.*Remove the key of carol.*keyId.*Give all clients/s,
    );
    expect((await admitted()).join()).not.toContain(oldKey);
    expect(await admitted()).toEqual(Array(4).fill(expect.stringContaining(await serviceKey())));
    expect((await team.lab.run('sh', ['-c', 'rm stacks/holders/*carol*'])).exitCode).toBe(0);
    team.edit('backupServer: {', "$& keyId: '2',");
    await team.deploy();
    const turn = (name: string) => run(`keys offboard prod carol --clients-ready --key ${holders.key(name)}`);
    expect(await turn('alice')).toContain('Round 1 of 2 has 1 of 2 shares');
    expect(await turn('bob')).toContain('Round 2 of 2 has 1 of 2 shares');
    const kit = /Give (\S+) to alice/.exec(await turn('alice'))?.[1] ?? 'missing/kit';
    cpSync(join(team.lab.dir, dirname(kit)), kits.after, { recursive: true });
    team.commit('Let carol go');

    await takeAndCopy();
    expect(known).not.toContain(await sealOfLatest());
    const old = holders.options(kits.before, 'alice', 'bob', 'carol').join(' ');
    expect(await run(`restore prod ${old} --plan`, 1)).toContain('the kits do not open the snapshot');
  });

  test('an upgrade leaves the kits current', async () => {
    await upgrade(FIRST, OLD);
    await takeAndCopy();
    expect(await risks()).not.toContainEqual(expect.objectContaining({ id: 'kit-outdated' }));
  });

  test("the kit's page brings everything back, but not while an old node runs", async () => {
    const { lab, servers } = team;
    const [ca, issuers] = [readFileSync(join(lab.store, 'ca.pem'), 'utf8'), await bao('list pki/issuers')];
    const page = holders.withGpg('alice', 'gpg -qd "$1" | tar -xO README.txt', holders.kit(kits.after, 'alice'));
    const [, restoring = '', login = '', configure = ''] = [...page.matchAll(/^ +npx quorate (.+)$/gm)].map(
      ([, line]) => line,
    );
    const [old, lostNodes] = [[...servers], (await lab.status()).nodes.map(({ id }) => id)];
    const [survivor] = servers;
    // The jump host stays the way into the network.
    await team.run(team.jump, `systemctl disable --now ${SERVICE}; rm -rf ${SHARED} /var/lib/${SERVICE}`);
    for (const { name } of old.slice(1)) await team.rig.cutPower(name);
    expect((await lab.run('git', ['clean', '-fdxq', '-e', 'node_modules'])).exitCode).toBe(0);
    for (const file of ['.vault-token', '.config']) rmSync(join(lab.home, file), { recursive: true, force: true });
    expect(existsSync(lab.store)).toBe(false);
    operations = await team.rent('operations');
    team.edit("'jump'", `'${operations.address}'`);
    team.edit(keyOf(team.jump), keyOf(operations));
    for (const server of old) await team.replace(server, await team.rent(`new${server.name}`));
    const sums = (dir: string) =>
      team.run(
        backup,
        `cd ${dir}; find . -path ./audit -prune -o -type f ! -name '*.part' -exec sha256sum {} + | sort`,
      );

    const unconfirmed = `${restoring.replace('--kit KITS', holders.options(kits.after, 'alice', 'bob').join(' '))} --yes`;
    expect(await run(unconfirmed, 1)).toMatch(/may still exist: .*--lost store/s);
    const command = `${unconfirmed} --lost store`;
    const refusesWhileOldNodeRuns = async () => {
      expect(await run(command, 1)).toContain(`there is a node on ${survivor.address}, whose`);
      await team.rig.cutPower(survivor.name);
    };
    await refusesWhileOldNodeRuns();
    const backups = await sums(COPIES);
    const began = performance.now();
    const first = lab.start('node_modules/.bin/quorate', command.split(' '), {
      onLine: (line) => void (line === 'step 3 of 4: data' && process.kill(first.pid, 'SIGKILL')),
    });
    expect((await first.ended).text).toMatch(/Clients keep their CA.*step 3 of 4/s);
    onLine(`the restore was killed after ${Math.round((performance.now() - began) / 1_000)} s`);
    await team.rig.powerOn(survivor.name);
    await team.rig.booted(survivor.name);
    await refusesWhileOldNodeRuns();
    expect(await run(command)).toMatch(/the copy was restored.*the service runs.*^restored /ms);
    await team.expectHealthy();
    await run(`${login.replace('NAME', 'alice')} ${password}`);
    expect(await run(`${configure.replace('npx ', 'node_modules/.bin/')} --auto-approve`)).toContain(
      'and not in its state',
    );

    expect([readFileSync(join(lab.store, 'ca.pem'), 'utf8'), await bao('list pki/issuers')]).toEqual([ca, issuers]);
    expect(await sums(`${COPIES}-before-restore-*`)).toBe(backups);
    const audited = await foundInAudit(lab, '--path', 'sys/*');
    expect(audited.filter((entry) => lostNodes.some((id) => entry.startsWith(id)))).not.toEqual([]);
  });

  test('an application logs in, both stacks have nothing to do, and backups arrive', async () => {
    const role = await bao('read -field=role_id auth/approle/role/app/role-id');
    const secret = await bao('write -f -field=secret_id auth/approle/role/app/secret-id');
    const token = await bao(`write -field=token auth/approle/login role_id=${role} secret_id=${secret}`);
    const read = 'exec prod -- bao kv get -field=greeting secret/app/config'.split(' ');
    expect(await exitsWith(0, team.lab, read, { variables: { VAULT_TOKEN: token } })).toContain('hello');
    expect(await deployResult(team)).toBe('nothing');
    expect(await run(CONFIGURE)).toContain('nothing to do');
    await takeAndCopy();
    expect(await team.run(operations, `systemctl is-active ${SERVICE}`)).toBe('active');
  });

  test('an administrator is removed, and the cluster is upgraded again', async () => {
    const doctor = async () => /^\w+ +administrators .*/m.exec((await team.quorate('doctor')).text)?.[0];
    team.edit('bob\n', '', ADMINISTRATORS);
    expect(await doctor()).toMatch(/^warn .*: identity\/entity\/name\/bob$/);
    await run(CONFIGURE);
    expect(await doctor()).toMatch(/^ok /);
    expect(await run(`login prod username=bob ${password}`, 1)).toContain('QRT-LOGIN-DENIED');
    await upgrade(OLD, NEW);
  });
});
