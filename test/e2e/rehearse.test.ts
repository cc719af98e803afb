import { randomBytes, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { readLivePid } from '../../src/lib/index.js';
import { Outside } from '../support/labs/outside.js';
import { Laptop, Original } from '../support/rehearse/laptop.js';
import { until } from '../support/until.js';

const PASSWORD = randomUUID();
const KEY = randomBytes(32);

describe('a rehearsal of OpenBao 2.6 that somebody else runs, with a static seal', () => {
  const outside = new Outside();
  let audited = 0;
  const collector = createServer((client) => void client.on('error', () => undefined).on('data', () => (audited += 1)));
  let laptop: Laptop;
  let original: Original;
  const args = ['--to', 'openbao@2.7.2', '--config', 'seal.hcl'];

  beforeAll(async () => {
    laptop = await Laptop.open();
    await once(collector.listen(laptop.path('audit.sock')), 'listening');
    laptop.write('seal.key', KEY);
    const seal = `seal "static" {\n current_key_id = "one"\n current_key = "file://${laptop.path('seal.key')}"\n}\n`;
    laptop.write('seal.hcl', seal);
    const audit = `audit "socket" "collector" {\n options {\n address = "${laptop.path('audit.sock')}"\n socket_type = "unix"\n }\n}`;
    original = await Original.start('openbao@2.6.2', seal + audit);
    await original.fill(PASSWORD);
    const { root } = original;
    await root.auth.enable('ldap', { type: 'ldap' });
    await root.write('auth/ldap/config', { url: 'ldap://127.0.0.1:1', userdn: 'dc=example' });
    await root.write('sys/namespaces/team', {});
    await root.inNamespace('team').auth.enable('directory', { type: 'ldap' });
    await root.mounts.enable('rabbitmq', { type: 'rabbitmq' });
    const connection = {
      connection_uri: await outside.listen(),
      username: 'tests',
      password: PASSWORD,
      verify_connection: false,
    };
    await root.write('rabbitmq/config/connection', connection);
    await root.write('rabbitmq/roles/app', { vhosts: '{"/":{"read":".*"}}' });
    laptop.write('logins.json', JSON.stringify({ 'auth/ldap/login/alice': { password: PASSWORD } }));
  });
  afterAll(async () => {
    await original?.server.stop();
    await outside.close();
    collector.close();
    laptop?.close();
  });

  test('takes the snapshot itself, and finds that LDAP logins have left the binary, in namespaces too', async () => {
    const from = ['--from', original.server.address, '--ca-file', original.caFile, '--logins', 'logins.json'];
    const report = await laptop.report([...from, ...args], { env: { VAULT_TOKEN: original.token } });
    expect(report).toMatchObject({
      exitCode: 1,
      from: 'openbao@2.6.2',
      fence: { interfaces: ['lo'], reaches: [], refused: 2 },
    });
    expect(report.breaks.map(({ kind, subject }) => [kind, subject])).toEqual([
      ['mount', 'auth/ldap/'],
      ['mount', 'team/auth/directory/'],
    ]);
    expect(report.breaks[0]?.cure).toContain('openbao-plugins');
    expect(report.untried.map(({ kind, subject }) => [kind, subject])).toContainEqual([
      'login',
      'auth/ldap/login/alice',
    ]);
    expect(report.notes).toMatchObject([
      { release: 'openbao@2.7.0', concerns: ['auth/ldap/', 'team/auth/directory/'] },
    ]);
    for (const secret of [PASSWORD, original.token]) expect(report.printed).not.toContain(secret);
    expect(outside.asked, 'no dynamic credential is made').toEqual([]);
    expect(laptop.leftovers()).toEqual([]);
  });

  test('revokes no lease and ships no audit line, which the same data does without the fence', async () => {
    await original.root.write('rabbitmq/config/lease', { ttl: 15, max_ttl: 15 });
    await original.root.read('rabbitmq/creds/app');
    const ends = Date.now() + 15_000;
    await original.snapshot(laptop.path('lease.snap'));
    await original.server.kill();
    await until('the lease has ended', async () => Date.now() > ends || { not: 'yet' });
    expect(outside.revoked(), 'the original was stopped before the lease ended').toEqual([]);
    const before = audited;
    const report = await laptop.report(['--snapshot', 'lease.snap', ...args], { input: original.shares.join('\n') });
    expect(report.runs).toHaveLength(2);
    expect([outside.revoked(), audited]).toEqual([[], before]);
    await original.server.start();
    await until('the original revokes it', async () => outside.revoked().length > 0 || { not: 'yet' });
  });

  const running = async () => {
    const child = laptop.rehearse(['--snapshot', 'lease.snap', ...args], { env: { VAULT_TOKEN: original.token } });
    const hasData = () => laptop.leftovers().find((name) => name.endsWith('data/vault.db'));
    return { child, data: await until('the copy has data', async () => hasData() ?? { not: 'yet' }) };
  };

  test.each(['SIGKILL', 'SIGINT'] as const)('leaves no file and no process after %s', async (signal) => {
    const { child } = await running();
    child.kill(signal);
    await child;
    await until('nothing is left', async () => laptop.leftovers().length === 0 || { not: laptop.leftovers() });
  });

  test('deletes what a loss of power has left, the next time', async () => {
    const { child, data } = await running();
    const sockets = `quorate-${process.getuid?.()}/${data.split('/')[0]}`;
    const fence = await readLivePid(`${laptop.temporary}/${sockets}/fence.pid`);
    child.kill('SIGSTOP');
    if (fence) process.kill(-fence.pid, 'SIGKILL');
    child.kill('SIGKILL');
    await child;
    expect(laptop.leftovers()).toContain(data);
    await laptop.rehearse(['--snapshot', 'seal.hcl', ...args]);
    expect(laptop.leftovers()).toEqual([]);
  });

  test('says that recovery shares do not unseal', async () => {
    const { exitCode, all } = await laptop.rehearse(['--snapshot', 'lease.snap', '--to', 'openbao@2.7.2']);
    expect([exitCode, all]).toEqual([
      2,
      expect.stringMatching(/sealed by static.*--config FILE\. Recovery shares do not unseal/s),
    ]);
  });

  test('says that the upgrade works once the LDAP logins are gone', async () => {
    await original.root.remove('sys/auth/ldap');
    await original.root.inNamespace('team').remove('sys/auth/directory');
    const from = ['--from', original.server.address, '--ca-file', original.caFile];
    const report = await laptop.report([...from, ...args], { env: { VAULT_TOKEN: original.token } });
    expect(report).toMatchObject({ exitCode: 0, breaks: [] });
  });
});
