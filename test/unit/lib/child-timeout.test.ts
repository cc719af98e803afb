import { execa } from 'execa';
import { expect, test } from 'vitest';
import { identityOf, inTime, isAlive } from '../../../src/lib/index.js';

const run = (script: string, timeout: number) =>
  inTime(execa('sh', ['-c', script], { reject: false, timeout }), timeout);

test.for([
  ['waits for it', 'sleep 100 & echo $!; wait'],
  ['has left it behind', 'sleep 100 & echo $!'],
] as const)('a script that %s ends in time, although its child holds the output open', async ([, script]) => {
  const { timedOut, stdout } = await run(script, 2_000);
  const child = await identityOf(Number(stdout));
  expect(child !== null && (await isAlive(child))).toBe(true);
  process.kill(Number(stdout));
  expect(timedOut).toBe(true);
});

test('a program that ends by itself is read to its end', async () => {
  expect(await run('echo one; echo two >&2; exit 3', 60_000)).toMatchObject({
    exitCode: 3,
    stdout: 'one',
    stderr: 'two',
  });
});
