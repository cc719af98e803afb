import { execFileSync } from 'node:child_process';
import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { DiskProbe } from '../../../../src/agent/disk/probe.js';
import { dir } from '../../../support/agent/directory.js';

test('a disk that takes what is written to it answers again and again, and gets its space back', async () => {
  const file = join(dir(), 'disk-check');
  const probe = new DiskProbe(file);
  for (let turn = 0; turn < 3; turn += 1) {
    const asked = probe.ask(0);
    expect(probe.silentFor(5)).toBe(5);
    await asked;
    expect([probe.silentFor(5), probe.refusal, statSync(file).size]).toEqual([0, undefined, 0]);
  }
});

test('a missing directory says nothing about the disk', async () => {
  const probe = new DiskProbe(join(dir(), 'missing', 'disk-check'));
  await probe.ask(0);
  expect([probe.silentFor(5), probe.refusal]).toEqual([0, undefined]);
});

test.runIf(existsSync('/dev/full'))('a write that is rejected is reported with its cause', async () => {
  const probe = new DiskProbe('/dev/full');
  await probe.ask(0);
  expect(probe.refusal).toBe('is full');
});

test('a disk owes an answer for as long as a write hangs, and this thread does not', async () => {
  // Nobody reads from this pipe: to open it for writing hangs, as on a disk that does not answer.
  const pipe = join(dir(), 'pipe');
  execFileSync('mkfifo', [pipe]);
  const probe = new DiskProbe(pipe);
  const asked = probe.ask(0);
  await delay(300);
  await probe.ask(300);
  expect(probe.silentFor(10_000)).toBe(10_000);
  execFileSync('sh', ['-c', ': < "$0"', pipe]);
  await asked;
  expect(probe.silentFor(10_000)).toBe(0);
});
