import { expect, test } from 'vitest';
import type { NodeReport, Observed } from '../../../../src/cluster/model/index.js';
import { decide } from '../../../../src/cluster/plan/index.js';
import { engineCapabilities } from '../../../../src/engine/index.js';
import { decided, desired, NOW, running, SLOW, started, withNode, withReport } from '../builders.js';

const IDS = ['a-1', 'b-1', 'c-1'];
const SEALED = { sealed: true, healthCode: 503 };
const SILENT = { sealed: null, healthCode: null };

/** A cluster that has waited for a leader this long, in which the first two nodes report this. */
function leaderless(waited: number, report: Partial<NodeReport>): Observed {
  const observed = withReport(withReport(running(IDS), 'a-1', report), 'b-1', report);
  return {
    ...observed,
    cluster: null,
    opState: { ...observed.opState, waiting: { key: 'leader', since: NOW - waited } },
  };
}

function fixFor(observed: Observed): string {
  const decision = decide(desired(IDS), observed, engineCapabilities(desired(IDS).engine), NOW);
  return decision.kind === 'held' ? decision.problem.fix : decision.kind;
}

const restarted = (observed: Observed) => started(started(observed, 'a-1'), 'b-1');

test('sealed voters are restarted once auto-unseal has had its turn', () => {
  expect(decided(desired(IDS), leaderless(5_000, SEALED))).toBe('wait leader');
  expect(decided(desired(IDS), leaderless(8_000, SEALED))).toBe('start a-1, start b-1');
});

test.each([
  ['stay sealed', SEALED],
  ['exit', { ...SILENT, process: 'backing-off' as const }],
])('the seal is named when restarted engines %s', (_, report) => {
  expect(fixFor(restarted(leaderless(16_000, report)))).toMatch(/^a-1 and b-1 did not .* the seal is reachable/);
});

test('a migration to OpenBao also names the recovery from an early election', () => {
  const crashing = restarted(leaderless(16_000, { ...SILENT, process: 'backing-off' }));
  const mixed = withReport(crashing, 'c-1', { release: { name: 'openbao', version: '2.7.2' } });
  expect(fixFor(mixed)).toMatch(/failed to store data.*recover quorum prod --lost a-1 b-1`\. Otherwise: .* the seal/);
});

test('expired certificates are named at once, and no engine is taken for hung', () => {
  const expired = { ...SILENT, certificateExpired: true };
  for (const waited of [1, 30_000]) expect(fixFor(leaderless(waited, expired))).toContain('certs renew prod');
});

test('an engine with damaged data is not taken for hung between its start and its crash', () => {
  const faults = [{ kind: 'data', since: '', reason: 'invalid database' }] as const;
  expect(decided(desired(IDS), leaderless(21_000, SILENT))).toBe('wake a-1 ifHung');
  expect(fixFor(leaderless(61_000, { ...SILENT, faults }))).toContain('recover quorum prod');
});

test('a silent leader of a slow cluster gets more time before it is restarted', () => {
  expect(decided(desired(IDS, SLOW), leaderless(59_000, SILENT))).toBe('wait leader');
  expect(decided(desired(IDS, SLOW), leaderless(61_000, SILENT))).toBe('wake a-1 ifHung');
});

test('a silent leader is restarted when its standbys answer that they miss it', () => {
  const faults = [{ kind: 'leader', since: '', reason: 'no leader answers it' }] as const;
  const missed = (waited: number) => withReport(leaderless(waited, { healthCode: 474, faults }), 'c-1', SILENT);
  expect(decided(desired(IDS), missed(16_000))).toBe('wait leader');
  expect(decided(desired(IDS), missed(21_000))).toBe('wake c-1 ifHung');
});

test('an active node that answers no login is restarted once, and only if its standbys miss it too', () => {
  const unreadable = (waited: number, kind: 'failed' | 'forbidden', codes: readonly number[]): Observed => {
    const { cluster, opState } = running(IDS);
    const observed = codes.reduce(
      (before, healthCode, index) => withReport(before, `${'bc'[index]}-1`, { healthCode }),
      running(IDS),
    );
    return {
      ...observed,
      cluster: cluster && { ...cluster, membership: null, loginFailure: { role: 'operator', kind, reason: '' } },
      opState: { ...opState, waiting: { key: 'leader a-1', since: NOW - waited } },
    };
  };
  const deadlocked = unreadable(21_000, 'failed', [474, 474]);
  expect(decided(desired(IDS), deadlocked)).toBe('wake a-1 ifHung');
  for (const spared of [
    started(deadlocked, 'a-1'),
    unreadable(19_000, 'failed', [474, 474]),
    unreadable(21_000, 'forbidden', [474, 474]),
    unreadable(21_000, 'failed', [474, 429]),
    unreadable(21_000, 'failed', [503, 503]),
  ])
    expect(decided(desired(IDS), spared)).toBe('wait leader a-1');
});

test('a firewall is named once when the voters run and find no leader', () => {
  const faults = [{ kind: 'leader', since: '', reason: '' }] as const;
  expect(fixFor(leaderless(16_000, { healthCode: 429, faults })).match(/on port 8201: a firewall/g)).toHaveLength(1);
});

test('a recovery is recommended only when too few voters have their data', () => {
  const gone = { machine: 'gone', report: null } as const;
  const one = withNode(restarted(leaderless(61_000, SEALED)), 'a-1', gone);
  expect(fixFor(one)).not.toContain('recover quorum');
  expect(fixFor(withNode(one, 'b-1', gone))).toContain('recover quorum prod');
});

test('a deploy waits for a leader that cannot audit to hand over, and then names its log', () => {
  const faults = [{ kind: 'audit', since: '', reason: 'full' }] as const;
  const observed = withReport(running(IDS), 'a-1', { faults });
  const failing = { ...observed, cluster: observed.cluster && { ...observed.cluster, membership: null } };
  expect(decided(desired(IDS), failing)).toBe('wait new-leader a-1');
  const waiting = { key: 'new-leader a-1', since: NOW - 21_000 };
  expect(decided(desired(IDS), { ...failing, opState: { ...observed.opState, waiting } })).toBe('held QRT-AUDIT-LOG');
});

test('a standby that cannot audit does not hold up a deploy', () => {
  const faults = [{ kind: 'audit', since: '', reason: 'full' }] as const;
  const observed = withNode(withReport(running(IDS), 'b-1', { faults }), 'b-1', { target: 'unhealthy' });
  expect(decided(desired(IDS), observed)).toBe('nothing');
});
