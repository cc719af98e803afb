import { describe, expect, test } from 'vitest';
import { DiskGuard } from '../../../../src/agent/disk/guard.js';

const S = 1_000;

/** A guard of a disk that has been silent since the time 0. */
function guarding(isReady: () => boolean) {
  const ended: number[] = [];
  let now = 0;
  const probe = { ask: () => undefined, silentFor: (at: number) => at };
  const succession = { isReady: async () => isReady(), end: async () => void ended.push(now) };
  const guard = new DiskGuard(probe, succession);
  const until = async (seconds: number) => {
    for (; now < seconds * S; now += S) await guard.poll(now);
  };
  return { ended, until };
}

describe('the engine of a leader whose disk does not answer', () => {
  test('is ended after six seconds', async () => {
    const { ended, until } = guarding(() => true);
    await until(7);
    expect(ended).toEqual([6 * S]);
  });

  test('is left alone for as long as the others could not lead', async () => {
    let isReady = false;
    const { ended, until } = guarding(() => isReady);
    await until(60);
    expect(ended).toEqual([]);
    isReady = true;
    await until(61);
    expect(ended).toEqual([60 * S]);
  });
});
