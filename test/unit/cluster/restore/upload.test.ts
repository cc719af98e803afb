import { expect, test } from 'vitest';
import { sendAhead, upload } from '../../../../src/cluster/restore/upload.js';
import type { StepContext } from '../../../../src/cluster/steps/context.js';
import type { EngineClient } from '../../../../src/engine/index.js';
import { QuorateError, type SnapshotManifest } from '../../../../src/schema/index.js';
import { fetchCopy, SnapshotDir } from '../../../../src/snapshots/index.js';
import { THREE } from '../../../support/cluster/spec/example.js';
import { MemoryCopies } from '../../../support/snapshots/copies.js';
import { dir, kept } from '../../../support/snapshots/kept.js';
import { context } from '../steps/support/context.js';

const [NODE] = THREE;

/** An operator with one snapshot, and a machine whose agent fetches snapshots from the storage. */
async function way(agent: object = {}) {
  const { snapshots, manifest } = await kept();
  const storage = new MemoryCopies();
  const disk = new SnapshotDir(dir());
  const fetchSnapshot = (wanted: SnapshotManifest) => fetchCopy(disk, storage, wanted);
  const lines: string[] = [];
  const steps = context({ agents: { [NODE]: { fetchSnapshot, ...agent } }, storage });
  const ctx: StepContext = {
    ...steps,
    access: { ...steps.access, snapshots },
    progress: (line) => lines.push(line),
  };
  return { ctx, manifest, storage, disk, lines };
}

test('a snapshot without a copy is put into the storage, and fetched from there by the agent', async () => {
  const { ctx, manifest, storage, disk, lines } = await way();
  expect(await sendAhead(ctx, NODE, manifest)).not.toBeNull();
  expect([...storage.kept.keys()]).toEqual([manifest.id]);
  expect(await disk.list()).toEqual([manifest]);
  // It may be older than what retention keeps.
  expect(await disk.isHeld(manifest.id, Date.now())).toBe(true);
  expect(lines).toEqual([]);
});

test('a snapshot that the machine can get by itself is not sent', async () => {
  const { ctx, manifest, storage } = await way({ fetchSnapshot: async () => undefined });
  expect(await sendAhead(ctx, NODE, manifest)).not.toBeNull();
  expect(storage.kept.size).toBe(0);
});

test('a snapshot in escrow never goes to the storage', async () => {
  const { ctx, manifest, storage } = await way();
  expect(await sendAhead(ctx, NODE, { ...manifest, kind: 'escrow' })).toBeNull();
  expect(storage.kept.size).toBe(0);
});

test('a snapshot is uploaded from here if the storage fails, and the command says so', async () => {
  const refused = new QuorateError('QRT-SNAPSHOT-STORAGE', 'the storage answers 503', 'Wait.');
  const { ctx, manifest, lines } = await way({ fetchSnapshot: () => Promise.reject(refused) });
  expect(await sendAhead(ctx, NODE, manifest)).toBeNull();
  expect(lines).toEqual([expect.stringContaining('the storage answers 503')]);
});

test('an agent gives its engine the snapshot with the token of the operator, and its refusal is the result', async () => {
  const other = new QuorateError('QRT-SNAPSHOT-OTHER-SEAL', 'the engine cannot open it', 'Choose another one.');
  const asked: object[] = [];
  const restoreSnapshot = async (request: object) => {
    asked.push(request);
    throw other;
  };
  const { ctx, manifest } = await way({ restoreSnapshot });
  const agent = await sendAhead(ctx, NODE, manifest);
  const engine = { tokenInUse: 'hvs.restore' } as EngineClient;
  await expect(upload(ctx, manifest, { engine, agent, force: true })).rejects.toBe(other);
  expect(asked).toEqual([{ id: manifest.id, force: true, token: 'hvs.restore' }]);
});

test('nothing is restored once the lock is lost', async () => {
  const { ctx, manifest } = await way({ restoreSnapshot: () => expect.unreachable('the lock is lost') });
  const agent = await sendAhead(ctx, NODE, manifest);
  const lock = { ...ctx.lock, assertHeld: () => Promise.reject(new Error('the lock was lost')) };
  const engine = { tokenInUse: 'hvs.restore' } as EngineClient;
  await expect(upload({ ...ctx, lock }, manifest, { engine, agent, force: false })).rejects.toThrow('lock was lost');
});
