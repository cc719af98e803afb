import { existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { initCommand } from '../../../../src/cli/init.js';
import { call } from '../../../support/cli/called.js';
import { linkedProject } from '../../../support/cli/linked-project.js';
import { person } from '../../../support/labs/people.js';

const SUBSCRIPTION = '00000000-0000-0000-0000-000000000000';
const VALUES: Record<string, Record<string, string>> = {
  azure: {
    subscription: SUBSCRIPTION,
    network: `/subscriptions/${SUBSCRIPTION}/resourceGroups/hub/providers/Microsoft.Network/virtualNetworks/hub`,
    operators: '10.1.0.0/24',
  },
  google: {
    project: 'acme-secrets',
    network: 'projects/acme-hub/global/networks/hub',
    operators: '10.1.0.0/24',
  },
  machines: {},
};

async function initialized(...args: string[]) {
  const project = await linkedProject();
  const { dir } = project;
  if (!args.includes('--platform')) writeFileSync(path.join(dir, 'package.json'), '{}');
  const called = await call(initCommand, dir, ['--yes', '--no-install', ...args]);
  expect(called.exitCode, called.stderr).toBe(0);
  /** Fills in the blanks, adds the holders, and returns the names of the stacks. */
  async function complete(values: Record<string, string>) {
    project.edit((text) => text.replace(/(\w+): 'FILL-IN'/g, (_, key) => `${key}: '${values[key]}'`));
    project.usePluginFile();
    mkdirSync(path.join(dir, 'stacks/holders'));
    for (const holder of ['alice', 'bob', 'carol'])
      writeFileSync(path.join(dir, 'stacks/holders', holder), (await person(holder)).armored);
    const { exitCode, all } = await project.synthesize();
    expect(exitCode, all).toBe(0);
    return readdirSync(path.join(dir, 'cdktf.out/stacks'));
  }
  return { ...called, ...project, complete };
}

test('a project without a platform has a stack for AWS, which needs only the account and an address', async () => {
  const { read, typeErrors, complete } = await initialized();
  expect(await typeErrors()).toBe('');
  expect(read('stacks/prod.ts').match(/\w+(?=: 'FILL-IN')/g)).toEqual(['account', 'alerts']);
  expect(read('stacks/prod.ts')).not.toContain('operators');
  expect(await complete({ account: '123456789012', alerts: 'ops@example.com' })).toEqual([
    'lab',
    'prod',
    'prod-config',
  ]);
});

test('with --engine vault, the lab and the stack for AWS synthesize', async () => {
  const { read, complete } = await initialized('--engine', 'vault');
  for (const name of ['lab', 'prod']) expect(read(`stacks/${name}.ts`)).toMatch(/^ +engine: Engine\.vault\(/m);
  expect(await complete({ account: '123456789012', alerts: 'ops@example.com' })).toContain('lab');
});

test.each(Object.entries(VALUES))(
  'the stack for %s says what is missing, and then synthesizes',
  async (name, values) => {
    const { dir, stderr, typeErrors, synthesize, complete } = await initialized('--platform', name);
    expect(await typeErrors()).toBe('');
    expect(stderr).not.toContain('@cdktf/provider-aws');
    expect(existsSync(path.join(dir, '.github/workflows/quorate.yml'))).toBe(true);
    const blanks = Object.keys(values).join(', ');
    expect((await synthesize()).all).toContain(
      `Error: ${blanks ? `Fill in ${blanks} in stacks` : 'Put the public PGP key'}`,
    );
    expect(await complete(values)).toEqual(['prod', 'prod-config']);
  },
);

test('an existing production stack is not replaced, and a later plain init asks only for the lines of the lab', async () => {
  const { dir } = await initialized('--platform', 'azure');
  const again = await call(initCommand, dir, ['--yes', '--no-install', '--platform', 'google']);
  expect(again).toMatchObject({ exitCode: 1, stdout: '', stderr: expect.stringContaining('stacks/prod.ts exists') });
  const { stdout } = await call(initCommand, dir, ['--yes', '--no-install']);
  expect(stdout).toContain("new LabStack(app, 'lab');");
  expect(stdout).not.toContain('ProdStack');
});
