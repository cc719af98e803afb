import { expect, test } from 'vitest';
import { snapshots } from '../../../../src/operations/health/checks/snapshots.js';
import { foundBy } from '../../../support/health.js';

const NOW = Date.parse('2030-01-01T12:00:00Z');
const hourly = {
  environment: 'lab',
  snapshots: { every: 3600, keep: { hourly: 24, daily: 7, weekly: 4 }, storage: null },
};
const newestAt = (newest: string | null, failure: { at: string; reason: string } | null = null) => ({
  newest,
  size: null,
  duration_ms: null,
  failure,
  uncopied: null,
  copy_failure: null,
});

const found = (spec: object, state: object | null) =>
  foundBy(snapshots, { spec, report: { snapshots: state }, observation: { nodes: [] }, now: NOW });

test('one missed snapshot may be due to a leader change, two are a problem', async () => {
  expect(await found(hourly, newestAt('2030-01-01T10:05:00Z'))).toEqual([]);
  expect(await found(hourly, newestAt('2030-01-01T09:50:00Z'))).toMatchObject([{ code: 'QRT-SNAPSHOT-STALE' }]);
});

test('the reason for the last failure is reported', async () => {
  const failure = { at: '2030-01-01T11:59:00Z', reason: 'the disk is full' };
  const [problem] = await found(hourly, newestAt(null, failure));
  expect(problem?.message).toContain('the disk is full');
});

test('nothing is reported without a schedule, or without a leader that could tell', async () => {
  expect(await found({ ...hourly, snapshots: null }, newestAt(null))).toEqual([]);
  expect(await found(hourly, null)).toEqual([]);
});

test('snapshots that wait for a copy are reported with the reason', async () => {
  const waiting = { at: '2030-01-01T11:59:00Z', reason: 'answered 503' };
  const state = { ...newestAt('2030-01-01T11:05:00Z'), uncopied: 2, copy_failure: waiting };
  expect(await found(hourly, state)).toMatchObject([
    { code: 'QRT-SNAPSHOT-UNCOPIED', message: expect.stringContaining('answered 503') },
  ]);
});

test('secrets that only the leader can read are reported with what to do', async () => {
  const state = { ...newestAt('2030-01-01T11:05:00Z'), unsaved: 1 };
  expect(await found(hourly, { ...state, unsaved: 0 })).toEqual([]);
  expect(await found(hourly, state)).toMatchObject([{ code: 'QRT-SECRETS-UNSAVED' }]);
});

test('a snapshot without a recovery record is a warning with the reason', async () => {
  const record_failure = { at: '2030-01-01T11:59:00Z', reason: 'a rekey is not finished' };
  expect(await found(hourly, { ...newestAt('2030-01-01T11:59:00Z'), record_failure })).toMatchObject([
    { code: 'QRT-SNAPSHOT-UNRECORDED', severity: 'warning', message: expect.stringContaining(record_failure.reason) },
  ]);
});

test('so are older snapshots that no record opens', async () => {
  const unrecorded = ['20291231T100000Z-7', '20291230T100000Z-5'];
  expect(await found(hourly, { ...newestAt('2030-01-01T11:59:00Z'), unrecorded })).toMatchObject([
    { code: 'QRT-SNAPSHOT-UNRECORDED', severity: 'warning', message: expect.stringMatching(/2 retained.*Z-7$/) },
  ]);
});
