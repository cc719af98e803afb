import { expect, test } from 'vitest';
import type { NodeReport, Observed } from '../../../../src/cluster/model/index.js';
import { decided, desired, running, withReport, withServers } from '../builders.js';

const IDS = ['a-1', 'b-1', 'c-1'];
const TO_TRANSIT = desired(IDS, { seal: 'transit', unattendedUnseal: true });

/** What an agent learns from OpenBao about a standby with the new seal while the leader still has the old one. */
const AHEAD: Partial<NodeReport> = {
  sealType: 'transit',
  sealed: false,
  migration: true,
  healthCode: 500,
  clusterId: null,
  version: null,
  shares: null,
};

/** A cluster with the Shamir seal, of which these standbys already run with the new seal. */
function moved(...ids: readonly string[]): Observed {
  const observed = running(IDS, { sealType: 'shamir' });
  const nodes = observed.nodes.map(
    (node) => ({ ...node, configuration: ids.includes(node.id) ? 'current' : 'restart' }) as const,
  );
  const begun: Observed = { ...observed, nodes, opState: { ...observed.opState, snapshotFor: 'shamir to transit' } };
  return ids.reduce((observation, id) => withReport(observation, id, AHEAD), begun);
}

test('a standby with the new seal counts as live before the storage is migrated: the next one can follow', () => {
  expect(decided(TO_TRANSIT, moved('b-1'))).toBe('migrate-seal c-1 transit');
});

test('once all standbys have the new seal, leadership moves', () => {
  expect(decided(TO_TRANSIT, moved('b-1', 'c-1'))).toBe('step-down a-1');
});

test('a standby with the new seal does not count if the leader does not call it healthy', () => {
  const observed = withServers(moved('b-1'), (servers) =>
    servers.map((server) => (server.id === 'b-1' ? { ...server, healthy: null } : server)),
  );
  expect(decided(TO_TRANSIT, observed)).toBe('wait sync a-1 b-1');
});
