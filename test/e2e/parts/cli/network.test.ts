import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { TerraformStack, Testing } from 'cdktf';
import { execa } from 'execa';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { useNetworkOf } from '../../../../src/cli/network.js';
import { programFor } from '../../../../src/cli/program.js';
import { Engine, HaCluster, type HaClusterProps, Platform } from '../../../../src/index.js';
import { processIO } from '../../../../src/lib/index.js';
import { ping, UNKNOWN_CA } from '../../../../src/operations/routine/notify.js';
import { networkFile } from '../../../../src/operations/set-up/service.js';
import type { Service } from '../../../../src/platforms/index.js';
import { AS_SERVICE } from '../../../../src/schema/index.js';
import { RunningProvider } from '../../../../src/terraform/running-provider.js';
import { directTo, followNetwork, networkVariables } from '../../../../src/terraform/stack-network.js';
import { synthesise } from '../../../../src/terraform/synthesis.js';
import { companyNetwork } from '../../../support/lib/company.js';
import { temporaryDir } from '../../../support/state/temporary-dir.js';

const CLOSED = 'http://127.0.0.1:9';
const STACK = 'cdktf.out/stacks/prod/cdk.tf.json';

beforeEach(async () => {
  for (const name of ['HTTPS_PROXY', 'https_proxy', 'NO_PROXY', 'no_proxy', 'NODE_EXTRA_CA_CERTS', 'SSL_CERT_FILE'])
    vi.stubEnv(name, undefined);
  vi.stubEnv('XDG_CACHE_HOME', await temporaryDir());
});
afterEach(async () => {
  await followNetwork('');
  vi.unstubAllEnvs();
});

function stackWith(props: Partial<HaClusterProps>): string {
  const stack = new TerraformStack(Testing.app(), 'prod');
  new HaCluster(stack, 'vault', { engine: Engine.openbao('2.7.2'), platform: Platform.local(), ...props });
  return Testing.synth(stack);
}

async function projectWith(files: Record<string, string>): Promise<string> {
  const dir = await temporaryDir();
  for (const [name, text] of Object.entries({ 'cdktf.json': '{}', ...files })) {
    mkdirSync(dirname(join(dir, name)), { recursive: true });
    writeFileSync(join(dir, name), text);
  }
  return dir;
}

test("a command reaches its store with the stack's proxy and CA, and names the option without that CA", async () => {
  const asked: unknown[] = [];
  const { url, proxy, ca } = await companyNetwork((request, response) => {
    asked.push(request.url);
    response.writeHead(403).end();
  });
  vi.stubEnv('AWS_ACCESS_KEY_ID', 'test').stubEnv('AWS_SECRET_ACCESS_KEY', 'test');
  const stores = { prod: { bucket: 'store', region: 'eu-west-1', endpoint: url } };
  const status = async (props: Partial<HaClusterProps>) => {
    const project = JSON.stringify({ context: { quorate: { stores } } });
    const cwd = await projectWith({ 'cdktf.json': project, [STACK]: stackWith(props) });
    const said: string[] = [];
    const io = { ...processIO, cwd, print: said.push.bind(said), note: said.push.bind(said) };
    await (await programFor(['status'], io)).parseAsync(['status', 'prod'], { from: 'user' });
    process.exitCode = undefined;
    return said.join('\n');
  };

  expect(await status({ proxy: { url: proxy } })).toContain('`caCertificates`');
  expect(asked).toEqual([]);
  expect(await status({ proxy: { url: proxy }, caCertificates: ca })).not.toContain('caCertificates');
  expect(asked).toContainEqual(expect.stringMatching(/^\/store\//));
});

test('the service posts through the proxy, and its programs get the CA in addition to the public ones', async () => {
  const { url, proxy, ca, port, tunnels } = await companyNetwork();
  vi.stubEnv(AS_SERVICE, '1');
  const start = async (ca_certificates: string | null) => {
    const service = {
      proxy: { url: proxy, except: ['.example.net'] },
      ca_certificates,
      servers: [{ ip: '192.0.2.1' }],
    };
    await useNetworkOf(await projectWith(networkFile(service as Service)), 'prod');
  };

  await start(null);
  expect(await ping(url)).toBe(UNKNOWN_CA);
  await start(ca);
  expect(await ping(url)).toBeNull();

  expect(await ping(`https://127.0.0.1:${port}`)).toBeNull();
  expect(new Set(tunnels())).toEqual(new Set([`${new URL(url).host}:443`]));
  expect(process.env['NO_PROXY']).toBe('localhost,127.0.0.0/8,169.254.169.254,192.0.2.1,.example.net');
  expect(directTo('https://vault.example.com:8200')['NO_PROXY']).toMatch(/,vault\.example\.com$/);
  const script = `fetch('https://127.0.0.1:${port}').then((response) => response.text()).then(console.log)`;
  expect((await execa(process.execPath, ['-e', script])).stdout).toBe('here');
  const bundle = readFileSync(process.env['SSL_CERT_FILE'] ?? '', 'utf8').replace(/\s/g, '');
  for (const pem of [ca, ...rootCertificates]) expect(bundle.includes(pem.replace(/\s/g, ''))).toBe(true);
});

test("the user's own proxy wins, and a workstation that cannot reach the stack's connects directly", async () => {
  const { proxy } = await companyNetwork();
  const proxyWith = async (url: string, own?: string) => {
    await followNetwork('');
    vi.stubEnv('HTTPS_PROXY', own);
    await useNetworkOf(await projectWith({ [STACK]: stackWith({ proxy: { url } }) }), 'prod');
    return process.env['HTTPS_PROXY'];
  };
  expect(await proxyWith(proxy)).toBe(proxy);
  expect(await proxyWith(proxy, CLOSED)).toBe(CLOSED);
  expect(await proxyWith(proxy, '')).toBe('');
  expect(await proxyWith(CLOSED)).toBeUndefined();
  expect(directTo('https://vault.example.com')).toEqual({});
});

test("a first deploy gets the settings from its synthesis, and another checkout's stack changes none", async () => {
  const { proxy } = await companyNetwork();
  const stacks = { prod: { workingDirectory: 'stacks/prod', synthesizedStackPath: 'stacks/prod/cdk.tf.json' } };
  const files = {
    'cdktf.json': JSON.stringify({ app: 'cp -R made/. cdktf.out' }),
    'made/manifest.json': JSON.stringify({ stacks }),
    'made/stacks/prod/cdk.tf.json': stackWith({ proxy: { url: proxy } }),
  };
  const [own, other] = [await projectWith(files), await projectWith(files)];
  await useNetworkOf(own, 'prod');
  const provider = new RunningProvider(undefined, { ...process.env });

  await synthesise(other, 'prod', { note: () => undefined });
  expect(process.env['HTTPS_PROXY']).toBeUndefined();
  await synthesise(own, 'prod', { note: () => undefined });
  await provider.setVariables(networkVariables());
  expect(provider.env['HTTPS_PROXY']).toBe(proxy);
});
