import { expect, test } from 'vitest';
import { newestFirst, superfluous } from '../../../src/snapshots/index.js';

const NOW = Date.parse('2030-01-01T12:30:00Z');

function snapshot(hoursFromNow: number, index: number) {
  const taken = new Date(NOW + hoursFromNow * 3_600_000).toISOString();
  return { id: `${taken.replace(/[-:]|\.\d+/g, '')}-${index}`, kind: 'scheduled', taken } as const;
}

test('a snapshot that is dated in the future comes after those that were taken since', () => {
  const [before, future, since] = [snapshot(-2, 10), snapshot(9_000, 20), snapshot(-1, 30)];
  expect(newestFirst([before, future, since], NOW)).toEqual([since, future, before]);
});

test('a clock that is behind does not make an older snapshot the latest', () => {
  const all = [snapshot(2, 30), snapshot(1, 20), snapshot(-1, 10)];
  expect(newestFirst(all.toReversed(), NOW)).toEqual(all);
});

test('a snapshot that is dated in the future is kept, and makes no other expire', () => {
  const [old, newest, future] = [snapshot(-2, 10), snapshot(-1, 30), snapshot(9_000, 20)];
  expect(superfluous([old, newest, future], { hourly: 1, daily: 0, weekly: 0 }, NOW)).toEqual([old]);
});
