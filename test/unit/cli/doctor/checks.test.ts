import { chmod, mkdir, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import {
  checkBalancer,
  checkDisk,
  checkGo,
  checkNode,
  checkPlatform,
  checkTerraformConfiguration,
} from '../../../../src/cli/doctor/checks.js';
import type { Surroundings } from '../../../../src/cli/doctor/finding.js';
import { checkTerraform } from '../../../../src/cli/doctor/terraform.js';
import { doctorCommand } from '../../../../src/cli/doctor.js';
import { balancerAddress } from '../../../../src/drivers/loopback.js';
import { openEnvironment } from '../../../../src/environment/index.js';
import { encodeJson } from '../../../../src/state/index.js';
import { call } from '../../../support/cli/called.js';
import { emptyProject, projectWith } from '../../../support/cli/project.js';
import { temporaryDir } from '../../../support/state/temporary-dir.js';

/** A computer that has only these programs on PATH; each is the text of a shell script. */
async function computer(
  programs: Readonly<Record<string, string>>,
  env: Surroundings['env'] = {},
): Promise<Surroundings> {
  const dir = await temporaryDir();
  const bin = join(dir, 'bin');
  await mkdir(bin);
  for (const [name, script] of Object.entries(programs)) {
    await writeFile(join(bin, name), `#!/bin/sh\n${script}\n`);
    await chmod(join(bin, name), 0o755);
  }
  return { project: dir, environment: null, env: { HOME: dir, ...env, PATH: bin } };
}

const version = (text: string) => `echo '{"terraform_version":"${text}"}'`;

describe('node', () => {
  test('accepts 20 and 22, which cdktf-cli is tested with', () => {
    expect(checkNode('20.20.2').result).toBe('ok');
    expect(checkNode('22.1.0').result).toBe('ok');
  });
  test('warns of other versions that Quorate runs on, and refuses older ones', () => {
    expect(checkNode('24.0.0')).toMatchObject({ result: 'warn', fix: 'Install Node.js 22 or 20.' });
    expect(checkNode('18.20.0')).toMatchObject({ result: 'fail', fix: 'Install Node.js 22 or 20.' });
  });
});

describe('platform', () => {
  test('needs no program on PATH', async () => {
    expect(await checkPlatform(await computer({}))).toMatchObject({ result: 'ok' });
  });
});

describe('terraform', () => {
  test('uses Terraform on PATH', async () => {
    expect(await checkTerraform(await computer({ terraform: version('1.11.4') }))).toMatchObject({
      result: 'ok',
      message: 'Terraform 1.11.4',
    });
  });
  test('uses OpenTofu if it is the only one on PATH, or if the variable specifies it', async () => {
    const tofu = { tofu: version('1.9.0') };
    const both = await computer({ ...tofu, terraform: version('1.11.4') }, { TERRAFORM_BINARY_NAME: 'tofu' });
    for (const surroundings of [await computer(tofu), both])
      expect(await checkTerraform(surroundings)).toMatchObject({ result: 'ok', message: 'OpenTofu 1.9.0' });
  });
  test('needs neither', async () => {
    const finding = await checkTerraform(await computer({}));
    expect(finding).toMatchObject({ result: 'ok', message: expect.stringContaining('downloaded at first use') });
  });
  test.each([
    ['opentofu', { terraform: version('1.11.4'), tofu: version('1.9.0') }, 'ok', 'OpenTofu 1.9.0'],
    ['opentofu', { terraform: version('1.11.4') }, 'ok', "Quorate's own OpenTofu"],
    ['terraform', { tofu: version('1.9.0') }, 'fail', 'terraform is not on PATH'],
    [undefined, { tofu: version('1.9.0') }, 'fail', 'terraform is not on PATH'],
  ])('stays with the tool of the last deploy: %s with %j', async (tool, programs, result, words) => {
    const surroundings = { ...(await computer(programs)), environment: 'prod' };
    await openEnvironment(surroundings.project, 'prod').store.put('cluster/spec', encodeJson({ tool }));
    expect(await checkTerraform(surroundings)).toMatchObject({ result, message: expect.stringContaining(words) });
  });
  test.each([[{ terraform: 'exit 1' }], [{ terraform: 'echo what' }]])(
    'without a program that runs, says where to get one: %j',
    async (programs) => {
      const finding = await checkTerraform(await computer(programs));
      expect(finding).toMatchObject({ result: 'fail', fix: expect.stringContaining('https://opentofu.org') });
    },
  );
  test('refuses a version that is too old', async () => {
    expect((await checkTerraform(await computer({ terraform: version('1.1.9') }))).result).toBe('fail');
    expect((await checkTerraform(await computer({ terraform: version('0.15.5') }))).result).toBe('fail');
  });
});

describe('the CLI configuration of Terraform', () => {
  test('no file is fine; a named file that does not exist is a warning', async () => {
    expect(checkTerraformConfiguration(await computer({}))).toMatchObject({ result: 'ok' });
    const missing = await computer({}, { TF_CLI_CONFIG_FILE: '/no/such/file' });
    expect(checkTerraformConfiguration(missing)).toMatchObject({ result: 'warn', fix: 'unset TF_CLI_CONFIG_FILE' });
  });
  test('a provider_installation block without our mirror fails, with the lines to add', async () => {
    const surroundings = await computer({});
    const file = join(surroundings.project, '.terraformrc');
    await writeFile(file, '# provider_installation {\n');
    expect(checkTerraformConfiguration(surroundings)).toMatchObject({ result: 'ok' });
    await writeFile(file, 'provider_installation {\n  direct {}\n}\n');
    const finding = await checkTerraformConfiguration(surroundings);
    expect(finding).toMatchObject({ result: 'fail', fix: expect.stringContaining('path = "terraform.d/plugins"') });
    await writeFile(file, `provider_installation {\n  ${finding.fix}\n}\n`);
    expect(checkTerraformConfiguration(surroundings)).toMatchObject({ result: 'ok' });
  });
});

test('Go is optional: it is only needed to build engines', async () => {
  expect(await checkGo(await computer({}))).toMatchObject({
    result: 'ok',
    message: expect.stringMatching(/^not installed/),
  });
  const programs = { go: 'echo go version go1.26.8 linux/amd64' };
  expect(await checkGo(await computer(programs))).toMatchObject({ result: 'ok', message: 'Go 1.26.8' });
});

test('too little disk space fails, with the space that is needed', async () => {
  const surroundings = await computer({});
  expect(await checkDisk(surroundings, 1)).toMatchObject({ result: 'ok' });
  expect(await checkDisk(surroundings, 1e18)).toMatchObject({
    result: 'fail',
    message: expect.stringContaining('expected'),
  });
});

test('the address of an environment is free, or another process uses it', async () => {
  const surroundings = { ...(await computer({})), environment: 'doctor-test' };
  const address = balancerAddress('doctor-test');
  expect(await checkBalancer(surroundings)).toMatchObject({ result: 'ok', message: `https://${address}:8200 is free` });
  const holder = createServer();
  await new Promise<void>((listening) => holder.listen({ host: address, port: 8200 }, listening));
  const second = createServer();
  try {
    const other = await checkBalancer(surroundings);
    expect(other).toMatchObject({ result: 'ok', message: expect.not.stringContaining(address) });
    const host = /\/\/(.+):/.exec(other.message)?.[1] ?? address;
    await new Promise<void>((listening) => second.listen({ host, port: 8200 }, listening));
    expect(await checkBalancer(surroundings)).toMatchObject({
      result: 'fail',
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
  const surroundings = { ...(await computer({})), environment: 'lab' };
  const check = (resource: object) => checkBalancer({ ...surroundings, configuration: { resource } });
  const taken = await check({ quorate_load_balancer: { balancer: { bind_address: '127.0.0.1', port } } });
  holder.close();
  expect(taken).toMatchObject({ result: 'fail', message: expect.stringContaining(`127.0.0.1:${port} is in use`) });
  expect(await check({})).toMatchObject({ result: 'ok', message: 'lab has none on this host' });
});

describe('quorate doctor', () => {
  const WITHOUT_TERRAFORM = { PATH: '/nowhere', TERRAFORM_BINARY_NAME: 'terraform' };

  test('exits 1 when something is missing, and prints every check as JSON', async () => {
    const { exitCode, stdout } = await call(doctorCommand, await emptyProject(), ['--json'], WITHOUT_TERRAFORM);
    expect(exitCode).toBe(1);
    const { ready, checks } = JSON.parse(stdout);
    expect(ready).toBe(false);
    expect(checks.map(({ check }: { check: string }) => check)).toEqual([
      'platform',
      'node',
      'terraform',
      'terraform configuration',
      'disk',
      'runtime directory',
      'go',
      'engines',
      'engine support',
      'load balancer',
      'machines',
      'sandbox',
      'account',
    ]);
  });
  test('finds the lock of engines also from a project of one’s own, which has none', async () => {
    const { stdout } = await call(doctorCommand, await emptyProject(), ['--json'], { PATH: '/nowhere' });
    const { checks } = JSON.parse(stdout);
    expect(checks).not.toContainEqual(expect.objectContaining({ check: 'engines', result: 'fail' }));
  });
  test('looks into the stack of an environment as it is now, and says why where it cannot', async () => {
    const engine = { name: 'vault', version: '1.21.1' };
    const dir = await projectWith({ resource: { quorate_cluster: { cluster: { engine } } } });
    const { stdout } = await call(doctorCommand, dir, ['prod', '--json'], process.env);
    const found = (check: string, text: string) =>
      expect(JSON.parse(text).checks).toContainEqual(expect.objectContaining({ check, result: 'warn' }));
    found('engine support', stdout);
    const none = await call(doctorCommand, dir, ['staging', '--quiet'], process.env);
    expect(none).toMatchObject({ exitCode: 1, stdout: expect.stringContaining('the project has no stack staging') });
  });
  test('with --quiet prints only what is missing or wrong', async () => {
    const { stdout } = await call(doctorCommand, await emptyProject(), ['--quiet'], WITHOUT_TERRAFORM);
    expect(stdout).toContain('fail  terraform');
    expect(stdout).not.toContain('ok ');
  });
});
