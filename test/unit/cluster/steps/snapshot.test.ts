import { Readable } from 'node:stream';
import { describe, expect, test } from 'vitest';
import { snapshot } from '../../../../src/cluster/steps/snapshot.js';
import { QuorateError, type TakeRequest } from '../../../../src/schema/index.js';
import { type SnapshotCopies, SnapshotDir } from '../../../../src/snapshots/index.js';
import { THREE } from '../../../support/cluster/spec/example.js';
import { archiveOf } from '../../../support/snapshots/archive.js';
import { MemoryCopies } from '../../../support/snapshots/copies.js';
import { dir, ORIGIN } from '../../../support/snapshots/kept.js';
import { context, engine } from './support/context.js';

const [A] = THREE;

/** Storage through which snapshots go, and what the leader's agent does there. */
interface Exchange {
  readonly agent?: object;
  readonly storage?: SnapshotCopies;
}

/** Steps on a leader that sends these archives, one after the other. */
function leaderSending(archives: readonly Buffer[], { agent = {}, storage }: Exchange = {}) {
  const left = [...archives];
  const leader = engine(200, {
    sealStatus: async () => ({ cluster_id: 'the-cluster', version: '1.21.1', type: 'shamir' }),
    raft: { snapshot: async () => Readable.from([left.shift() ?? Buffer.alloc(0)]) },
  });
  const status = async () => ({ engine: { release: { name: 'vault', version: '1.21.1' } } });
  const lines: string[] = [];
  const steps = context({
    engines: { [A]: leader },
    agents: { [A]: { status, ...agent } },
    ...(storage && { storage }),
  });
  const snapshots = new SnapshotDir(dir());
  return {
    steps: { ...steps, access: { ...steps.access, snapshots }, progress: (line: string) => lines.push(line) },
    lines,
    left,
    snapshots,
  };
}

test('an archive that the engine cuts short is not kept, and another one is taken', async () => {
  const whole = await archiveOf(50);
  const { steps, lines, snapshots } = leaderSending([whole.subarray(0, 300), whole]);
  const taken = await snapshot(steps, 'manual', 'a test');
  expect(taken).toMatchObject({ index: 50, kind: 'manual' });
  expect(await snapshots.list()).toEqual([taken]);
  expect(lines).toEqual([expect.stringContaining('is damaged')]);
});

test('the third archive that is cut short ends the step', async () => {
  const cut = (await archiveOf(50)).subarray(0, 300);
  const { steps, left, snapshots } = leaderSending([cut, cut, cut, cut]);
  await expect(snapshot(steps, 'manual', 'a test')).rejects.toMatchObject({ code: 'QRT-SNAPSHOT-BROKEN' });
  expect(left).toHaveLength(1);
  expect(await snapshots.list()).toEqual([]);
});

describe('where snapshots go through object storage', () => {
  /** An agent that takes a snapshot into the storage. */
  async function exchange(): Promise<Required<Exchange> & { readonly requests: TakeRequest[] }> {
    const storage = new MemoryCopies();
    const disk = new SnapshotDir(dir());
    const requests: TakeRequest[] = [];
    const takeSnapshot = async (request: TakeRequest) => {
      requests.push(request);
      const manifest = await disk.keep(Readable.from([await archiveOf(60)]), { ...ORIGIN, ...request });
      await storage.put(manifest, disk.archiveOf(manifest.id));
      return manifest;
    };
    return { storage, agent: { takeSnapshot }, requests };
  }

  test('the agent of the leader takes it, and it comes from there', async () => {
    const { requests, ...way } = await exchange();
    const { steps, lines, snapshots } = leaderSending([], way);
    const taken = await snapshot(steps, 'upgrade', 'before a rollout');
    expect(requests).toEqual([{ kind: 'upgrade', reason: 'before a rollout', taken_by: expect.stringContaining('@') }]);
    expect(taken).toMatchObject({ index: 60, kind: 'upgrade' });
    expect(await snapshots.list()).toEqual([taken]);
    expect(await snapshots.hasCopy(taken.id)).toBe(true);
    expect(lines).toEqual([]);
  });

  test('the engine sends it to the operator if the storage fails, and the command says so', async () => {
    const refused = new QuorateError('QRT-SNAPSHOT-STORAGE', 's3://a-place/: could not write', 'Check it.');
    const way = { ...(await exchange()), agent: { takeSnapshot: () => Promise.reject(refused) } };
    const { steps, lines } = leaderSending([await archiveOf(50)], way);
    expect(await snapshot(steps, 'manual', 'a test')).toMatchObject({ index: 50 });
    expect(lines).toEqual([expect.stringMatching(/^s3:\/\/a-place\/: could not write: .*Instance Connect endpoint/)]);
  });

  test('the agent takes another one if the engine cuts the archive short', async () => {
    const { agent, ...way } = await exchange();
    const cut = new QuorateError('QRT-SNAPSHOT-BROKEN', 'the snapshot is damaged', 'Take another one.');
    const answers = [() => Promise.reject(cut), (agent as { takeSnapshot: () => Promise<unknown> }).takeSnapshot];
    const takeSnapshot = (request: TakeRequest) => (answers.shift() as (one: TakeRequest) => Promise<unknown>)(request);
    const { steps, lines } = leaderSending([], { ...way, agent: { takeSnapshot } });
    expect(await snapshot(steps, 'manual', 'a test')).toMatchObject({ index: 60 });
    expect(lines).toEqual([expect.stringContaining('taking another one')]);
  });
});
