// A new cluster with its servers' own certificates and audit files, and then behind a proxy that terminates TLS.
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text as textOf } from 'node:stream/consumers';
import { connect } from 'node:tls';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { httpRequest } from '../../../src/lib/index.js';
import { Authority } from '../../support/engine/authority.js';
import { fileScript } from '../../support/platforms/hosts/existing-cluster.js';
import type { Server } from '../../support/platforms/hosts/servers.js';
import { Team } from '../../support/platforms/hosts/team.js';
import { HAS_RIG } from '../../support/stock/rig.js';

const NAME = 'vault.example.test';
const AUDIT = '/var/log/company/audit.log';
const LIVE = '/etc/letsencrypt/live';
const SOON = { timeout: 90_000, interval: 1_000 };
let team: Team;
let ca: Authority;
let token = '';
let leader: Server;
let renewals = 0;
const keys: string[] = [];

/** The first server has other paths, and a certificate without its IP address. */
const isFirst = (server: Server) => server === team.servers[0];
const ownName = (server: Server) => (isFirst(server) ? 'one.example.test' : server.address);

/** Writes a new file that only root can read, and moves a link to it, as certbot does. */
async function link(server: Server, name: string, content: string): Promise<void> {
  const file = `/etc/letsencrypt/archive/${name}${++renewals}.pem`;
  const live = `${LIVE}/${isFirst(server) ? 'one-' : ''}${name}.pem`;
  await team.run(server, `umask 077; ${fileScript(file, content)}; mkdir -p ${LIVE}; ln -sf ${file} ${live}`);
}

async function issue(server: Server, by = ca) {
  const pair = await by.issue(server.name, [NAME, ownName(server)]);
  keys.push(pair.key.split('\n')[2] ?? '');
  return { ...pair, fingerprint: new X509Certificate(pair.cert).fingerprint256 };
}

async function renew(server: Server, by = ca): Promise<void> {
  const { cert, key } = await issue(server, by);
  await link(server, 'fullchain', cert);
  await link(server, 'privkey', key);
}

async function served({ address }: Server): Promise<string> {
  const socket = connect({ host: address, port: 8200, servername: NAME, ca: ca.pem });
  await once(socket, 'secureConnect');
  const { fingerprint256 } = socket.getPeerCertificate();
  socket.destroy();
  return fingerprint256;
}

/** As a client that trusts only the company's CA. */
async function get(server: Server, url: string) {
  const { host, port, pathname: path } = new URL(url);
  const headers = { host, 'x-vault-token': token };
  const to = { protocol: 'https:', host: server.address, port, path };
  const answer = await httpRequest({ ...to, headers, ca: ca.pem, agent: false });
  return { status: answer.statusCode, location: answer.headers.location, text: await textOf(answer) };
}

const problems = async () => (await team.lab.status()).problems.map((one) => `${one.code} ${one.message}`).join('\n');
const starts = () => team.onAll('cat /run/quorate-prod-*/run/engine.starts');
const mark = (word: string) => get(leader, `https://${NAME}:8200/v1/cubbyhole/${word}`);
const linesWith = (word: string) => team.run(leader, `grep -s 'cubbyhole/${word}' ${AUDIT} | wc -l`);

describe.runIf(HAS_RIG)('servers with their own certificates and audit files', { timeout: 900_000 }, () => {
  beforeAll(async () => {
    [team, ca] = await Promise.all([Team.start('nspawn', ['2.7.2']), Authority.create('Company CA')]);
    await team.init();
    writeFileSync(join(team.lab.dir, 'ca.pem'), ca.pem);
    const device = `audit "file" "company" { options { file_path = "${AUDIT}" } }`;
    const own = `tlsCertFile: '${LIVE}/one-fullchain.pem', tlsKeyFile: '${LIVE}/one-privkey.pem',`;
    team.edit('Engine,', 'Certificate, Engine,');
    team.edit("openbao('2.7.2')", `openbao('2.7.2', { configuration: '${device}' })`);
    team.edit('hostKey:', `\n${own}\nhostKey:`);
    team.edit('clients: [', `auditFiles: ['${AUDIT}'], clients: [`);
    const certificate = `Certificate.onServers('${LIVE}/fullchain.pem', '${LIVE}/privkey.pem', { roots: 'ca.pem' })`;
    team.edit(/(\/\/ )?names: .*/, `names: ['${NAME}'],\ncertificate: ${certificate},`);
    await Promise.all(team.servers.map((server) => renew(server)));
    await team.onAll(`install -d -o admin -m 700 /var/log/company; echo old > ${AUDIT}; chown admin ${AUDIT}`);
  }, 900_000);
  afterAll(() => team?.stop());

  test('the plan refuses a wrong key, a missing file, and a certificate that redirected clients would reject', async () => {
    const [one, two, three] = team.servers;
    await link(two, 'privkey', (await issue(two)).key);
    await team.run(three, `rm ${LIVE}/privkey.pem`);
    const { text } = await team.quorate('deploy', '--auto-approve');
    team.edit('tlsCertFile', `apiAddress: '${ownName(one)}', tlsCertFile`);
    await Promise.all([renew(two), renew(three)]);
    for (const reason of [`is not for ${one.address}`, 'does not match', 'there is no file'])
      expect(text.replace(/\s+/g, ' ')).toContain(reason);
    expect(await team.onAll('ls /var/lib | grep -c quorate || true')).toEqual(['0', '0', '0']);
  });

  test("clients need only the company's CA, also when they are redirected, and keep their address", async () => {
    const printed = await team.deployed(team.servers, 'openbao@2.7.2');
    token = await team.bootstrap(printed);
    for (const server of team.servers) {
      const { text } = await get(server, `https://${ownName(server)}:8200/v1/sys/leader`);
      if (JSON.parse(text).is_self) leader = server;
    }
    const standby = team.servers.find((one) => one !== leader) as Server;
    const { text } = await get(standby, `https://${NAME}:8200/v1/sys/leader`);
    const redirected = JSON.parse(text).leader_address;
    expect(redirected).toBe(`https://${ownName(leader)}:8215`);
    expect((await get(leader, `${redirected}/v1/cubbyhole/redirected`)).status).toBe(404);
    const audited = () => team.run(leader, `grep cubbyhole/redirected ${AUDIT} || true`);
    await expect.poll(audited, SOON).toContain(`"remote_address":"${team.rig.operator}"`);
    expect(await team.succeeds(team.lab, 'env')).toContain(`https://${NAME}:8200`);
    expect(await team.succeeds(team.lab, 'login', '--role', 'observer')).not.toBe('');
  });

  test('half a renewal is reported and never served; the whole one is, without a restart', async () => {
    const [one, two, three] = team.servers;
    const [started, before] = [await starts(), await Promise.all([one, two].map(served))];
    const [first, second] = [await issue(one), await issue(two)];
    await link(one, 'fullchain', first.cert);
    await link(two, 'fullchain', `${second.cert}\n${ca.pem.slice(0, 200)}`);
    await link(two, 'privkey', second.key);
    await renew(three, await Authority.create('Another CA'));
    await expect.poll(problems, SOON).toMatch(/does not match.*\n.*is incomplete.*\n.*rejected by clients: no chain/);
    expect(await Promise.all([one, two].map(served))).toEqual(before);

    await Promise.all([link(one, 'privkey', first.key), link(two, 'fullchain', second.cert), renew(three)]);
    await expect.poll(() => Promise.all([one, two].map(served)), SOON).toEqual([first.fingerprint, second.fingerprint]);
    await expect.poll(problems, SOON).toBe('');
    expect(await starts()).toEqual(started);
  });

  test('no key has reached the workstation', async () => {
    writeFileSync(join(team.lab.dir, 'planted'), keys[0] ?? '');
    const { stdout } = await team.lab.run('grep', ['-rlF', '--exclude-dir=images', '-e', keys.join('\n'), '.']);
    expect(stdout).toBe('./planted');
  });

  test('the audit file continues through a rotation, and catches up after a failure', async () => {
    expect(await team.run(leader, `head -n 1 ${AUDIT}; mv ${AUDIT} ${AUDIT}.1`)).toBe('old');
    await mark('rotated');
    await expect.poll(() => linesWith('rotated'), SOON).toBe('2');
    expect(await team.run(leader, `stat -c %U ${AUDIT}`)).toBe('admin');

    await team.run(leader, `mv ${AUDIT} ${AUDIT}.2; mkdir ${AUDIT}`);
    expect((await mark('blocked')).status).toBe(404);
    await expect.poll(problems, SOON).toContain(`QRT-AUDIT-FILE ${AUDIT} on ${leader.address}`);
    await team.run(leader, `rmdir ${AUDIT}`);
    await expect.poll(() => linesWith('blocked'), SOON).toBe('2');
  });

  test('behind a proxy, the port serves plain HTTP, and only on loopback', async () => {
    team.edit(/Certificate\.onServers\(.*\)/, `Certificate.atProxy('https://${NAME}')`);
    team.edit(/apiAddress: .*/, '');
    await team.deployed(team.servers, 'openbao@2.7.2');
    const request = String.raw`exec 3<>/dev/tcp/127.0.0.1/8200; printf "GET /v1/sys/leader HTTP/1.0\r\n\r\n" >&3; cat <&3`;
    for (const answer of await team.onAll(`bash -c '${request}'`))
      expect(answer).toContain(`"leader_address":"https://${NAME}"`);
    for (const port of [8200, 8224, 8225])
      await expect(get(leader, `https://${NAME}:${port}/`)).rejects.toMatchObject({ code: 'ECONNREFUSED' });
    expect(await team.succeeds(team.lab, 'login', '--role', 'observer')).not.toBe('');
  });
});
