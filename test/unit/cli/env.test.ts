import { existsSync } from 'node:fs';
import { readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { envCommand } from '../../../src/cli/env.js';
import { bundle } from '../../../src/custody/index.js';
import { call } from '../../support/cli/called.js';
import { deployedProject } from '../../support/cli/project.js';

test('prints exports for the load balancer and the authorities, and nothing else', async () => {
  const { dir } = await deployedProject();
  const { exitCode, stdout, stderr } = await call(envCommand, dir, ['test']);
  const file = join(dir, '.quorate', 'test', 'ca.pem');
  expect(exitCode).toBe(0);
  expect(stdout).toBe(`export VAULT_ADDR='https://127.64.205.100:8200'\nexport VAULT_CACERT='${file}'\n`);
  expect(stderr).toBe('');
});

test('every program may read the file of authorities, and it is updated', async () => {
  const { dir, environment } = await deployedProject();
  const file = join(dir, '.quorate', 'test', 'ca.pem');
  await writeFile(file, 'an CA of yesterday');
  await call(envCommand, dir, ['test']);
  expect((await stat(file)).mode & 0o777).toBe(0o644);
  expect(await readFile(file, 'utf8')).toBe(bundle((await environment.signer.authorities()).server));
});

test('for an OpenBao cluster also prints the variables of its own client', async () => {
  const { dir } = await deployedProject({ engine: { name: 'openbao', version: '2.5.5' } });
  const { stdout } = await call(envCommand, dir, ['test', '--shell', 'fish']);
  expect(stdout.split('\n').map((line) => line.split(' ')[2])).toEqual([
    'VAULT_ADDR',
    'VAULT_CACERT',
    'BAO_ADDR',
    'BAO_CACERT',
    undefined,
  ]);
});

test('for a Vault cluster replaces the variables that would send `bao` to an earlier cluster', async () => {
  const { dir } = await deployedProject();
  const earlier = { BAO_ADDR: 'https://127.64.0.8:8200' };
  const { stdout } = await call(envCommand, dir, ['test'], earlier);
  expect(stdout).toContain("export BAO_ADDR='https://127.64.205.100:8200'\nexport BAO_CACERT=");
  expect((await call(envCommand, dir, ['test', '--unset'], earlier)).stdout).toContain('unset BAO_ADDR');
});

test('--unset prints the commands that unset the variables, and writes no file', async () => {
  const { dir } = await deployedProject();
  const { exitCode, stdout } = await call(envCommand, dir, ['test', '--unset']);
  expect({ exitCode, stdout }).toEqual({ exitCode: 0, stdout: 'unset VAULT_ADDR\nunset VAULT_CACERT\n' });
  expect(existsSync(join(dir, '.quorate', 'test', 'ca.pem'))).toBe(false);
});

test('without a load balancer names the first member', async () => {
  const { dir } = await deployedProject({ balancer_address: null });
  expect((await call(envCommand, dir, ['test'])).stdout).toContain("VAULT_ADDR='https://127.64.205.1:8200'");
});
