import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { downCommand } from '../../../src/cli/down.js';
import { selfSigned } from '../../../src/custody/x509/authority.js';
import { takeDown } from '../../../src/operations/destroy/take-down.js';
import { OperationLock } from '../../../src/state/index.js';
import { call } from '../../support/cli/called.js';
import { deployedProject, emptyProject, projectWith } from '../../support/cli/project.js';

test('succeeds if the environment does not exist, so that it can be repeated', async () => {
  const { exitCode, stderr } = await call(downCommand, await emptyProject(), ['lab']);
  expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: 'lab: there is nothing here\n' });
});

test('keeps a cluster with deletion protection, unless --force is given', async () => {
  const { dir, environment } = await deployedProject({ deletion_protection: true });
  const refused = await call(downCommand, dir, ['test']);
  expect(refused.exitCode).toBe(1);
  expect(refused.stderr).toContain('QRT-PROTECTED');
  expect(existsSync(environment.paths.home)).toBe(true);
  const forced = await call(downCommand, dir, ['test', '--force']);
  expect(forced).toMatchObject({ exitCode: 0, stderr: 'test is gone: data, keys and state\n' });
  expect(existsSync(environment.paths.home)).toBe(false);
});

test('refuses while an operation runs, and names the operation', async () => {
  const { dir, environment } = await deployedProject({ deletion_protection: false });
  const lock = await OperationLock.acquire(environment.store, { operation: 'deploy-1' });
  try {
    const { exitCode, stderr } = await call(downCommand, dir, ['test']);
    expect(exitCode).toBe(1);
    expect(stderr).toMatch(/^QRT-LOCKED: \S+@\S+ is working on test since \S+ \(deploy-1, process \d+\)/);
    expect(existsSync(environment.paths.home)).toBe(true);
  } finally {
    await lock.release();
  }
});

test('refuses during a deploy that still creates machines and only holds the lock of its state', async () => {
  const { dir, environment } = await deployedProject({ deletion_protection: false });
  const state = path.join(environment.paths.home, 'terraform.tfstate');
  mkdirSync(path.dirname(state), { recursive: true });
  writeFileSync(state, '{}');
  // Prints "held" when it has the lock, and keeps the lock until its input ends.
  const holder = spawn('flock', [state, 'sh', '-c', 'echo held; read -r _'], { stdio: ['pipe', 'pipe', 'inherit'] });
  await once(holder.stdout, 'data');
  const refused = await call(downCommand, dir, ['test']);
  expect(refused).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('QRT-LOCKED: Terraform is working on test'),
  });
  expect(existsSync(state)).toBe(true);
  holder.stdin.end();
  await once(holder, 'close');
  expect(await call(downCommand, dir, ['test'])).toMatchObject({ exitCode: 0 });
});

/** A project whose environment was deployed with its Terraform state in another place than the environment's directory. */
async function withState(
  backend: object | null,
  resources: readonly string[],
): Promise<{ dir: string; state: string }> {
  const { dir } = await deployedProject({ deletion_protection: false });
  const stack = path.join(dir, 'cdktf.out/stacks/test');
  mkdirSync(path.join(stack, '.terraform'), { recursive: true });
  if (backend) writeFileSync(path.join(stack, '.terraform/terraform.tfstate'), JSON.stringify({ backend }));
  const state = path.join(dir, 'terraform.test.tfstate');
  const entries = resources.map((address) => {
    const [type, name] = address.split('.');
    return { mode: 'managed', type, name };
  });
  writeFileSync(state, JSON.stringify({ resources: entries }));
  return { dir, state };
}

test('deletes a Terraform state beside the project, which would expect machines that are gone', async () => {
  const { dir, state } = await withState({ type: 'local', config: { path: '../../../terraform.test.tfstate' } }, [
    'quorate_cluster.cluster',
  ]);
  writeFileSync(`${state}.backup`, '{}');
  expect(await call(downCommand, dir, ['test'])).toMatchObject({
    exitCode: 0,
    stderr: expect.not.stringContaining('state rm'),
  });
  expect([existsSync(state), existsSync(`${state}.backup`)]).toEqual([false, false]);
});

test('keeps a Terraform state that holds other resources, and says which of ours to take out', async () => {
  const { dir, state } = await withState(null, ['quorate_cluster.cluster', 'aws_s3_bucket.others']);
  const { exitCode, stderr } = await call(downCommand, dir, ['test']);
  expect(exitCode).toBe(0);
  expect(stderr).toContain('terraform.test.tfstate holds more than the cluster and is kept');
  expect(stderr).toContain('state rm quorate_cluster.cluster`');
  expect(existsSync(state)).toBe(true);
});

test('says what is left to do in a state that is kept elsewhere', async () => {
  const { dir } = await withState({ type: 's3', config: { bucket: 'states' } }, []);
  expect((await call(downCommand, dir, ['test'])).stderr).toContain('The state of test is in a remote backend (s3)');
});

test('--force first stops a Terraform that would create the directory again', async () => {
  const { dir, environment } = await deployedProject();
  const { home } = environment.paths;
  const script =
    'open(F, ">", "$ARGV[0]/terraform.tfstate") && flock(F, 2) or die; $| = 1; print "\\n"; <STDIN>; mkdir $ARGV[0]';
  const terraform = spawn('perl', ['-e', script, home]);
  const ended = once(terraform, 'close');
  await once(terraform.stdout, 'data');
  const { exitCode } = await call(downCommand, dir, ['test', '--force']);
  terraform.stdin.destroy();
  await ended;
  expect([exitCode, terraform.signalCode, existsSync(home)]).toEqual([0, 'SIGTERM', false]);
});

test('says what to do when another process keeps writing to the directory', async () => {
  const { environment } = await deployedProject();
  environment.driver.sweep = () => Promise.reject(Object.assign(new Error('rmdir'), { code: 'ENOTEMPTY' }));
  await expect(takeDown(environment, true)).rejects.toMatchObject({ code: 'QRT-LOCKED' });
});

test('in a new clone, refuses while the cluster answers, and never reports it as gone', async () => {
  const { certificate: cert, key } = await selfSigned('Quorate prod server authority', '127.0.0.1', 600_000);
  const engine = createServer({ cert, key }, (_, response) => response.end('{"initialized":true,"sealed":false}'));
  onTestFinished(() => void engine.close());
  await once(engine.listen(0, '127.0.0.1'), 'listening');
  const resource = {
    quorate_operator: { operator: { site: { type: 'machines' } } },
    quorate_stock_machine: { a: {} },
    quorate_cluster: { cluster: { balancer_address: '127.0.0.1', port: (engine.address() as AddressInfo).port } },
  };
  const dir = await projectWith({ resource });
  mkdirSync(path.join(dir, '.quorate/prod'), { recursive: true, mode: 0o700 });
  expect(await call(downCommand, dir, ['prod'])).toMatchObject({
    exitCode: 1,
    stderr: expect.stringContaining('QRT-STORE-MISSING'),
  });
  expect((await call(downCommand, dir, ['prod', '--force'])).stderr).toBe(
    'prod has no cluster in this project: only .quorate/prod was removed\n',
  );
});

test('names machines whose records are damaged among what it deletes', async () => {
  const { dir, environment } = await deployedProject({ deletion_protection: false });
  const home = path.join(environment.paths.home, 'machines/a-00000001');
  mkdirSync(home, { recursive: true });
  writeFileSync(path.join(home, 'machine.json'), '{');
  const { stderr } = await call(downCommand, dir, ['test', '--force']);
  expect(stderr).toContain('test is gone: machines whose records cannot be read, data, keys and state');
});
