import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Command } from 'commander';
import { expect, test } from 'vitest';
import { envCommand } from '../../../src/cli/env.js';
import { loginCommand } from '../../../src/cli/login.js';
import { peersCommand } from '../../../src/cli/peers.js';
import { planCommand } from '../../../src/cli/plan.js';
import { statusCommand } from '../../../src/cli/status.js';
import { unsealCommand } from '../../../src/cli/unseal.js';
import { watchCommand } from '../../../src/cli/watch.js';
import type { CommandIO } from '../../../src/lib/terminal.js';
import { call } from '../../support/cli/called.js';
import { deployedProject, emptyProject } from '../../support/cli/project.js';

const COMMANDS: readonly (readonly [string, (io: CommandIO) => Command, number])[] = [
  ['status', statusCommand, 2],
  ['plan', planCommand, 1],
  ['peers', peersCommand, 1],
  ['login', loginCommand, 1],
  ['env', envCommand, 1],
  ['unseal', (io) => unsealCommand(io), 1],
];

test.each(COMMANDS)('%s says that the environment was never deployed, with the fix', async (_, make, code) => {
  const { exitCode, stdout, stderr } = await call(make, await emptyProject(), ['lab']);
  expect(exitCode).toBe(code);
  expect(stdout).toBe('');
  expect(stderr).toContain('QRT-NOT-DEPLOYED: lab has no cluster here');
  expect(stderr).toContain('npx quorate deploy lab');
});

test.each(COMMANDS)('%s refuses a name that no environment can have', async (_, make, code) => {
  const { exitCode, stdout, stderr } = await call(make, await emptyProject(), ['../lab']);
  expect(exitCode).toBe(code);
  expect(stdout).toBe('');
  expect(stderr).toContain('QRT-ENVIRONMENT: "../lab" is not the name of an environment');
});

test('the error for a wrong name lists the environments that exist', async () => {
  const { dir } = await deployedProject();
  expect((await call(statusCommand, dir, ['tset'])).stderr).toContain('Environments here: test');
});

test('commands find the project from a directory inside it', async () => {
  const { dir } = await deployedProject();
  const inside = join(dir, 'stacks', 'more');
  await mkdir(inside, { recursive: true });
  expect((await call(envCommand, inside, ['test'])).stdout).toContain(join(dir, '.quorate', 'test', 'ca.pem'));
});

test('watch of an environment without operations says that there is none', async () => {
  const { exitCode, stdout, stderr } = await call(watchCommand, await emptyProject(), ['lab']);
  expect({ exitCode, stdout }).toEqual({ exitCode: 2, stdout: '' });
  expect(stderr).toContain('lab: no operation was recorded yet');
});

test('login with an unknown role lists the roles and contacts no node', async () => {
  const { dir } = await deployedProject();
  const { exitCode, stdout, stderr } = await call(loginCommand, dir, ['test', '--role', 'root']);
  expect({ exitCode, stdout }).toEqual({ exitCode: 1, stdout: '' });
  expect(stderr).toContain('QRT-ROLE: there is no role "root" in test');
  expect(stderr).toContain('observer, operator, configure, restore, admin');
});

test('login to a cluster that does not answer names the address, and prints no token', async () => {
  const { dir } = await deployedProject();
  const { exitCode, stdout, stderr } = await call(loginCommand, dir, ['test']);
  expect({ exitCode, stdout }).toEqual({ exitCode: 1, stdout: '' });
  expect(stderr).toContain('QRT-UNREACHABLE');
  expect(stderr).toContain('127.64.205.100');
});

test('unseal fails before it asks for a share if the seal does not use shares', async () => {
  const { dir } = await deployedProject();
  const { exitCode, stderr } = await call((io) => unsealCommand(io), dir, ['test']);
  expect(exitCode).toBe(1);
  expect(stderr).toContain('QRT-SEAL: the seal of test is transit');
});

test('peers fails without an active node', async () => {
  const { dir } = await deployedProject();
  const { exitCode, stderr } = await call(peersCommand, dir, ['test']);
  expect(exitCode).toBe(1);
  expect(stderr).toContain('QRT-NO-LEADER');
});
