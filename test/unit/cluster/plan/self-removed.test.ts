import { expect, test } from 'vitest';
import { NO_NODE_RECORD, type NodeRecord } from '../../../../src/cluster/model/index.js';
import { decided, desired, NOW, running, withReport, withServers } from '../builders.js';

const IDS = ['a-1', 'b-1', 'c-1', 'd-1', 'e-1'];

/** Vault's issue 32099: `e-1` joined, and called itself removed while it replayed its first log. */
function selfRemoved(record: Partial<NodeRecord> = {}, established: readonly string[] = IDS.slice(0, 4)) {
  const report = { sealed: true, removed: true, healthCode: 530, admitted: false };
  const observed = withServers(withReport(running(IDS), 'e-1', report), (servers) =>
    servers.map((server) => (server.id === 'e-1' ? { ...server, voter: false, healthy: false } : server)),
  );
  const joined = { ...NO_NODE_RECORD, joinAskedAt: NOW - 6_000, memberSince: NOW - 6_000, ...record };
  return {
    ...observed,
    opState: { ...observed.opState, established, nodes: { ...observed.opState.nodes, 'e-1': joined } },
  };
}

test('a joiner that took itself for removed is wiped and taken out, so that it can join again', () => {
  expect(decided(desired(IDS), selfRemoved())).toBe('reset e-1 member');
});

test('this is repeated until the gate runs out of time; then the joiner is turned down', () => {
  expect(decided(desired(IDS), selfRemoved({ resetAskedAt: NOW - 119_000 }))).toBe('reset e-1 member');
  expect(decided(desired(IDS), selfRemoved({ resetAskedAt: NOW - 121_000 }))).toBe('roll-back e-1');
});

test('a voter that calls itself removed is never wiped', () => {
  const observed = withServers(selfRemoved({}, IDS), (servers) =>
    servers.map((server) => ({ ...server, voter: true })),
  );
  expect(decided(desired(IDS), observed)).not.toContain('wipe');
});
