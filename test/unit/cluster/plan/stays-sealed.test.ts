import { expect, test } from 'vitest';
import type { NodeRecord } from '../../../../src/cluster/model/index.js';
import { NO_NODE_RECORD } from '../../../../src/cluster/model/index.js';
import { decided, desired, NOW, running, SLOW, withReport, withServers } from '../builders.js';

const IDS = ['a-1', 'b-1', 'c-1'];

/** A member that has been seen sealed for this long. */
function sealedFor(milliseconds: number, record: Partial<NodeRecord> = {}) {
  const observed = withServers(withReport(running(IDS), 'b-1', { sealed: true, healthCode: 503 }), (servers) =>
    servers.map((server) => (server.id === 'b-1' ? { ...server, healthy: false } : server)),
  );
  const waiting = { key: 'unsealed b-1', since: NOW - milliseconds };
  const nodes = { ...observed.opState.nodes, 'b-1': { ...NO_NODE_RECORD, memberSince: NOW - 900_000, ...record } };
  return { ...observed, opState: { ...observed.opState, waiting, nodes } };
}

test('a sealed node gets the time that auto-unseal takes', () => {
  expect(decided(desired(IDS), sealedFor(5_000))).toBe('wait unsealed b-1');
});

test('a node that stays sealed, as after a manual seal, is restarted', () => {
  expect(decided(desired(IDS), sealedFor(8_000))).toBe('start b-1');
});

test('a restart that did not help is not repeated', () => {
  expect(decided(desired(IDS), sealedFor(8_000, { startAskedAt: NOW - 1_000 }))).toBe('wait unsealed b-1');
});

test('a joiner whose first log has not arrived is not restarted: that would brick it', () => {
  const observed = withReport(sealedFor(8_000), 'b-1', { shares: 0 });
  expect(decided(desired(IDS), observed)).toBe('wait unsealed b-1');
});

test('a node whose engine answers nothing gets time to start, and is then restarted once', () => {
  const silent = (milliseconds: number, record?: Partial<NodeRecord>) =>
    withReport(sealedFor(milliseconds, record), 'b-1', { sealed: null, healthCode: null });
  expect(decided(desired(IDS), silent(19_000))).toBe('wait unsealed b-1');
  expect(decided(desired(IDS), silent(21_000))).toBe('wake b-1');
  expect(decided(desired(IDS, SLOW), silent(59_000))).toBe('wait unsealed b-1');
  expect(decided(desired(IDS), silent(21_000, { startAskedAt: NOW - 1_000 }))).toBe('wait unsealed b-1');
});

test('an engine with much data gets more time to read it', () => {
  const silent = withReport(sealedFor(31_000), 'b-1', { sealed: null, healthCode: null });
  const opState = { ...silent.opState, snapshotTime: { from: NOW - 60_000, to: NOW - 57_000 } };
  expect(decided(desired(IDS), { ...silent, opState })).toBe('wait unsealed b-1');
});
