import { existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { execa } from 'execa';
import { expect, test } from 'vitest';
import { initCommand } from '../../../../src/cli/init.js';
import { call } from '../../../support/cli/called.js';
import { person } from '../../../support/labs/people.js';
import { temporaryDir } from '../../../support/state/temporary-dir.js';

const SUBSCRIPTION = '00000000-0000-0000-0000-000000000000';
const VALUES: Record<string, Record<string, string>> = {
  aws: { bucket: 'acme-state', breakGlassRole: 'break-glass' },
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

/** A project that `init` wrote, with this checkout and its packages in place of installed ones. */
async function initialized(...args: string[]) {
  const dir = await temporaryDir();
  if (args.length === 0) writeFileSync(path.join(dir, 'package.json'), '{}');
  mkdirSync(path.join(dir, 'node_modules'));
  symlinkSync(path.resolve('.'), path.join(dir, 'node_modules/quorate'));
  for (const name of ['cdktf', 'constructs', 'tsx', '@types'])
    symlinkSync(path.resolve('node_modules', name), path.join(dir, 'node_modules', name));
  const called = await call(initCommand, dir, ['--yes', '--no-install', ...args]);
  expect(called.exitCode, called.stderr).toBe(0);
  const run = (file: string, ...words: string[]) => execa(file, words, { cwd: dir, reject: false, all: true });
  const typeErrors = async () => {
    // In a fresh clone the type checker is installed first, which is reported on standard error.
    const { failed, stdout, all } = await run(path.resolve('node_modules/.bin/tsc-7'), '-p', '.');
    return failed ? `the type checker failed: ${all}` : stdout;
  };
  return { ...called, dir, typeErrors, synthesize: () => run(process.execPath, '--import', 'tsx', 'main.ts') };
}

test('the stacks of a project without a platform have no type errors', async () => {
  expect(await (await initialized()).typeErrors()).toBe('');
});

test.each(Object.entries(VALUES))(
  'the stack for %s says what is missing, and then synthesizes',
  async (name, values) => {
    const { dir, stderr, typeErrors, synthesize } = await initialized('--platform', name);
    expect(await typeErrors()).toBe('');
    expect(stderr.includes('@cdktf/provider-aws')).toBe(name === 'aws');
    expect(existsSync(path.join(dir, '.github/workflows/quorate.yml'))).toBe(true);
    const blanks = Object.keys(values).join(', ');
    expect((await synthesize()).all).toContain(
      `Error: ${blanks ? `Fill in ${blanks} in stacks` : 'Put the public PGP key'}`,
    );

    const file = path.join(dir, 'stacks/prod.ts');
    writeFileSync(path.join(dir, 'plugin'), '');
    const plugin = "path: 'plugin', sha256: 'e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855' }";
    const filled = readFileSync(file, 'utf8').replace(/(\w+): 'FILL-IN'/g, (_, key) => `${key}: '${values[key]}'`);
    // A version would have to be locked, which asks the vendor.
    writeFileSync(file, filled.replace(/version: \S+ }/, plugin));
    mkdirSync(path.join(dir, 'stacks/holders'));
    for (const holder of ['alice', 'bob', 'carol'])
      writeFileSync(path.join(dir, 'stacks/holders', holder), (await person(holder)).armored);
    const { exitCode, all } = await synthesize();
    expect(exitCode, all).toBe(0);
    expect(readdirSync(path.join(dir, 'cdktf.out/stacks'))).toEqual(['prod', 'prod-config']);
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
