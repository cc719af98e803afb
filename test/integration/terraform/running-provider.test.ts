import { existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { execaSync } from 'execa';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { mirroredScript } from '../../../src/distribution/index.js';
import { RunningProvider } from '../../../src/terraform/running-provider.js';
import { smallProject } from '../../support/cli/small-project.js';
import { Lab } from '../../support/labs/lab.js';

const lab = Lab.create({ label: 'planning' });
const stack = path.join(lab.dir, 'cdktf.out/stacks', lab.environment);
afterAll(() => lab.remove());

/** Variables with which a command notes each start of Terraform, and of Node.js by name, and what reads the notes. */
function watched(dir: string) {
  const [bin, notes] = [path.join(dir, 'watched'), path.join(dir, 'watched.log')];
  mkdirSync(bin, { recursive: true });
  for (const name of ['terraform', 'node']) {
    const real = execaSync('which', [name]).stdout;
    writeFileSync(path.join(bin, name), `#!/bin/sh\necho "\${1##*/}" >> '${notes}'\nexec '${real}' "$@"\n`, {
      mode: 0o755,
    });
  }
  const started = () => {
    const lines = readFileSync(notes, 'utf8').trim().split('\n');
    rmSync(notes);
    return lines.filter((line) => ['init', 'plan', 'provider.mjs'].includes(line));
  };
  return { variables: { PATH: `${bin}:${process.env['PATH']}` }, started };
}

const socketOf = (variables: Readonly<Record<string, string>>): string =>
  Object.values<{ Addr: { String: string } }>(JSON.parse(variables['TF_REATTACH_PROVIDERS'] ?? ''))[0]?.Addr.String ??
  '';

test('Terraform starts no provider of Quorate for a plan, and the second plan needs no initialization', async () => {
  const { variables, started } = watched(lab.dir);
  const first = await lab.quorate(['diff', lab.environment], { variables });
  expect(first.text).toMatch(/\+ create .*quorate_cluster/);
  expect(started()).toEqual(['init', 'plan']);
  expect((await lab.quorate(['diff', lab.environment], { variables })).stdout).toBe(first.stdout);
  expect(started()).toEqual(['plan']);
});

test('the socket is in a directory that only this user can open, and goes with the provider', async () => {
  const provider = new RunningProvider();
  const socket = socketOf(await provider.variables(stack));
  expect(statSync(socket).isSocket()).toBe(true);
  expect(statSync(path.dirname(socket)).mode & 0o777).toBe(0o700);
  await provider.end();
  expect(existsSync(path.dirname(socket))).toBe(false);
});

test('the provider ends when the command was killed', async () => {
  const { version } = JSON.parse(readFileSync(path.join(stack, 'cdk.tf.json'), 'utf8')).terraform.required_providers
    .quorate;
  const command =
    'QUORATE_PROVIDER_SERVES=$$ node "$0" > said 2>/dev/null & until [ -s said ]; do sleep 0.1; done; kill -9 $$';
  await lab.run('sh', ['-c', command, mirroredScript(stack, version)], { cwd: stack });
  const socket = readFileSync(path.join(stack, 'said'), 'utf8').trim();
  expect(socket).toMatch(/provider\.sock$/);
  await expect.poll(() => existsSync(socket)).toBe(false);

  // As the provider of an earlier release does, which only Terraform may start.
  writeFileSync(mirroredScript(stack, version), 'process.exit(1)');
  expect(await new RunningProvider().variables(stack)).toEqual({});
});

test('a stack is initialized again when it gets a module, and always when init has arguments', async () => {
  const project = smallProject(`new cdktf.LocalBackend(stack, { path: '../../../state.json' });
    if (process.env.MODULE) stack.addOverride('module.more.source', '../../../more');`);
  onTestFinished(project.remove);
  const { variables, started } = watched(project.dir);
  const deploy = async (more = {}) => {
    const { exitCode, all } = await project.quorate(['deploy', 'small', '--auto-approve'], { ...variables, ...more });
    expect(exitCode, all).toBe(0);
    return started();
  };
  await deploy();
  expect(await deploy({ TF_CLI_ARGS_init: '-reconfigure' })).toEqual(['init', 'plan']);
  mkdirSync(path.join(project.dir, 'more'));
  writeFileSync(path.join(project.dir, 'more/main.tf'), 'resource "terraform_data" "more" {}');
  expect(await deploy({ MODULE: '1' })).toEqual(['plan', 'init', 'plan']);
  expect(readFileSync(path.join(project.dir, 'state.json'), 'utf8')).toContain('module.more');
});
