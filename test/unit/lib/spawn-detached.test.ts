import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, readdir, readFile, stat, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { isAlive, minimalEnvironment, ownProcess, readLivePid, terminate } from '../../../src/lib/index.js';
import { processesOf } from '../../support/drivers/processes-of.js';
import { startScript, temporaryDir } from '../../support/lib/helpers.js';
import { output } from './output.js';

const IDLE = "console.log('up'); setInterval(() => {}, 1000)";

test('the child is its own session, and its pid file names it', async () => {
  const { spec, identity } = await startScript(await temporaryDir(), IDLE);
  expect(await readLivePid(spec.pidFile)).toEqual(identity);
  await output(spec.stdoutFile, 'up');
  expect(await isAlive(identity)).toBe(true);
  const fields = (await readFile(`/proc/${identity.pid}/stat`, 'utf8')).split(') ')[1]?.split(' ');
  expect(fields?.[3]).toBe(String(identity.pid));
});

test('the child gets only the environment variables that it is given', async () => {
  vi.stubEnv('QUORATE_CANARY', 'canary-7d1f');
  const { spec, identity } = await startScript(await temporaryDir(), IDLE);
  await output(spec.stdoutFile, 'up');
  const environment = await readFile(`/proc/${identity.pid}/environ`, 'utf8');
  vi.unstubAllEnvs();
  expect(environment).not.toContain('canary-7d1f');
  expect(environment).toContain('PATH=');
});

test('the minimal environment holds no credential of the caller', () => {
  const from = { PATH: '/bin', AWS_SECRET_ACCESS_KEY: 'x', VAULT_TOKEN: 'y', XDG_RUNTIME_DIR: '/run/user/1' };
  expect(minimalEnvironment(from)).toEqual({ PATH: '/bin', XDG_RUNTIME_DIR: '/run/user/1' });
});

test('output is appended to private files, and what the child creates is private', async () => {
  const dir = await temporaryDir();
  const { spec } = await startScript(
    dir,
    "require('fs').writeFileSync('made', ''); console.log('one'); console.error('two')",
  );
  await output(spec.stdoutFile, 'one');
  await output(spec.stderrFile, 'two');
  for (const file of [spec.stdoutFile, spec.stderrFile, spec.pidFile, join(dir, 'made')]) {
    expect((await stat(file)).mode & 0o077, file).toBe(0);
  }
});

test('the child survives the death of its parent and of its process group', async () => {
  const dir = await temporaryDir();
  const module = new URL('../../../src/lib/index.ts', import.meta.url).href;
  const { spec } = await startScript(dir, '', { args: ['-e', 'setInterval(() => {}, 1000)'] });
  await terminate(spec.pidFile, { graceMs: 0 });
  const parent = spawn(
    process.execPath,
    [
      '--import',
      'tsx',
      '--input-type=module',
      '-e',
      `
      const { spawnDetached } = await import(${JSON.stringify(module)});
      await spawnDetached(${JSON.stringify(spec)});
      console.log('spawned');
      setInterval(() => {}, 1000);`,
    ],
    { detached: true },
  );
  await once(parent.stdout, 'data');
  process.kill(-Number(parent.pid), 'SIGKILL');
  await once(parent, 'exit');
  expect(await readLivePid(spec.pidFile)).not.toBeNull();
});

test('when several callers start it at once, one process runs, and all are told which', async () => {
  const dir = await temporaryDir();
  for (const round of ['with no pid file', 'with the pid file of one that ended']) {
    const started = await Promise.all(Array.from({ length: 8 }, () => startScript(dir, `${IDLE} // ${dir}`)));
    const pids = new Set(started.map(({ identity }) => identity.pid));
    expect([...pids], round).toEqual(processesOf(dir));
    await terminate(join(dir, 'child.pid'), { graceMs: 0 });
  }
});

test('the lock of a caller that was killed blocks nobody, and no lock stays', async () => {
  const dir = await temporaryDir();
  const { pid, startTime, bootId, pidNamespace } = await ownProcess();
  await symlink([pid, startTime - 1, bootId, pidNamespace, 'c0ffee', 0].join(','), join(dir, 'child.pid.lock'));
  await startScript(dir, IDLE);
  expect((await readdir(dir)).toSorted()).toEqual(['child.pid', 'err.log', 'out.log']);
});

test('a command whose pid file cannot be written never runs', async () => {
  const dir = await temporaryDir();
  await mkdir(join(dir, 'child.pid'));
  await expect(startScript(dir, `${IDLE} // ${dir}`)).rejects.toThrow(/EISDIR/);
  await expect.poll(() => processesOf(dir)).toEqual([]);
  expect(await readFile(join(dir, 'out.log'), 'utf8')).toBe('');
});

test('the output file of a command that does not exist says so', async () => {
  const dir = await temporaryDir();
  const { spec } = await startScript(dir, '', { command: join(dir, 'missing') });
  expect(await output(spec.stderrFile, 'not found')).toContain('missing');
  // The shell says so first, and ends then.
  await expect.poll(() => readLivePid(spec.pidFile)).toBeNull();
});

test('a working directory that does not exist fails at once', async () => {
  const dir = await temporaryDir();
  await expect(startScript(dir, '', { cwd: join(dir, 'missing') })).rejects.toThrow(/ENOENT/);
});
