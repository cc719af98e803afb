import { writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, test } from 'vitest';
import { newestSnapshot } from '../../../../src/operations/rehearse/newest-snapshot.js';
import { archiveOf } from '../../../support/snapshots/archive.js';
import { temporaryDir } from '../../../support/state/temporary-dir.js';

async function newestOf(snapshots: Record<string, { second: number; index: number }>) {
  const dir = await temporaryDir();
  for (const [name, { second, index }] of Object.entries(snapshots)) {
    writeFileSync(join(dir, name), await archiveOf(index, undefined, new Date(second * 1000)));
  }
  const request = { env: {}, progress: () => {}, signal: new AbortController().signal };
  return basename((await newestSnapshot(dir, dir, request)).file);
}

test('the later snapshot is the newest, even with a lower Raft index', async () => {
  expect(await newestOf({ a: { second: 10, index: 5 }, z: { second: 9, index: 900 } })).toBe('a');
});

test('of two snapshots from the same second, the higher Raft index decides', async () => {
  expect(await newestOf({ a: { second: 9, index: 100 }, z: { second: 9, index: 99 } })).toBe('a');
  expect(await newestOf({ a: { second: 9, index: 99 }, z: { second: 9, index: 100 } })).toBe('z');
});
