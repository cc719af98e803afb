import { randomUUID } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { type Browser, chromium, type Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, onTestFailed, test, vi } from 'vitest';
import { createPersonalKey } from '../../../src/custody/index.js';
import { EngineClient } from '../../../src/engine/index.js';
import { KEYCLOAK, startKeycloak } from '../../support/configuration/keycloak.js';
import { HAS_VAULT_PROVIDER, offerVaultProvider } from '../../support/configuration/provider.js';
import { tokensOf } from '../../support/configuration/tokens.js';
import { Lab, type RunOptions, type Started } from '../../support/labs/lab.js';
import { leaks, textsBelow } from '../../support/labs/secrets.js';
import { blocksOf } from '../../support/manual/pages.js';
import { browserPath } from '../../support/review/browser.js';

const PAGE = 'guides/administrators';
const GUIDE = readFileSync(`docs/${PAGE}.md`, 'utf8');
const [BOOTSTRAP, LOGIN, DEPLOY, SET_PASSWORD, CONNECT, PUT_SECRET, OIDC_LOGIN] = blocksOf(PAGE, 'sh')
  .join('')
  .split('\n');
const IMPORT_CA = /`(certutil .*)`/.exec(GUIDE)?.[1];
const ADDRESS = 'https://127.0.0.1:8200';
const timeout = 900_000;

const stack = `import { LocalBackend, TerraformStack } from 'cdktf';
import { Custody, Engine, HaCluster, Platform, Seal, shareHolders } from 'quorate';
export const holders = shareHolders('stacks/holders');
export class ProdStack extends TerraformStack {
  constructor(scope, id) {
    super(scope, id);
    new LocalBackend(this, { path: '../../../.quorate/' + id + '/terraform.tfstate' });
    const custody = Custody.pgp({ recipients: holders, threshold: 2 });
    const engine = Engine.openbao('2.6.2');
    new HaCluster(this, 'vault', { engine, seal: Seal.static(), platform: Platform.local(), nodes: 3, custody, ui: true, deletionProtection: false });
  }
}`;

describe.runIf(HAS_VAULT_PROVIDER && KEYCLOAK && browserPath())('the guide "Let your team log in"', { timeout }, () => {
  const passwords = { alice: `@"ä ${randomUUID()}`, bob: randomUUID() };
  const printed: [string, string][] = [];
  let lab: Lab;
  let starting: ReturnType<typeof startKeycloak>;
  let connect: Started | undefined;
  let browser: Browser;
  let client: EngineClient;

  const named = (text: string) => text.replace(/(?<!stacks\/)\bprod\b/g, lab.environment);
  const file = (name: string) => path.join(lab.dir, named(name));
  const edit = (name: string, from: RegExp, to: string) =>
    writeFileSync(file(name), readFileSync(file(name), 'utf8').replace(from, to));
  const storedToken = () => readFileSync(path.join(lab.home, '.vault-token'), 'utf8');
  const shell = (line = '') => ['-ec', named(line).replaceAll('npx quorate', 'node_modules/.bin/quorate')];
  async function type(line = '', options: RunOptions = {}, code = 0): Promise<string> {
    const { exitCode, text } = await lab.run('sh', shell(line), options);
    expect(exitCode, text).toBe(code);
    printed.push([line, text]);
    return text;
  }
  const deploy = () => type(`${DEPLOY} --auto-approve`);
  const audit = () => type('cat .quorate/prod/machines/*/logs/audit.log');
  const rootTokens = async (token: string) =>
    (await tokensOf(client.withToken(token))).filter(({ policies }) => policies.includes('root'));
  const administers = (token: string) => client.withToken(token).read('sys/audit');

  const launch = () => chromium.launch({ executablePath: browserPath() ?? '', env: lab.environmentVariables() });

  async function startConnect(): Promise<void> {
    if (connect) process.kill(connect.pid);
    await connect?.ended;
    const lines: string[] = [];
    connect = lab.start('sh', shell(`exec ${CONNECT}`), { onLine: (line) => lines.push(line) });
    await vi.waitFor(() => expect(lines).toContain(`Web UI: ${ADDRESS}/ui/`), 120_000);
  }

  beforeAll(async () => {
    const uris = [...GUIDE.matchAll(/`(http\S+callback)`/g)].map(([, uri = '']) => uri);
    starting = startKeycloak({ carol: 'vault-admins', dave: 'sales' }, uris);
    lab = Lab.installed(`team-${randomUUID().slice(0, 6)}`);
    offerVaultProvider(path.join(lab.home, '.local/share'));
    await type('echo {} > package.json; npx quorate init --yes --no-install; mkdir stacks/holders');
    edit('main.ts', /'prod\b/g, `'${lab.environment}`);
    writeFileSync(file('stacks/prod.ts'), stack);
    for (const holder of ['.config', 'other']) {
      const { publicKey } = await createPersonalKey({ XDG_CONFIG_HOME: path.join(lab.home, holder) }, holder);
      writeFileSync(file(`stacks/holders/of${holder}.asc`), publicKey);
    }
    expect((await lab.deploy()).text).toMatch(/2 of the 2 holders.*--bootstrap YOUR-NAME/s);
    await startConnect();
    client = new EngineClient({ address: ADDRESS, tls: { ca: readFileSync(file('.quorate/prod/ca.pem'), 'utf8') } });
  }, timeout);
  afterAll(async () => {
    await Promise.all([browser?.close(), client?.close()]);
    if (connect) process.kill(connect.pid);
    await Promise.all([lab.remove(), starting.then(({ stop }) => stop())]);
  }, timeout);

  test('two holders create an administrator, and a failed run is repeated without their shares', async () => {
    expect(await type(OIDC_LOGIN, {}, 1)).toMatch(/has no admin login.*--bootstrap/s);
    expect(await type(`XDG_CONFIG_HOME=~/other npx quorate keys decrypt prod | ${BOOTSTRAP}`)).toContain('1/2 shares');
    const input = `${passwords.alice}\r\n`;
    const failed = await type(`TF_CLI_ARGS_apply=-wrong ${BOOTSTRAP} password=-`, { input }, 1);
    const kept = /A root token stays in (\S+)/.exec(failed)?.[1] ?? failed;
    const root = readFileSync(kept, 'utf8');
    expect((await rootTokens(root)).map(({ ttl }) => ttl > 0 && ttl <= 3600)).toEqual([true]);

    expect(await type(`${BOOTSTRAP} password=-`, { input })).toMatch(
      /login of alice works.\nThe root token is revoked/,
    );
    expect(await rootTokens(storedToken())).toEqual([]);
    expect(readdirSync(path.dirname(kept))).toEqual([]);
    expect(await client.withToken(storedToken()).read('sys/mounts')).not.toHaveProperty('secret/');
    expect(leaks([{ name: 'the root token', text: root }], [...printed, ...(await textsBelow(lab.dir))])).toEqual([]);
  });

  test('she logs in, and deploys the configuration stack under her name', async () => {
    expect(await type(`${LOGIN} password=-`, { input: 'wrong' }, 1)).toContain('QRT-LOGIN-DENIED');
    expect(await type(`${LOGIN} password=-`, { input: `${passwords.alice}\n` })).not.toContain(storedToken());
    expect(await deploy()).toContain('nothing to do');
    edit('main.ts', /(?=administrators: )/, 'secrets: true,\n');
    expect(await deploy()).toContain('1 created, 0 changed');
    expect(await deploy()).toContain('nothing to do');
    expect(await audit()).toMatch(/"display_name":"[^"]*alice".*"path":"sys\/mounts\/secret"/);
  });

  test('adding and removing a colleague need approval, and removal ends his tokens', async () => {
    const login = 'npx quorate login prod -method=userpass -token-only username=bob password=-';
    const input = passwords.bob;
    edit('stacks/administrators/prod.txt', /$/, 'bob\n');
    expect(await deploy()).toMatch(/CHANGES NEED APPROVAL.*bob/s);
    await type(login, { input }, 1);
    await type(`${SET_PASSWORD} password=-`, { input });
    const token = await type(login, { input });
    const tokens = [token, (await client.withToken(token).token.create({})).client_token];
    for (const one of tokens) await administers(one);

    edit('stacks/administrators/prod.txt', /bob\n/, '');
    expect(await deploy()).toMatch(/needs approval QRV-ACCESS-LOST .*bob/);
    for (const one of tokens)
      await expect(client.withToken(one).token.lookupSelf()).rejects.toMatchObject({ status: 403 });
    await type(login, { input }, 1);
  });

  async function open(url: string): Promise<Page> {
    const page = await browser.newPage();
    page.context().setDefaultTimeout(90_000);
    const requests: string[] = [];
    const record = (address: string, result: unknown) => requests.push(`${address.split('?')[0]}: ${result}`);
    page.context().on('response', (response) => record(response.url(), response.status()));
    page.context().on('requestfailed', (request) => record(request.url(), request.failure()?.errorText));
    onTestFailed(async () => {
      const windows = page.context().pages();
      const texts = await Promise.all(windows.map((window) => window.textContent('body').catch(String)));
      process.stderr.write(`${[...requests.slice(-30), ...texts].join('\n')}\n`);
    });
    await page.goto(url);
    return page;
  }

  async function signIn(page: Page, user: string, password: string): Promise<void> {
    await page.locator('input[name=username]').fill(user);
    await page.locator('input[name=password]').fill(password);
    await page.getByRole('button', { name: /^sign in$/i }).click();
  }

  /** Only administrators see this mount. */
  async function expectMounts(page: Page): Promise<void> {
    await page.getByText('secret/', { exact: true }).waitFor();
    await page.close();
  }

  async function throughKeycloak(user: string): Promise<Page> {
    const page = await open(`${ADDRESS}/ui/`);
    await page.getByRole('link', { name: 'oidc' }).click();
    const [popup] = await Promise.all([
      page.waitForEvent('popup'),
      page.getByRole('button', { name: /sign in with oidc/i }).click(),
    ]);
    await signIn(popup, user, (await starting).password);
    return page;
  }

  test('Chromium trusts the web UI after the import of the CA, and she logs in with her password', async () => {
    mkdirSync(path.join(lab.home, '.pki/nssdb'), { recursive: true });
    browser = await launch();
    await expect(open(`${ADDRESS}/ui/`)).rejects.toThrow('ERR_CERT_AUTHORITY_INVALID');
    await browser.close();
    await type(IMPORT_CA);
    await type('certutil -d sql:$HOME/.pki/nssdb -A -a -t CP,, -n keycloak', { input: (await starting).ca });
    browser = await launch();
    const page = await open(`${ADDRESS}/ui/`);
    await signIn(page, 'alice', passwords.alice);
    await expectMounts(page);
  });

  test('one edit moves to a group of Keycloak, and the last password goes once that login works', async () => {
    const { issuer, ca, secret, password } = await starting;
    await type(PUT_SECRET, { input: secret });
    const line = blocksOf(PAGE, 'ts')[0]?.replace(/'https:.*?'/, `'${issuer}', ca: ${JSON.stringify(ca)}`);
    edit('main.ts', /administrators: .*/, line ?? '');
    expect(await deploy()).toContain('alice keeps a password');
    const hers = storedToken();
    await administers(hers);

    const lines: string[] = [];
    const login = type(`${OIDC_LOGIN} skip_browser=true`, { onLine: (text) => lines.push(text.trim()) });
    const url = () => lines.find((text) => text.startsWith(issuer));
    await Promise.race([login, expect.poll(url, { timeout: 60_000 }).toBeDefined()]);
    await signIn(await open(url() ?? ''), 'carol', password);
    await login;
    expect(await deploy()).toContain('0 created, 0 changed, 3 destroyed');
    await expect(administers(hers)).rejects.toMatchObject({ status: 403 });
    expect(await audit()).toContain('"username":"carol"');
  });

  test('Chromium logs a member of the group in to the web UI, and nobody else', async () => {
    await expectMounts(await throughKeycloak('carol'));
    await (await throughKeycloak('dave')).getByText(/claim "groups" does not match/).waitFor();
  });

  test('and also after an upgrade, which changes nothing in the configuration', async () => {
    edit('stacks/prod.ts', /2\.6\.2/, '2.7.2');
    await lab.deploy();
    // The new nodes have other names.
    await browser.close();
    await startConnect();
    await type(IMPORT_CA);
    browser = await launch();
    expect((await lab.status()).nodes.map(({ version }) => version)).toEqual(Array(3).fill('2.7.2'));
    await expectMounts(await throughKeycloak('carol'));
    expect(await deploy()).toContain('nothing to do');
  });

  test('no password is in the project or in any output', async () => {
    const secrets = Object.entries(passwords).map(([name, text]) => ({ name, text: text.slice(-36) }));
    expect(leaks(secrets, [['a sample', passwords.bob]])).toHaveLength(1);
    expect(leaks(secrets, [...printed, ...(await textsBelow(lab.dir))])).toEqual([]);
  });
});
