import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import type { StepContext } from '../../../../src/cluster/index.js';
import { exposureDuring, rotationEnd } from '../../../../src/operations/keys/rotation-end.js';
import { escrowJob } from '../../../../src/operations/snapshots/escrow.js';
import { SnapshotDir } from '../../../../src/snapshots/index.js';
import { archiveOf } from '../../../support/snapshots/archive.js';
import { dir, ORIGIN } from '../../../support/snapshots/kept.js';

const spec = { environment: 'prod', seal: { type: 'transit' } };

/** A cluster whose machines, if it has any, do not answer. */
function cluster(silent: readonly string[] = []) {
  const snapshots = new SnapshotDir(dir());
  const machines = async () => silent.map((id) => ({ id, state: 'running', ownDisk: true }));
  const platform = { machines, agent: () => Promise.reject(new Error('no answer')) };
  const take = async (index: number) => await snapshots.keep(Readable.from([await archiveOf(index)]), ORIGIN);
  return { take, context: { spec, access: { snapshots, platform } } as unknown as StepContext };
}

test('a rotation fails if a snapshot was taken during it', async () => {
  const { take, context } = cluster();
  const [before, next, last] = [await take(10), await take(20), await take(30)];
  const exposure = async (after: typeof last) =>
    exposureDuring(await rotationEnd(context, before.index, after), 'quorate keys rotate');
  expect(await exposure(next)).toBeUndefined();
  expect(await exposure(last)).toMatchObject({ code: 'QRT-NOT-REACHED', message: expect.stringContaining(next.id) });
});

test('a rotation fails if a silent machine may have such a snapshot', async () => {
  const { take, context } = cluster(['b-1']);
  await expect(rotationEnd(context, 10, await take(30))).rejects.toThrow('the snapshots on b-1 could not be listed');
});

test('no snapshot goes into escrow while the former shares of a rekey would open it', async () => {
  const sealed = { read: async () => ({ state: 'confirmed', seal: 'transit', pending: { generation: 'second' } }) };
  const job = escrowJob(async () => []);
  await expect(job({ spec, access: { sealed } } as never, [])).rejects.toMatchObject({ code: 'QRT-REKEY-WAITS' });
});
