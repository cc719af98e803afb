import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { PluginProps } from '../../../src/constructs/index.js';
import { Directory, HAS_SLAPD, WHERE } from '../../support/labs/directory.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess } from '../../support/labs/lab-access.js';
import { mainOf } from '../../support/labs/main-of.js';
import { realPlugin } from '../../support/labs/plugins.js';
import { stock, stockBinary, stockEnvironment } from '../../support/labs/stock-client.js';

const main = (environment: string) =>
  mainOf([{ environment }], {
    engine: "Engine.vault(process.env['VERSION'] ?? '1.21.4')",
    image: "{ plugins: JSON.parse(process.env['PLUGINS'] ?? '[]') }",
    authMethods: "JSON.parse(process.env['METHODS'] ?? '{}')",
  });

describe.runIf(HAS_SLAPD)(`plugins of Vault, ${WHERE}`, () => {
  let lab: Lab;
  let access: LabAccess;
  let directory: Directory;
  let balancer: string;
  let codes: PluginProps;
  let database: PluginProps;
  let people: PluginProps;

  const admin = () => access.admin(balancer);
  const code = async () => (await (await admin()).read('codes/code/door'))?.['code'];

  beforeAll(async () => {
    codes = { type: 'secret', name: 'codes', version: 'v1.0.0', ...(await realPlugin('totp')) };
    database = { type: 'database', name: 'our-postgres', ...(await realPlugin('postgresql')) };
    people = { type: 'auth', name: 'directory', version: 'v1.0.0', ...(await realPlugin('ldap', 'v1.0.0')) };
    directory = await Directory.start();
    lab = Lab.create({ label: 'plugins', main });
    access = new LabAccess(lab);
    await lab.deploy({ PLUGINS: JSON.stringify([codes, database]) });
    balancer = await access.balancer();
  }, 1_200_000);
  afterAll(async () => {
    await directory?.stop();
    await access?.close();
    await lab?.remove();
  });

  test('can be used after the first deploy', async () => {
    const engine = await admin();
    await engine.mounts.enable('codes', { type: 'codes' });
    await engine.write('codes/keys/door', { generate: true, issuer: 'tests', account_name: 'door' });
    expect(await code()).toMatch(/^\d{6}$/);
    await engine.mounts.enable('db', { type: 'database' });
    const connection = { plugin_name: 'our-postgres', verify_connection: false };
    await expect(engine.write('db/config/one', connection)).rejects.toThrow('connection_url cannot be empty');
  });

  test('are all that the role configure can register, and it cannot use them', async () => {
    const configure = await access.cluster.logins.as('configure', balancer);
    const own = { command: 'secret-codes-v1.0.0', sha256: codes.sha256, version: 'v1.0.0' };
    await configure.write('sys/plugins/catalog/secret/codes', own);
    for (const [path, body] of [
      ['sys/plugins/catalog/secret/codes', { ...own, args: ['-help'] }],
      ['sys/plugins/catalog/secret/codes', { ...own, env: ['A=b'] }],
      ['sys/plugins/catalog/secret/codes', { ...own, command: 'database-our-postgres' }],
      ['sys/plugins/catalog/secret/codes', { ...own, sha256: database.sha256 }],
      ['sys/plugins/catalog/secret/other', own],
      ['sys/mounts/more', { type: 'codes' }],
    ] as const) {
      await expect(configure.write(path, body)).rejects.toMatchObject({ status: 403 });
    }
    await expect(configure.read('codes/code/door')).rejects.toMatchObject({ status: 403 });
  });

  test('keep the machines of an image without them out, also when the catalogue has forgotten them', async () => {
    const before = await lab.status();
    const engine = await admin();
    const entry = { type: 'secret', name: 'codes', version: 'v1.0.0' };
    await stock(
      await stockBinary(access),
      await stockEnvironment(access),
      'plugin',
      'deregister',
      '-version=v1.0.0',
      'secret',
      'codes',
    );
    const variables = { PLUGINS: JSON.stringify([database]) };
    const { exitCode, text } = await lab.cdktf(['deploy', lab.environment, '--auto-approve'], { variables });
    expect(exitCode).not.toBe(0);
    expect(text).toMatch(/QRT-PLUGIN-MISSING[\s\S]*codes[\s\S]*\(codes\/\)/);
    expect((await engine.raft.configuration()).map(({ node_id }) => node_id).toSorted()).toEqual(
      before.nodes.map(({ id }) => id).toSorted(),
    );
    expect(await engine.plugins.get(entry)).toBeNull();
    await engine.plugins.register({ ...entry, command: 'secret-codes-v1.0.0', sha256: codes.sha256 });
  });

  test('serve after an upgrade, which also brings a new one and its auth method', async () => {
    const variables = {
      VERSION: '2.0.1',
      PLUGINS: JSON.stringify([codes, database, people]),
      METHODS: JSON.stringify({ people: { type: 'directory' } }),
    };
    await lab.deploy(variables);
    expect(await lab.status()).toMatchObject({ healthy: true, engine: { version: '2.0.1' } });
    expect(await code()).toMatch(/^\d{6}$/);
    await directory.connect(await admin(), 'people');
    expect(await directory.login(await access.plain(balancer), 'people')).toEqual(['default', 'readers']);
    expect((await lab.deploy(variables)).text).toContain('nothing to do');
  });
});
