import { existsSync } from 'node:fs';
import { cp, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, test } from 'vitest';
import { isAlive, type ProcessIdentity, spawnDetached } from '../../../src/lib/index.js';
import { temporaryDir } from '../../support/state/temporary-dir.js';

/** A checkout with nothing but the scripts: no node_modules, no bundles. */
async function bareCheckout(): Promise<{ readonly dir: string; readonly lab: string }> {
  const dir = await temporaryDir();
  await cp('scripts', join(dir, 'scripts'), { recursive: true });
  await cp('package-lock.json', join(dir, 'package-lock.json'));
  await writeFile(join(dir, 'package.json'), '{"type":"module"}');
  const lab = join(dir, '.quorate', 'lab');
  await mkdir(join(lab, 'machines', 'a-00000001'), { recursive: true });
  return { dir, lab };
}

const down = (dir: string, ...args: string[]) =>
  execa(process.execPath, ['scripts/down.mjs', ...args], { cwd: dir, reject: false, all: true });

/** A process that does nothing, and its pid file. */
async function idle(dir: string, pidFile: string): Promise<ProcessIdentity> {
  const log = join(dir, 'idle.log');
  return await spawnDetached({
    command: process.execPath,
    args: ['-e', 'setInterval(() => {}, 1000)'],
    cwd: dir,
    env: {},
    stdoutFile: log,
    stderrFile: log,
    pidFile,
  });
}

test('without node_modules and bundles, down ends the processes in pid files and removes the directory', async () => {
  const { dir, lab } = await bareCheckout();
  const agent = await idle(dir, join(lab, 'machines', 'a-00000001', 'agent.pid'));
  const { exitCode, all } = await down(dir);
  expect({ exitCode, all }).toEqual({ exitCode: 0, all: 'lab is gone' });
  expect(await isAlive(agent)).toBe(false);
  expect(existsSync(lab)).toBe(false);
  expect(await down(dir)).toMatchObject({ exitCode: 0 });
});

test('a process that only has the same pid is left alone', async () => {
  const { dir, lab } = await bareCheckout();
  const file = join(lab, 'machines', 'a-00000001', 'agent.pid');
  const other = await idle(dir, file);
  await writeFile(file, JSON.stringify({ ...other, startTime: other.startTime + 1 }));
  expect(await down(dir)).toMatchObject({ exitCode: 0 });
  expect(await isAlive(other)).toBe(true);
  process.kill(other.pid);
});

test('a protected cluster is kept unless it is forced', async () => {
  const { dir, lab } = await bareCheckout();
  await mkdir(join(lab, 'cluster'));
  await writeFile(join(lab, 'cluster', 'spec'), '{"deletion_protection":true}');
  const { exitCode, all } = await down(dir);
  expect(exitCode).toBe(1);
  expect(all).toContain('QRT-PROTECTED');
  expect(existsSync(lab)).toBe(true);
  expect(await down(dir, 'lab', '--force')).toMatchObject({ exitCode: 0 });
  expect(existsSync(lab)).toBe(false);
});

test('only a directory with a valid environment name is removed', async () => {
  const { dir, lab } = await bareCheckout();
  expect((await down(dir, '../.quorate')).exitCode).not.toBe(0);
  expect(existsSync(lab)).toBe(true);
});

test.each(['site', 'working/moved'])(
  'an environment with %s, whose machines or keys are elsewhere, is kept',
  async (file) => {
    const { dir, lab } = await bareCheckout();
    await mkdir(join(lab, 'working'));
    await writeFile(join(lab, file), '{}');
    const { exitCode, all } = await down(dir, 'lab', '--force');
    expect(exitCode).toBe(1);
    expect(all).toContain('QRT-ELSEWHERE');
    expect(existsSync(lab)).toBe(true);
  },
);

test('an environment whose store cdktf.json names is kept', async () => {
  const { dir, lab } = await bareCheckout();
  const stores = { lab: { bucket: 'acme', region: 'eu-west-1' } };
  await writeFile(join(dir, 'cdktf.json'), JSON.stringify({ context: { quorate: { stores } } }));
  expect((await down(dir, 'lab', '--force')).all).toContain('QRT-ELSEWHERE');
  expect(existsSync(lab)).toBe(true);
});
