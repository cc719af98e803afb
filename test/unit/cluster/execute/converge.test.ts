import { describe, expect, test } from 'vitest';
import { pauseAfter } from '../../../../src/cluster/execute/converge.js';

/** The moments at which a wait of that length observes the cluster, if each observation takes 20 ms. */
function observationsIn(waitMs: number): number[] {
  const moments = [];
  for (let waited = 0; waited < waitMs; waited += 20 + pauseAfter(20, waited)) moments.push(waited);
  return moments;
}

describe('the pause between two observations', () => {
  test.for([
    [0, 50],
    [500, 50],
    [2_000, 200],
    [3_600_000, 500],
  ] as const)('after a wait of %i ms is %i ms', ([waitedMs, pauseMs]) => {
    expect(pauseAfter(20, waitedMs)).toBe(pauseMs);
  });

  test('keeps a wait of a minute below 150 observations', () => {
    expect(observationsIn(60_000).length).toBeLessThan(150);
  });

  test('gives slow nodes time, up to three seconds', () => {
    expect([pauseAfter(1_200, 0), pauseAfter(60_000, 0)]).toEqual([1_000, 3_000]);
  });

  test('is not shortened by a clock that was set back', () => {
    expect(pauseAfter(20, -60_000)).toBe(50);
  });
});
