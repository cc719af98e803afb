import { expect, test } from 'vitest';
import { caughtUp } from '../../../../src/cluster/index.js';
import type { PeerSealState } from '../../../../src/schema/index.js';

const STATE: PeerSealState = {
  fingerprint: '0123456789abcdef',
  stanza: 'static',
  revision: 4,
  generation: 2,
  previous: 1,
  members: [],
};
const KEPT = { ...STATE, exposed: false };
const LATER = { ...STATE, revision: 9, generation: 4, previous: 3 };

test('the record of a peer seal stays when nodes know no more, or know of another key', () => {
  expect(caughtUp(KEPT, [STATE, { ...STATE, revision: 3 }, { ...LATER, fingerprint: 'f'.repeat(16) }])).toBe(KEPT);
  expect(caughtUp(undefined, [])).toBeUndefined();
});

test.each([KEPT, undefined])('a record from an old copy, or none, follows the nodes and is rotated', (kept) => {
  expect(caughtUp(kept, [STATE, LATER])).toEqual({ ...LATER, revision: 10, exposed: true });
});

test('a record from before the master key was replaced follows the nodes', () => {
  const replaced = { ...LATER, fingerprint: 'f'.repeat(16), replaces: [STATE.fingerprint] };
  expect(caughtUp(KEPT, [replaced])).toEqual({ ...replaced, revision: 10, exposed: true });
});
