import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { DiskProbe } from '../../../../src/agent/disk/probe.js';
import { dir } from '../../../support/agent/directory.js';
import { until } from '../../../support/until.js';

function probing(file: string): DiskProbe {
  const probe = new DiskProbe(file);
  onTestFinished(() => probe.stop());
  return probe;
}

const answered = (probe: DiskProbe) =>
  until('the disk answers', async () => probe.silentFor(1) === 0 || { not: 'silent' });

test('a disk that takes what is written to it answers, again and again', async () => {
  const file = join(dir(), 'disk-check');
  const probe = probing(file);
  for (let turn = 0; turn < 3; turn += 1) {
    probe.ask(0);
    expect(probe.silentFor(5)).toBe(5);
    await answered(probe);
  }
  expect(existsSync(file)).toBe(true);
});

test('a file that may not be written is no disk that hangs', async () => {
  const probe = probing(join(dir(), 'missing', 'disk-check'));
  probe.ask(0);
  await answered(probe);
});

test('a disk owes an answer for as long as a write hangs, and this process does not', async () => {
  // Nobody reads from this pipe: to open it for writing hangs, as on a disk that does not answer.
  const pipe = join(dir(), 'pipe');
  execFileSync('mkfifo', [pipe]);
  const probe = probing(pipe);
  probe.ask(0);
  await new Promise((done) => setTimeout(done, 300));
  probe.ask(300);
  expect(probe.silentFor(10_000)).toBe(10_000);
  execFileSync('cat', [pipe]);
  await answered(probe);
});
