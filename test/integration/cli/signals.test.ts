import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { execa } from 'execa';
import { describe, expect, test } from 'vitest';

const source = (file: string) => `await import('${new URL(`../../../src/${file}.ts`, import.meta.url).href}')`;

/** Runs a program in a process group of its own, and sends the signal when it has printed something. */
async function signalled(program: string, signal: NodeJS.Signals, to: 'process' | 'group' = 'process') {
  const args = ['--import', 'tsx', '--input-type=module', '--eval', program];
  const running = execa(process.execPath, args, { reject: false, detached: true });
  await once(running.stdout, 'data');
  if (running.pid === undefined) throw new Error('the program did not start');
  process.kill(to === 'group' ? -running.pid : running.pid, signal);
  return await running;
}

describe.for(['SIGINT', 'SIGTERM'] as const)('%s', (signal) => {
  test('ends a command that has a private directory while a library listens for signals', async () => {
    const program = `
      const [{ privateDir }, { execa }] = [${source('terraform/private-directory')}, await import('execa')];
      const { path } = privateDir('plan');
      execa('sleep', ['30']);
      console.log(path);`;
    const ended = await signalled(program, signal);
    expect([ended.signal, existsSync(ended.stdout)]).toEqual([signal, false]);
  });

  test('lets work clean up while a library listens, and a second signal ends it', async () => {
    const program = `
      const [{ interruptible }, { execa }] = [${source('lib/interruptible')}, await import('execa')];
      await interruptible(async (cancelSignal) => {
        const work = execa('sleep', ['30'], { cancelSignal, reject: false });
        console.log('working');
        await work;
        console.log('cleaning up');
        setInterval(() => process.kill(process.pid, 'SIGTERM'), 100).unref();
        await execa('sleep', ['30']);
      });`;
    expect(await signalled(program, signal)).toMatchObject({ signal: 'SIGTERM', stdout: 'working\ncleaning up' });
  });

  test.each(['process', 'group'] as const)('to the %s of `exec` reaches its command once', async (to) => {
    const program = `
      const [{ forwardSignals }, { spawn }] = [${source('cli/forward-signals')}, await import('node:child_process')];
      const child = spawn('sleep', ['30']);
      const kill = child.kill.bind(child);
      child.kill = (signal) => console.log('forwarded') ?? kill(signal);
      const end = forwardSignals(child);
      child.on('exit', (_, signal) => console.log(signal) ?? end());
      console.log('ready');`;
    const expected = ['ready', ...(to === 'process' ? ['forwarded'] : []), signal];
    expect((await signalled(program, signal, to)).stdout.split('\n')).toEqual(expected);
  });
});
