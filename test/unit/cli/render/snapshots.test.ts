import { expect, test } from 'vitest';
import { renderKept, renderSnapshot } from '../../../../src/cli/render/snapshots.js';
import type { SnapshotManifest } from '../../../../src/protocol/snapshots.js';
import { plain } from '../../../../src/schema/index.js';
import { ORIGIN } from '../../../support/snapshots/kept.js';

const MANIFEST: SnapshotManifest = {
  schema: 1,
  id: '20260101T000000Z-42',
  ...ORIGIN,
  shares: null,
  index: 42,
  term: 3,
  size: 2048,
  sha256: 'ab'.repeat(32),
  taken: '2026-01-01T00:00:00.000Z',
};

test('the list shows where each snapshot is', () => {
  const lines = renderKept([
    { manifest: MANIFEST, machine: 'a-12345678', machines: ['a-12345678'] },
    { manifest: { ...MANIFEST, id: '20250101T000000Z-41' }, machine: null, machines: [] },
  ]).split('\n');
  expect(lines[0]).toMatch(/ON +BY +REASON$/);
  expect(lines[1]).toMatch(/vault 1\.21\.1 +a-12345678 +somebody@here/);
  expect(lines[2]).toMatch(/vault 1\.21\.1 +here +somebody@here/);
});

test('below the list stands how old the newest snapshot in escrow is', () => {
  const escrow = { ...MANIFEST, kind: 'escrow' } as const;
  const at = (when: string) => renderKept([{ manifest: escrow, machine: null, machines: [] }], plain, Date.parse(when));
  expect(at('2026-01-01T05:00:00Z')).toContain('\n\nlast escrow snapshot today, 20260101T000000Z-42: ');
  expect(at('2026-01-04T05:00:00Z')).toContain('last escrow snapshot 3 days ago');
  expect(renderKept([{ manifest: MANIFEST, machine: null, machines: [] }])).not.toContain('escrow');
});

test('the details name the machine that keeps the snapshot on its own disk', () => {
  expect(renderSnapshot(MANIFEST, ['a-12345678'])).toMatch(/kept on {2}a-12345678/);
  expect(renderSnapshot(MANIFEST)).not.toContain('kept on');
});
