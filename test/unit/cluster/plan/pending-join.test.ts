import { expect, test } from 'vitest';
import { NO_NODE_RECORD, type NodeReport } from '../../../../src/cluster/model/index.js';
import { decided, desired, EMPTY, NOW, node, plus, running } from '../builders.js';

const OLD = ['a-1', 'b-1', 'c-1'];
const WANTED = [...OLD, 'd-1', 'e-1'];

/** Vault's answer after a join with the Shamir seal: initialized, sealed, and not in the configuration yet. */
const PENDING: NodeReport = {
  ...EMPTY,
  sealType: 'shamir',
  initialized: true,
  hasData: true,
  shares: 5,
  healthCode: 503,
};

function asked(milliseconds: number, unattendedUnseal: boolean, change: Partial<NodeReport> = {}): string {
  const observed = running(OLD, { sealType: 'shamir' });
  const joiners = ['d-1', 'e-1'].map((id) => node(id, { ...PENDING, ...change }));
  const record = { ...NO_NODE_RECORD, joinAskedAt: NOW - milliseconds };
  const nodes = { ...observed.opState.nodes, 'd-1': record, 'e-1': record };
  return decided(desired(WANTED, { seal: 'shamir', unattendedUnseal }), {
    ...plus(observed, ...joiners),
    opState: { ...observed.opState, nodes },
  });
}

test('a joiner with the Shamir seal that calls itself initialized is unsealed, not wiped', () => {
  expect(asked(500, true)).toMatch(/^unseal d-1/);
  expect(asked(20_000, true)).toMatch(/^unseal d-1/);
});

test('a joiner whose shares are with people waits for them as long as they need', () => {
  expect(asked(500, false)).toBe('held QRT-UNSEAL-NEEDED');
  expect(asked(3_600_000, false)).toBe('held QRT-UNSEAL-NEEDED');
});

test('a joiner that a lab’s own shares did not make a member is wiped', () => {
  expect(asked(90_000, true)).toMatch(/^reset d-1/);
});

test('a joiner that was removed does not wait for shares', () => {
  expect(asked(500, false, { removed: true, healthCode: 530 })).not.toBe('held QRT-UNSEAL-NEEDED');
});
