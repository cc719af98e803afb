import { expect, test } from 'vitest';
import type { Observed } from '../../../../src/cluster/model/index.js';
import { recordedWith } from '../../../../src/cluster/restore/choose-snapshot.js';
import { type CustodyEvent, SealedStore } from '../../../../src/custody/index.js';
import type { SnapshotManifest } from '../../../../src/protocol/snapshots.js';
import { CLUSTER_ID, intent, reply } from '../../../support/custody/initialization.js';
import { ORIGIN } from '../../../support/snapshots/kept.js';
import { MemoryStore } from '../../../support/state/memory-store.js';
import { CLUSTER, decided, desired, running } from '../../cluster/builders.js';

const NODES = ['a-1', 'b-1', 'c-1'];
const SHARES = { type: 'shamir', key: `shares of ${CLUSTER_ID}` };

/** Custody of a cluster that was bootstrapped with a transit seal. */
const confirmed: readonly CustodyEvent[] = [
  { event: 'intend', intent },
  { event: 'reply', reply },
  { event: 'confirm', cluster_id: CLUSTER_ID },
];

/** What is recorded with a snapshot that needs the present shares. */
const recorded = (change: Partial<SnapshotManifest>) =>
  recordedWith({ manifest: { ...ORIGIN, ...change } as SnapshotManifest, former: null });

/** A cluster with the Shamir seal, for which custody has this one, and which the stack wants to have that seal. */
function planned(seal: 'transit' | 'shamir'): string {
  const custody = { state: 'confirmed', clusterId: CLUSTER, seal } as const;
  const observed: Observed = { ...running(NODES, { sealType: 'shamir' }), custody };
  return decided(desired(NODES, { seal: 'shamir' }), observed);
}

test('after a restore from escrow, custody has the same shares as unseal shares of a Shamir seal', async () => {
  const sealed = new SealedStore(new MemoryStore(), 'vault');
  for (const event of confirmed) await sealed.apply(event);
  const entry = await sealed.read();
  expect(entry).toMatchObject({ seal: 'transit', kind: 'recovery' });
  for (const event of recorded({ kind: 'escrow', seal: SHARES })) await sealed.apply(event);
  expect(await sealed.read()).toEqual({ ...entry, seal: 'shamir', kind: 'unseal' });
});

test('with that record the next deploy has nothing to migrate; without it the former seal is asked for', () => {
  expect(planned('shamir')).toBe('nothing');
  expect(planned('transit')).toBe('refused QRT-SEAL-FORMER');
});

test('a snapshot from before a seal migration brings its seal back, and any other changes nothing', async () => {
  const sealed = new SealedStore(new MemoryStore(), 'vault');
  for (const event of confirmed) await sealed.apply(event);
  const entry = await sealed.read();
  for (const event of recorded({ kind: 'manual', seal: { type: 'transit', key: 'k' } })) await sealed.apply(event);
  expect(await sealed.read()).toEqual(entry);
  for (const event of recorded({ kind: 'upgrade', seal: SHARES })) await sealed.apply(event);
  expect(await sealed.read()).toMatchObject({ seal: 'shamir', kind: 'unseal' });
});
