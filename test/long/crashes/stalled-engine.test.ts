import { afterAll, expect, it } from 'vitest';
import { Evidence } from '../../support/crash/evidence.js';
import { signal } from '../../support/crash/process-tree.js';
import { expectVerified } from '../../support/crash/verified.js';
import { Lab } from '../../support/labs/lab.js';

/** Longer than the deadline of a request. */
const STALL_MS = 15_000;

const lab = Lab.create({ label: 'stall' });
afterAll(() => lab.remove());

it('a first deploy succeeds although the engine stalls while its settings are written', async () => {
  let hasStalled = false;
  const onLine = (line: string) => {
    const node = /^ {2}secure (\S+):/.exec(line)?.[1];
    if (node === undefined || hasStalled) return;
    hasStalled = true;
    const { pid } = new Evidence(lab).json('machines', node, 'engine.pid') as { pid: number };
    signal(pid, 'SIGSTOP');
    setTimeout(() => signal(pid, 'SIGCONT'), STALL_MS);
  };
  const { exitCode, text } = await lab.quorate(['deploy', lab.environment, '--auto-approve'], { onLine });
  expect(exitCode, text).toBe(0);
  expect(text).toMatch(/did not answer .*; trying again/);
  await expectVerified(lab);
});
