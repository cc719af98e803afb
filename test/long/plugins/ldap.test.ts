import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Directory, HAS_SLAPD, WHERE } from '../../support/labs/directory.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess } from '../../support/labs/lab-access.js';
import { mainOf } from '../../support/labs/main-of.js';
import { realPlugin } from '../../support/labs/plugins.js';
import { stock, stockBinary, stockEnvironment } from '../../support/labs/stock-client.js';
import { until } from '../../support/until.js';

const READER = ['default', 'readers'];
/** What an engine answers for a mount whose plugin does not run. */
const NO_PLUGIN = /backend is nil|no handler for route|plugin/i;

const main = (environment: string) =>
  mainOf([{ environment }], {
    engine: "Engine.openbao(process.env['VERSION'] ?? '2.6.2')",
    seal: 'Seal.static()',
    image: "{ plugins: JSON.parse(process.env['PLUGINS'] ?? '[]') }",
    hook: "process.env['REJECT'] ? { command: ['false'] } : undefined",
    authMethods: "{ people: { type: 'ldap' } }",
  });

describe.runIf(HAS_SLAPD)(`LDAP logins from OpenBao 2.6 to 2.7, ${WHERE}`, () => {
  let lab: Lab;
  let access: LabAccess;
  let directory: Directory;
  let balancer: string;
  let first: { readonly sha256: string };
  let second: { readonly sha256: string };

  const stack = (VERSION: string, ...plugins: readonly object[]) => ({ VERSION, PLUGINS: JSON.stringify(plugins) });
  const admin = () => access.admin(balancer);
  const login = async () => await directory.login(await access.plain(balancer), 'people');
  const mount = async () => (await (await admin()).auth.list())['people/'];
  const bao = async (...args: string[]) => stock(await stockBinary(access), await stockEnvironment(access), ...args);
  const refusalOf = async (variables: Record<string, string>) => {
    const { exitCode, text } = await lab.cdktf(['deploy', lab.environment, '--auto-approve'], { variables });
    expect(exitCode, text).not.toBe(0);
    expect(text).not.toContain('Creating...');
    return text.replaceAll(new RegExp(`(\\s|│|${lab.environment})+`, 'g'), ' ');
  };
  const moveTo = async (version: string) => {
    await bao('auth', 'tune', `-plugin-version=${version}`, 'people');
    await bao('plugin', 'reload', '-plugin=ldap', '-scope=global');
    await until('the reload is over', () => login().catch((error: unknown) => ({ not: error })));
  };
  /** Deploys while the user logs in again and again. Only a change of the leader may fail a login. */
  const deployInUse = async (variables: Record<string, string>) => {
    const answers: unknown[] = [];
    let isDeploying = true;
    const user = (async () => {
      for (; isDeploying; await delay(100)) answers.push(await login().catch(String));
    })();
    await lab.deploy(variables).finally(() => (isDeploying = false));
    await user;
    const failures = answers.filter((answer) => typeof answer === 'string');
    expect(failures.filter((failure) => NO_PLUGIN.test(failure))).toEqual([]);
    expect(answers.length).toBeGreaterThan(failures.length);
    expect(await login()).toEqual(READER);
    return `${failures.length} of ${answers.length} logins failed: ${[...new Set(failures)].join('; ')}`;
  };

  beforeAll(async () => {
    const ldap = async (version: string) => ({
      type: 'auth',
      name: 'ldap',
      version,
      ...(await realPlugin('ldap', version)),
    });
    [first, second] = [await ldap('v1.0.0'), await ldap('v1.1.0')];
    directory = await Directory.start();
    lab = Lab.create({ label: 'ldap', main });
    access = new LabAccess(lab);
    await lab.deploy();
    balancer = await access.balancer();
    await directory.connect(await admin(), 'people');
  }, 1_200_000);
  afterAll(async () => {
    await directory?.stop();
    await access?.close();
    await lab?.remove();
  });

  test('keep the upgrade from being planned while they use the built-in method', async () => {
    const text = await refusalOf(stack('2.7.2', first));
    expect(text).toMatch(/QRT-PLUGIN-MISSING: openbao 2\.7\.2 lacks .*ldap \(auth\/people\/\)/);
    expect(text).toContain('auth tune -plugin-version=VERSION PATH');
  });

  test('move to the plugin that a deploy has registered', async () => {
    await lab.deploy(stack('2.6.2', first));
    await moveTo('v1.0.0');
    expect(await mount()).toMatchObject({ running_sha256: first.sha256 });
  });

  test('keep an image without the version of their mount from being planned', async () => {
    const text = await refusalOf(stack('2.7.2', second));
    expect(text).toMatch(/QRT-PLUGIN-MISSING: the new image lacks .* auth ldap v1\.0\.0/);
    expect(text).toContain('plugin deregister -version=v1.0.0 auth ldap');
  });

  test('go on after an upgrade that is rolled back, which registers nothing', async () => {
    const variables = { ...stack('2.7.2', first, second), REJECT: 'yes' };
    const { text } = await lab.cdktf(['deploy', lab.environment, '--auto-approve'], { variables });
    expect(text).toContain('QRT-ROLLED-BACK');
    expect(await login()).toEqual(READER);
    expect(await (await admin()).plugins.external()).toMatchObject([{ version: 'v1.0.0' }]);
  });

  test('work through the upgrade, which brings the next version of the plugin', async ({ annotate }) => {
    await annotate(await deployInUse(stack('2.7.2', first, second)));
    expect(await lab.status()).toMatchObject({ healthy: true, engine: { version: '2.7.2' } });
    await expect(directory.login(await access.plain(balancer), 'people', 'wrong')).rejects.toMatchObject({
      status: 400,
    });
    expect((await lab.deploy(stack('2.7.2', first, second))).text).toContain('nothing to do');
  });

  test('are among identities whose issuer is still the load balancer, under the third leader', async () => {
    const discovery = JSON.parse(await bao('read', '-format=raw', 'identity/oidc/.well-known/openid-configuration'));
    expect(discovery.issuer).toBe(`https://${balancer}:8200/v1/identity/oidc`);
  });

  test('come back with the version of a snapshot, which a drill opens too', async () => {
    const { id } = JSON.parse((await lab.quorate(['snapshot', 'take', lab.environment, '--json'])).stdout);
    await moveTo('v1.1.0');
    for (const args of [
      ['drill', 'restore', lab.environment],
      ['restore', lab.environment, '--snapshot', id],
    ]) {
      const { exitCode, text } = await lab.quorate(args);
      expect(exitCode, text).toBe(0);
    }
    expect(await until('it serves', () => login().catch((error: unknown) => ({ not: error })))).toEqual(READER);
    expect(await mount()).toMatchObject({ running_sha256: first.sha256 });
  });

  test('do without the former version once it is deregistered', async () => {
    await moveTo('v1.1.0');
    await bao('plugin', 'deregister', '-version=v1.0.0', 'auth', 'ldap');
    await deployInUse(stack('2.7.2', second));
    expect(await mount()).toMatchObject({ running_sha256: second.sha256 });
    expect(await (await admin()).plugins.external()).toMatchObject([{ version: 'v1.1.0' }]);
  });
});
