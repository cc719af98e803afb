import { chmod, mkdir, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { balancerAddress } from '../../../../../src/drivers/loopback.js';
import { enginePlatform, OPENTOFU } from '../../../../../src/engine/index.js';
import { openEnvironment } from '../../../../../src/environment/index.js';
import type { Check } from '../../../../../src/operations/health/check.js';
import { loadBalancer } from '../../../../../src/operations/health/checks/project/load-balancer.js';
import { terraform, terraformConfiguration } from '../../../../../src/operations/health/checks/project/terraform.js';
import {
  disk,
  go,
  judgeDisk,
  judgeNode,
  platform,
} from '../../../../../src/operations/health/checks/project/workstation.js';
import type { ProjectObservation } from '../../../../../src/operations/health/project.js';
import { encodeJson } from '../../../../../src/state/index.js';
import { temporaryDir } from '../../../../support/state/temporary-dir.js';

/** A computer that has only these programs on PATH; each is the text of a shell script. */
async function computer(
  programs: Readonly<Record<string, string>>,
  env: ProjectObservation['env'] = {},
): Promise<ProjectObservation> {
  const dir = await temporaryDir();
  const bin = join(dir, 'bin');
  await mkdir(bin);
  for (const [name, script] of Object.entries(programs)) {
    await writeFile(join(bin, name), `#!/bin/sh\n${script}\n`);
    await chmod(join(bin, name), 0o755);
  }
  return { project: dir, environment: null, env: { HOME: dir, XDG_CACHE_HOME: dir, ...env, PATH: bin } };
}

async function findingOf(check: Check<'project'>, observed: ProjectObservation) {
  const [finding, ...others] = await check.run(observed);
  if (finding === undefined || others.length > 0) throw new Error('expected one finding');
  return { fix: undefined, ...finding };
}

const version = (text: string) => `echo '{"terraform_version":"${text}"}'`;

const NOW = Date.parse('2027-01-09');
const ENDED = { severity: 'warning', code: 'QRT-END-OF-SUPPORT' };

describe('node', () => {
  test.each(['22.1.0', '24.0.0', '26.10.0', '28.0.0'])('accepts %s, which upstream supports', (version) => {
    expect(judgeNode(version, NOW).severity).toBe('ok');
  });
  test.each(['20.20.2', '23.11.1', '25.9.0'])('warns of %s, whose support has ended', (version) => {
    expect(judgeNode(version, NOW)).toMatchObject({ ...ENDED, fix: 'Install Node.js 26 or 24 or 22.' });
  });
  test('a version is accepted and recommended until its last day', () => {
    expect(judgeNode('22.1.0', Date.parse('2027-04-30T23:59Z')).severity).toBe('ok');
    expect(judgeNode('22.1.0', Date.parse('2027-05-01'))).toMatchObject({ ...ENDED, fix: 'Install Node.js 26 or 24.' });
    expect(judgeNode('26.1.0', Date.parse('2030-01-01'))).toMatchObject({
      fix: 'Install a current release of Node.js.',
    });
  });
  test('refuses a version that Quorate does not run on', () => {
    expect(judgeNode('18.20.0', NOW)).toMatchObject({ severity: 'error', fix: 'Install Node.js 26 or 24 or 22.' });
  });
});

describe('platform', () => {
  test('needs no program on PATH', async () => {
    expect(await findingOf(platform, await computer({}))).toMatchObject({ severity: 'ok' });
  });
});

describe('terraform', () => {
  beforeEach(() => void vi.useFakeTimers({ toFake: ['Date'], now: NOW }));
  afterEach(() => void vi.useRealTimers());

  test.each([
    [{ terraform: version('1.11.4') }, 'Install Terraform 1.17 or 1.16.'],
    [{ tofu: version('1.11.5') }, 'Install OpenTofu 1.13 or 1.12.'],
    [{ terraform: version('1.15.5'), tofu: version('1.9.0') }, 'Install Terraform 1.17 or 1.16.'],
  ])('warns of a version whose support has ended: %j', async (programs, fix) => {
    expect(await findingOf(terraform, await computer(programs))).toMatchObject({ ...ENDED, fix });
  });
  test.each([
    ['1.11.4', 'OpenTofu 1.13.14'],
    ['1.17.3', 'Terraform 1.17.3'],
  ])('of two installed tools prefers a supported one: with Terraform %s, %s', async (installed, message) => {
    const both = await computer({ terraform: version(installed), tofu: version('1.13.14') });
    expect(await findingOf(terraform, both)).toMatchObject({ severity: 'ok', message });
  });
  test("warns of Quorate's own OpenTofu once its support has ended", async () => {
    vi.setSystemTime('2040-01-01');
    expect(await findingOf(terraform, await computer({}))).toMatchObject({ ...ENDED, fix: 'Update Quorate.' });
  });
  test('warns while the fallback is in use', async () => {
    const cache = await temporaryDir();
    const dir = join(cache, 'quorate/opentofu', `${OPENTOFU.fallback.version}-${enginePlatform()}`);
    await mkdir(dir, { recursive: true });
    for (const name of ['tofu', `instead-of-${OPENTOFU.version}`]) await writeFile(join(dir, name), '');
    const finding = await findingOf(terraform, await computer({}, { XDG_CACHE_HOME: cache }));
    expect(finding).toMatchObject({ ...ENDED, message: expect.stringContaining(OPENTOFU.fallback.version) });
  });
  test('uses Terraform on PATH', async () => {
    expect(await findingOf(terraform, await computer({ terraform: version('1.17.3') }))).toMatchObject({
      severity: 'ok',
      message: 'Terraform 1.17.3',
    });
  });
  test('uses OpenTofu if it is the only one on PATH, or if the variable specifies it', async () => {
    const tofu = { tofu: version('1.13.14') };
    const both = await computer({ ...tofu, terraform: version('1.17.3') }, { TERRAFORM_BINARY_NAME: 'tofu' });
    for (const observed of [await computer(tofu), both])
      expect(await findingOf(terraform, observed)).toMatchObject({ severity: 'ok', message: 'OpenTofu 1.13.14' });
  });
  test('needs neither', async () => {
    const finding = await findingOf(terraform, await computer({}));
    expect(finding).toMatchObject({ severity: 'ok', message: expect.stringContaining('downloaded at first use') });
  });
  test.each([
    ['opentofu', { terraform: version('1.17.3'), tofu: version('1.13.14') }, 'ok', 'OpenTofu 1.13.14'],
    ['opentofu', { terraform: version('1.17.3') }, 'ok', "Quorate's own OpenTofu"],
    ['terraform', { tofu: version('1.13.14') }, 'error', 'terraform is not on PATH'],
    [undefined, { tofu: version('1.13.14') }, 'error', 'terraform is not on PATH'],
  ])('stays with the tool of the last deploy: %s with %j', async (tool, programs, severity, words) => {
    const observed = { ...(await computer(programs)), environment: 'prod' };
    await openEnvironment(observed.project, 'prod').store.put('cluster/spec', encodeJson({ tool }));
    expect(await findingOf(terraform, observed)).toMatchObject({ severity, message: expect.stringContaining(words) });
  });
  test.each([[{ terraform: 'exit 1' }], [{ terraform: 'echo what' }]])(
    'without a program that runs, says where to get one: %j',
    async (programs) => {
      const finding = await findingOf(terraform, await computer(programs));
      expect(finding).toMatchObject({ severity: 'error', fix: expect.stringContaining('https://opentofu.org') });
    },
  );
  test('refuses a version that is too old', async () => {
    expect((await findingOf(terraform, await computer({ terraform: version('1.1.9') }))).severity).toBe('error');
    expect((await findingOf(terraform, await computer({ terraform: version('0.15.5') }))).severity).toBe('error');
  });
});

describe('the CLI configuration of Terraform', () => {
  test('no file is fine; a named file that does not exist is a warning', async () => {
    expect(await findingOf(terraformConfiguration, await computer({}))).toMatchObject({ severity: 'ok' });
    const missing = await computer({}, { TF_CLI_CONFIG_FILE: '/no/such/file' });
    expect(await findingOf(terraformConfiguration, missing)).toMatchObject({
      severity: 'warning',
      fix: 'unset TF_CLI_CONFIG_FILE',
    });
  });
  test('a provider_installation block without our mirror fails, with the lines to add', async () => {
    const observed = await computer({});
    const file = join(observed.project, '.terraformrc');
    await writeFile(file, '# provider_installation {\n');
    expect(await findingOf(terraformConfiguration, observed)).toMatchObject({ severity: 'ok' });
    await writeFile(file, 'provider_installation {\n  direct {}\n}\n');
    const finding = await findingOf(terraformConfiguration, observed);
    expect(finding).toMatchObject({ severity: 'error', fix: expect.stringContaining('path = "terraform.d/plugins"') });
    await writeFile(file, `provider_installation {\n  ${finding.fix}\n}\n`);
    expect(await findingOf(terraformConfiguration, observed)).toMatchObject({ severity: 'ok' });
  });
});

test('Go is optional: it is only needed to build engines', async () => {
  expect(await findingOf(go, await computer({}))).toMatchObject({
    severity: 'ok',
    message: expect.stringMatching(/^not installed/),
  });
  const programs = { go: 'echo go version go1.26.8 linux/amd64' };
  expect(await findingOf(go, await computer(programs))).toMatchObject({ severity: 'ok', message: 'Go 1.26.8' });
});

test('too little disk space fails, with the space that is needed', async () => {
  const observed = await computer({});
  expect(await findingOf(disk, observed)).toMatchObject({ severity: 'ok' });
  expect(judgeDisk(observed.project, 0.9)).toMatchObject({
    severity: 'error',
    message: expect.stringContaining('expected'),
  });
});

test('the address of an environment is free, or another process uses it', async () => {
  const observed = { ...(await computer({})), environment: 'doctor-test' };
  const address = balancerAddress('doctor-test');
  expect(await findingOf(loadBalancer, observed)).toMatchObject({
    severity: 'ok',
    message: `https://${address}:8200 is free`,
  });
  const holder = createServer();
  await new Promise<void>((listening) => holder.listen({ host: address, port: 8200 }, listening));
  const second = createServer();
  try {
    const other = await findingOf(loadBalancer, observed);
    expect(other).toMatchObject({ severity: 'ok', message: expect.not.stringContaining(address) });
    const host = /\/\/(.+):/.exec(other.message ?? '')?.[1] ?? address;
    await new Promise<void>((listening) => second.listen({ host, port: 8200 }, listening));
    expect(await findingOf(loadBalancer, observed)).toMatchObject({
      severity: 'error',
      message: expect.stringContaining('in use'),
    });
  } finally {
    second.close();
    await new Promise((closed) => holder.close(closed));
  }
});

test('the load balancer is checked at the address and port of the stack, and not at all without one', async () => {
  const holder = createServer();
  await new Promise<void>((listening) => holder.listen({ host: '127.0.0.1', port: 0 }, listening));
  const { port } = holder.address() as { port: number };
  const observed = { ...(await computer({})), environment: 'lab' };
  const check = (resource: object) => findingOf(loadBalancer, { ...observed, configuration: { resource } });
  const taken = await check({ quorate_load_balancer: { balancer: { bind_address: '127.0.0.1', port } } });
  holder.close();
  expect(taken).toMatchObject({ severity: 'error', message: expect.stringContaining(`127.0.0.1:${port} is in use`) });
  expect(await check({})).toEqual({ severity: 'ok' });
});
