import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { unplannedExits } from '../../../../src/agent/engine/exits.js';
import { Incidents } from '../../../../src/agent/watch/incidents.js';
import { fakeNode } from '../../../support/agent/fake-node.js';

const NOW = 1_000_000;

test('exits are reported with their cause, except planned ones, failed starts and those dated in the future', () => {
  const { node } = fakeNode();
  const incidents = new Incidents(node);
  Object.assign(node.supervisor, { pid: 11 });
  incidents.noteRole(true);
  const lines = [
    '10 100 200 signal KILL',
    '11 201 300 oom-kill KILL',
    '12 301 302 exit-code 1',
    '13 303 400 exit-code 2',
    '14 401 402 signal KILL',
    '15 403 500 success 0',
    '16 501 9000 signal KILL',
  ];
  Object.assign(node.supervisor, { exits: unplannedExits(lines.join('\n'), [10]) });
  expect(incidents.report(NOW).exits).toEqual([
    { ago_ms: 700_000, how: 'out of memory', led: true },
    { ago_ms: 600_000, how: 'crashed with exit code 2', led: false },
    { ago_ms: 598_000, how: 'killed by SIGKILL', led: false },
    { ago_ms: 500_000, how: 'stopped by another process', led: false },
  ]);
});

test('a lost leadership is counted once, and a step-down not at all', async () => {
  const { node } = fakeNode();
  const line = (ms: number, text: string) => `${new Date(ms).toISOString()} [WARN]  core: ${text}\n`;
  writeFileSync(
    node.home.engineLog,
    line(NOW - 9_000, 'stepping down from active operation to standby') +
      line(NOW - 5_000, 'leadership lost, stopping active operation'),
  );
  const incidents = new Incidents(node);
  await incidents.poll();
  await incidents.poll();
  expect(incidents.report(NOW).leadership_lost_ms_ago).toEqual([5_000]);
});
