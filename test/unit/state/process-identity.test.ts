import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect, test } from 'vitest';
import { ownProcess, processState } from '../../../src/lib/index.js';

test('a process is running, and counts as gone once it was killed, even while it is a zombie', async () => {
  // The shell's child is killed and never waited for: a zombie for as long as the shell sleeps.
  const shell = spawn('sh', ['-c', 'sleep 60 & echo $!; exec sleep 60'], { stdio: ['ignore', 'pipe', 'ignore'] });
  try {
    const [chunk] = await once(shell.stdout, 'data');
    const pid = Number(String(chunk));
    const { readFileSync } = await import('node:fs');
    const fields = () => readFileSync(`/proc/${pid}/stat`, 'utf8').split(' ');
    const identity = { ...(await ownProcess()), pid, startTime: Number(fields()[21]) };
    expect(await processState(identity)).toBe('running');
    // Until it has become `sleep`, the shell would wait for its child.
    await expect.poll(() => readFileSync(`/proc/${shell.pid}/comm`, 'utf8')).toBe('sleep\n');
    process.kill(pid, 'SIGKILL');
    const deadline = performance.now() + 60_000;
    while (fields()[2] !== 'Z') expect(performance.now(), fields()[2]).toBeLessThan(deadline);
    expect(await processState(identity)).toBe('gone');
  } finally {
    shell.kill('SIGKILL');
  }
});

test('a process that got the same pid later is not taken for the earlier one', async () => {
  expect(await processState(await ownProcess())).toBe('running');
  expect(await processState({ ...(await ownProcess()), startTime: 1 })).toBe('gone');
  expect(await processState({ ...(await ownProcess()), pid: 4_194_303 })).toBe('gone');
});

test('the state of processes of another boot or container is unknown', async () => {
  expect(await processState({ ...(await ownProcess()), bootId: 'other' })).toBe('elsewhere');
  expect(await processState({ ...(await ownProcess()), pidNamespace: 'pid:[1]' })).toBe('elsewhere');
});
