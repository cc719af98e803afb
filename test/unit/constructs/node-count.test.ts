import { describe, expect, it } from 'vitest';
import { slotsFor } from '../../../src/constructs/ha-cluster.js';

describe('the slots of a cluster', () => {
  it.each([
    [1, 'a'],
    [3, 'abc'],
    [5, 'abcde'],
    [7, 'abcdefg'],
  ])('for %d nodes are %s', (nodes, slots) => {
    expect(slotsFor(nodes).join('')).toBe(slots);
  });

  it('of a smaller cluster are the first ones of a larger cluster, so scaling down removes the last', () => {
    expect(slotsFor(7).slice(0, 5)).toEqual(slotsFor(5));
  });

  it('do not exist for an even number of nodes, which tolerates no more losses than one node less', () => {
    expect(() => slotsFor(4)).toThrow('use 3 or 5');
  });

  it('do not exist for more than seven nodes', () => {
    expect(() => slotsFor(9)).toThrow('More than 7 voters');
  });

  it('do not exist for anything but a positive whole number', () => {
    for (const nodes of [0, -3, 1.5, Number.NaN]) expect(() => slotsFor(nodes)).toThrow('Give a whole number');
  });
});
