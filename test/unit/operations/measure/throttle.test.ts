import { expect, test, vi } from 'vitest';
import { Throttle } from '../../../../src/operations/measure/throttle.js';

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
