import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type ExternalReport, readRestoreRecord } from '../../../src/cluster/index.js';
import { encodeJson } from '../../../src/state/index.js';
import { HAS_POSTGRES, Postgres, WITHOUT_POSTGRES } from '../../support/configuration/postgres.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess, nodeOf } from '../../support/labs/lab-access.js';
import { ENGINES, labOf } from '../../support/labs/openbao.js';
import { changeImage } from '../../support/labs/other-image.js';

describe.runIf(HAS_POSTGRES).each(ENGINES)(`what databases and clients keep of %s${WITHOUT_POSTGRES}`, (engine) => {
  /** On OpenBao `team/` is a namespace, on Vault a part of the mounts' paths. */
  const [DB, PKI] = ['team/orders/', 'team/devices/'];
  let lab: Lab;
  let access: LabAccess;
  let postgres: Postgres;
  let address: string;
  let snapshot: string;
  let orphan: string;
  const serials: string[] = [];

  const admin = () => access.admin(address);
  const write = async (path: string, body = {}) => (await (await admin()).write(path, body)).data ?? {};
  const read = async (path: string) => (await (await admin()).read(path)) ?? {};
  const succeeds = async (command: string, ...args: string[]) => {
    const done = await lab.quorate([...command.split(' '), lab.environment, ...args]);
    access.cluster.logins.forget();
    expect(done.exitCode, done.text).toBe(0);
    return done;
  };
  const json = async (command: string, ...args: string[]) =>
    JSON.parse((await succeeds(command, ...args, '--json')).stdout);
  const issue = async () => String((await write(`${PKI}issue/any`, { common_name: 'a.test' }))['serial_number']);
  const areRevoked = () =>
    Promise.all(serials.map(async (serial) => Boolean((await read(`${PKI}cert/${serial}`))['revocation_time'])));

  beforeAll(async () => {
    postgres = await Postgres.start();
    await postgres.sql("CREATE ROLE vault LOGIN SUPERUSER PASSWORD 'first'; CREATE ROLE batch LOGIN");
    lab = Lab.create({ label: 'external', ...labOf(engine), variables: { QUORATE_LAB_NODES: '1' } });
    access = new LabAccess(lab);
    await lab.deploy();
    address = nodeOf(await lab.status(), 'a').address;
    if (engine === 'openbao') await write('sys/namespaces/team');
    for (const [name, type] of Object.entries({ orders: 'database', devices: 'pki', keys: 'transit', idle: 'pki' })) {
      await write(engine === 'openbao' ? `team/sys/mounts/${name}` : `sys/mounts/team/${name}`, { type });
    }
    await write(`${DB}config/db`, {
      plugin_name: 'postgresql-database-plugin',
      allowed_roles: '*',
      username: 'vault',
      password: 'first',
      connection_url: `postgresql://{{username}}:{{password}}@127.0.0.1:${postgres.port}/app?sslmode=disable`,
    });
    await write(`${DB}roles/app`, { db_name: 'db', creation_statements: 'CREATE ROLE "{{name}}"' });
    await write(`${DB}static-roles/batch`, { db_name: 'db', username: 'batch', rotation_period: '24h' });
    for (const mount of [PKI, 'team/idle/']) {
      await write(`${mount}root/generate/internal`, { common_name: 'root', key_type: 'ec', ttl: '700h' });
    }
    await write(`${PKI}roles/any`, { allow_any_name: true, key_type: 'ec', ttl: '24h' });
    await write('team/keys/keys/cards');
    await read(`${DB}creds/app`);
    const token = (await (await admin()).write('auth/token/create-orphan', { ttl: '1h' })).auth?.['client_token'];
    serials.push(await issue());
    snapshot = (await json('snapshot take')).id;

    serials.push(await issue(), await issue());
    for (const serial_number of serials) await write(`${PKI}revoke`, { serial_number });
    orphan = String((await read(`${DB}creds/app`))['username']);
    for (const path of [`${DB}rotate-role/batch`, `${DB}rotate-root/db`, 'team/keys/keys/cards/rotate'])
      await write(path);
    await write('auth/token/revoke', { token });
  });
  afterAll(async () => {
    await postgres.remove();
    await access.close();
    await lab.remove();
  });

  test('`secret diff` does not call a connection equal whose password it cannot read', async () => {
    const { secrets, complete } = await json('secret diff', DB, '--snapshot', snapshot);
    expect(complete).toBe(false);
    expect(secrets).toContainEqual({ path: `${DB}config/db`, state: 'unknown', keys: [] });
    expect(secrets).toContainEqual({ path: `${DB}roles/app`, state: 'same', keys: [] });
  });

  test('plan and result name the mounts that changed and no others, also when the restore is repeated', async () => {
    const plan = await succeeds('restore', '--snapshot', snapshot, '--plan');
    const first = await succeeds('restore', '--snapshot', snapshot);
    const { effects }: ExternalReport = (await json('restore', '--snapshot', snapshot)).external;
    expect(effects.map(({ mount, kind, count }) => `${mount} ${kind} ${count}`).toSorted()).toEqual([
      'auth/token/ revoked-logins 1',
      `${PKI} issued-certificates 2`,
      `${PKI} revoked-certificates 3`,
      'team/keys/ keys 1',
      `${DB} orphaned-credentials 1`,
      `${DB} root-credentials 1`,
      `${DB} static-credentials 1`,
    ]);
    for (const { stdout } of [plan, first]) for (const { fix } of effects) expect(stdout).toContain(fix);
  });

  test('the database is as reported, and the fixes work', async () => {
    expect(await postgres.sql('SELECT rolname FROM pg_roles')).toContain(orphan);
    await expect(read(`${DB}creds/app`)).rejects.toThrow('authentication failed');
    await postgres.sql("ALTER ROLE vault PASSWORD 'second'");
    await write(`${DB}config/db`, { password: 'second' });
    await write(`${DB}rotate-root/db`);
    const logIn = async () =>
      postgres.sql('SELECT 1', {
        username: 'batch',
        password: String((await read(`${DB}static-creds/batch`))['password']),
      });
    await expect(logIn()).rejects.toThrow('authentication failed');
    await write(`${DB}rotate-role/batch`);
    expect(await logIn()).toBe('1');
  });

  test('certificates are revoked again, also later ones, and one that the restore had no time to fetch', async () => {
    const { store } = access.cluster;
    const record = await readRestoreRecord(store, snapshot);
    const late = serials[2]?.replaceAll(':', '-');
    const revocations = record?.revocations.map((one) => (one.serial === late ? { ...one, certificate: null } : one));
    await store.put(`history/restores/${snapshot}`, encodeJson({ ...record, revocations }));
    const command = ['secret', 'revoke-again', lab.environment, '--snapshot', snapshot];
    expect(await lab.quorate(command, { variables: { VAULT_TOKEN: 'of-nobody' } })).toMatchObject({
      exitCode: 1,
      text: expect.stringContaining('3 of 3 certificates are still valid'),
    });
    expect(await areRevoked()).toEqual([false, false, false]);
    await succeeds('secret revoke-again', '--snapshot', snapshot);
    expect(await areRevoked()).toEqual([true, true, true]);
  });

  test('URLs of a node are noted by `status`, and named by the plan that destroys it', async () => {
    expect((await json('status')).notes).toEqual([]);
    await write('identity/oidc/client/wiki', { assignments: 'allow_all' });
    await write('identity/oidc/provider/staff', { allowed_client_ids: '*' });
    await write(`${PKI}config/urls`, { crl_distribution_points: `https://${address}:8200/v1/${PKI}crl` });
    const notes = (await json('status')).notes.join();
    expect(notes).toContain('identity/oidc/provider/staff sets no issuer');
    expect(notes).not.toContain('provider/default');
    changeImage(lab);
    const plan = (await lab.quorate(['diff', lab.environment])).text.replace(/\s+/g, ' ');
    expect(plan).toMatch(/team\/devices\/config\/urls points to the node a-\w+, which this plan destroys/);
    expect(plan).toContain('identity/oidc/provider/staff');
  });
});
