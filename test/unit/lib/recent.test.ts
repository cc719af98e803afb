import { expect, onTestFinished, test, vi } from 'vitest';
import { Recent } from '../../../src/lib/index.js';

test('a result is used again until it is old or unusable, and a failure never', async () => {
  let [now, made] = [0, 0];
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => now);
  onTestFinished(() => clock.mockRestore());
  const recent = new Recent<number>(100, (value) => value !== 3);
  const get = (key = 'a') => recent.of(key, async () => ++made);
  await expect(recent.of('a', () => Promise.reject(new Error('failed')))).rejects.toThrow('failed');
  expect([await get(), await get(), await get('b')]).toEqual([1, 1, 2]);
  now = 100;
  expect([await get(), await get(), await get()]).toEqual([3, 4, 4]);
});
