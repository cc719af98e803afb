import { expect, it } from 'vitest';
import { evidenceOf, type Records } from '../../../../src/operations/evidence/evidence.js';
import type { JournalEntry } from '../../../../src/state/index.js';

const NOW = new Date('2027-03-01T00:00:00Z');

/** An operation that began at this time and took a minute. */
function operation(
  token: number,
  kind: string,
  began: string,
  { end = 'done', ...first }: { end?: JournalEntry['state']; approved?: string } = {},
): readonly JournalEntry[] {
  const entry = (step: string, state: JournalEntry['state'], after: number): JournalEntry => ({
    schema: 1,
    operation: `${kind}-${token}`,
    kind,
    who: 'ann@laptop',
    when: new Date(Date.parse(began) + after * 1_000).toISOString(),
    token,
    step,
    state,
    ...(state === 'failed' && { result: 'QRT-X: it broke' }),
  });
  const start = { ...entry('operation', 'started', 0), ...first };
  const steps = [start, entry('join a-1', 'started', 1), entry('join a-1', 'done', 50)];
  return end === 'started' ? steps : [...steps, entry('operation', end, 60)];
}

function evidence(records: Partial<Records>, year = 2026) {
  const all = { operations: [], drills: [], losses: [], lost: {}, ...records };
  return evidenceOf(all, { environment: 'prod', year, collector: 'eve@office', now: NOW });
}

it('tells who deployed what with whose approval, and how it ended', () => {
  const { deploys, others } = evidence({
    operations: [
      operation(1, 'deploy', '2025-12-31T23:59:59Z'),
      operation(2, 'deploy', '2026-01-01T00:00:00Z', { approved: 'Bob, #47' }),
      operation(3, 'deploy', '2026-02-01T00:00:00Z', { end: 'failed' }),
      operation(4, 'snapshot', '2026-02-02T00:00:00Z', { end: 'started' }),
    ],
  });
  expect(deploys).toEqual([
    {
      operation: 'deploy-2',
      kind: 'deploy',
      who: 'ann@laptop',
      approved: 'Bob, #47',
      began: '2026-01-01T00:00:00.000Z',
      ended: '2026-01-01T00:01:00.000Z',
      outcome: 'done',
      failure: null,
      steps: ['join a-1'],
    },
    expect.objectContaining({ operation: 'deploy-3', approved: null, outcome: 'failed', failure: 'QRT-X: it broke' }),
  ]);
  expect(others).toMatchObject([{ operation: 'snapshot-4', outcome: 'unfinished', ended: null }]);
});

it('sorts ceremonies, renewals and drills, and adds what a drill found', () => {
  const found = { snapshot: 's-1', cluster_id: 'c', applied_index: 9, mounts: ['kv/'], policies: 3 };
  const drill = {
    ...found,
    when: '2026-05-01T00:00:59.000Z',
    index: 9,
    fence: { interfaces: ['lo'], refused: 3 },
    phases: { founded: 1, restored: 1, checked: 1, removed: 1 },
  };
  const all = evidence({
    operations: [
      operation(1, 'drill-restore', '2026-05-01T00:00:00Z'),
      operation(2, 'drill-restore', '2026-06-01T00:00:00Z', { end: 'failed' }),
      operation(3, 'keys-rekey', '2026-06-02T00:00:00Z'),
      operation(4, 'certs-rollover', '2026-06-03T00:00:00Z'),
    ],
    drills: [drill],
  });
  expect(all.restore_drills).toMatchObject([{ found }, { found: null, outcome: 'failed' }]);
  expect(all.ceremonies).toMatchObject([{ kind: 'keys-rekey' }]);
  expect(all.renewals).toMatchObject([{ kind: 'certs-rollover' }]);
});

it('says how long machines were lost, also over the end of a year', () => {
  const records = {
    losses: [
      { schema: 1, machine: 'a-1', lost: '2026-12-31T23:00:00.000Z', whole: '2027-01-01T01:00:00.000Z' } as const,
    ],
    lost: { 'b-1': '2027-02-01T00:00:00.000Z' },
  };
  const over = { machine: 'a-1', lasted_ms: 7_200_000 };
  expect(evidence(records).losses).toMatchObject([over]);
  expect(evidence(records, 2027).losses).toMatchObject([over, { machine: 'b-1', whole: null, lasted_ms: null }]);
});

it('names what is not on record, such as operations without an entry', () => {
  const operations = [operation(8, 'deploy', '2026-05-01T00:00:00Z'), operation(10, 'deploy', '2026-06-01T00:00:00Z')];
  expect(evidence({ operations }).missing[0]).toMatch(/^8 operations .* began on 2026-05-01\.$/);
  expect(evidence({ operations }, 2027).missing[0]).toContain('the year is not over');
  expect(evidence({ operations: [operation(1, 'deploy', '2026-05-01T00:00:00Z')] }).missing.join()).not.toContain(
    'left no record',
  );
});
