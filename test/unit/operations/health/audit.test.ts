import { expect, test } from 'vitest';
import { audit as check } from '../../../../src/operations/health/checks/audit.js';
import { auditState } from '../../../../src/schema/index.js';
import { clusterOf, foundBy } from '../../../support/health.js';
import { observationOf } from '../../cluster/status/observation.js';

const AWAY = { at: '2030-01-01T12:00:00Z', reason: 'no answer' };

/** The problems of a node whose agent reports this state of its audit log. */
async function said(change: object): Promise<string[]> {
  const { observed, nodes } = observationOf();
  const audit = auditState.parse({ pending: 0, shipped: null, gaps: 0, failure: null, ...change });
  const [node] = nodes;
  if (!node?.status) throw new Error('the look has no node');
  const cluster = clusterOf({ observed, nodes: [{ ...node, status: { ...node.status, audit } }] });
  return (await foundBy(check, cluster)).map(({ code, message }) => `${code}: ${message}`);
}

test('a log that is shipped is no problem, however fast it grows', async () => {
  expect(await said({ room_s: 300 })).toEqual([]);
});

test('a destination that is away is reported with the time that is left, and with what happens then', async () => {
  const [hours] = await said({ pending: 9, failure: AWAY, room_s: 7.9 * 3_600, when_full: 'drop-oldest' });
  expect(hours).toMatch(
    /^QRT-AUDIT-UNSHIPPED: 9 bytes .* no answer; .* space for 7\.9 h, then the oldest lines are deleted$/,
  );
  expect((await said({ failure: AWAY, room_s: 119, when_full: 'refuse' }))[0]).toMatch(
    /119 s, then its engine refuses every/,
  );
  expect((await said({ failure: AWAY }))[0]).toMatch(/about 300 MB, then the oldest lines are deleted$/);
});

test('a destination that takes less than the engine writes is reported before it refuses anything', async () => {
  expect((await said({ pending: 65 * 1024 * 1024 }))[0]).toContain('accepts less than the engine writes');
});

test('an engine that refuses requests is reported first', async () => {
  expect((await said({ failure: AWAY, refusing: true })).map((line) => line.split(':')[0])).toEqual([
    'QRT-AUDIT-FULL',
    'QRT-AUDIT-UNSHIPPED',
  ]);
});
