import { describe, expect, it } from 'vitest';
import { figuresOf } from '../../../../src/agent/aws/keep-publishing.js';

const NOW = Date.parse('2026-01-01T00:00:00Z');
const DAY_MS = 86_400_000;

/** The status of a node with this engine. */
function node(engine: { sealed: boolean | null; is_leader: boolean | null }, admitted = true) {
  const certificate = { serial: '1', not_after: new Date(NOW + 30 * DAY_MS).toISOString(), failure: null };
  const newest = new Date(NOW - 90_000).toISOString();
  const snapshots = { newest, size: 1, duration_ms: 1, failure: null, uncopied: 0, copy_failure: null };
  return { admitted, certificate, snapshots, engine } as unknown as Parameters<typeof figuresOf>[0];
}

describe('the metrics of a node', () => {
  it('show its seal, leadership and certificate, and on the leader the age of the newest snapshot', () => {
    const figures = figuresOf(node({ sealed: false, is_leader: true }), NOW);
    expect(figures).toEqual({ Sealed: 0, Leads: 1, CertificateDaysLeft: 30, SnapshotAgeSeconds: 90 });
  });

  it('leave snapshots to the leader', () => {
    expect(figuresOf(node({ sealed: false, is_leader: false }), NOW)).not.toHaveProperty('SnapshotAgeSeconds');
  });

  it('show an engine that does not answer as sealed', () => {
    expect(figuresOf(node({ sealed: null, is_leader: null }), NOW)).toMatchObject({ Sealed: 1, Leads: 0 });
  });

  it('are empty before the node is admitted: a new node is sealed, which is no reason for an alarm', () => {
    expect(figuresOf(node({ sealed: true, is_leader: false }, false), NOW)).toEqual({});
  });
});
