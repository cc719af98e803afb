import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { realpath, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { linux } from '../../../src/lib/os/linux.js';
import { portable } from '../../../src/lib/os/portable.js';
import { temporaryDir } from '../../support/lib/helpers.js';

/** Runs a script until the test ends, and returns once it has printed a line. */
async function started(script: string, ...args: string[]) {
  const child = spawn('/bin/sh', ['-c', script, ...args], { detached: true });
  onTestFinished(() => void child.stdin.end());
  const [line] = await once(child.stdout, 'data');
  return { child, pid: Number(child.pid), said: Number(String(line)) };
}

const SYSTEMS = Object.entries(process.platform === 'linux' ? { linux, portable } : { portable });

describe.each(SYSTEMS)('%s', (_, os) => {
  test('a process has a start time until it ends', async () => {
    const { child, pid } = await started('echo; read -r _');
    expect(await os.startTimeOf(pid)).toBeGreaterThanOrEqual((await os.startTimeOf(process.pid)) ?? Number.NaN);
    child.stdin.end();
    await once(child, 'exit');
    expect(await os.startTimeOf(pid)).toBeNull();
  });

  test('a child is found by its parent, and has no start time as a zombie', async () => {
    const { pid, said } = await started('sleep 60 & echo $!; exec cat');
    expect(await os.childrenOf(pid)).toEqual([said]);
    // Unlike the shell, cat never waits for a child.
    await expect.poll(() => os.processesEndingWith('cat')).toContain(pid);
    process.kill(said, 'SIGKILL');
    await expect.poll(() => os.startTimeOf(said)).toBeNull();
    expect(process.kill(said, 0)).toBe(true);
  });

  test('a process is found by the end of a long command line with spaces', async () => {
    const last = join(await temporaryDir(), 'my project', 'x'.repeat(200));
    const { pid } = await started('echo; read -r _', 'agent', last);
    expect(await os.processesEndingWith(`agent ${last}`)).toEqual([pid]);
    expect(await os.processesEndingWith(`agent ${last.slice(0, -1)}`)).toEqual([]);
  });

  test('a process is found by its group and a part of its command line', async () => {
    const { pid } = await started('echo; read -r _', '/image/plugins/kms');
    const other = await started('echo; read -r _');
    expect(await os.processesInGroup(pid, '/plugins/')).toEqual([pid]);
    expect(await os.processesInGroup(other.pid, '/plugins/')).toEqual([]);
  });

  test('a process that locks a file holds it, and one that reads it does not', async () => {
    const file = join(await realpath(await temporaryDir()), 'state');
    await writeFile(file, '');
    await started('exec 3<"$0"; echo; read -r _', file);
    expect(await os.lockHolderOf(file)).toBeNull();
    const lock = 'open(F, "+<", $ARGV[0]) && flock(F, 2) or die; $| = 1; print "\\n"; <STDIN>';
    const { pid } = await started('exec perl -e "$1" "$0"', file, lock);
    expect(await os.lockHolderOf(file)).toBe(pid);
  });
});

test('the portable start time is in seconds since the epoch', async () => {
  const ago = Date.now() / 1_000 - ((await portable.startTimeOf(process.pid)) ?? 0);
  expect(Math.abs(ago - process.uptime())).toBeLessThan(60);
});

test('the event loop continues while `ps` runs', async () => {
  let hasContinued = false;
  setImmediate(() => (hasContinued = true));
  await portable.startTimeOf(process.pid);
  expect(hasContinued).toBe(true);
});
