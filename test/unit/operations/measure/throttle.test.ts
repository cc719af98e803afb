import { expect, test, vi } from 'vitest';
import { Throttle } from '../../../../src/operations/measure/throttle.js';
import type { Step } from '../../../../src/schema/index.js';

test.each([
  [[20, 20, 20, 20, 20], 200],
  [[900, 900, 900, 900], 200],
  [[300, 900, 900, 900, 900], 900],
  [[900, 900, 900, 900, 900], 2_000],
  [[900, 900, 900, 900, 900, 20], 200],
])('after requests of %j ms, a measurement pauses for %d ms', async (durations, pause) => {
  const throttle = new Throttle();
  let now = 0;
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => now);
  for (const ms of durations) await throttle.time(async () => (now += ms));
  clock.mockRestore();
  expect(throttle.pause(200)).toBe(pause);
});

test('a measurement pauses for a second during steps that clients do not notice, and is due when these end', () => {
  const throttle = new Throttle();
  const steps = (['join', 'open', 'admit', 'promote'] as const).map((type) => ({ type, node: 'a' }) as Step);
  expect(steps.map((step) => [throttle.follow(step), throttle.pause(200)])).toEqual([
    [false, 1_000],
    [false, 1_000],
    [true, 200],
    [false, 200],
  ]);
});
