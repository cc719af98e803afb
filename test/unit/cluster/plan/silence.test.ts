import { expect, test } from 'vitest';
import type { ObservedNode } from '../../../../src/cluster/model/index.js';
import { noteObservation } from '../../../../src/cluster/plan/index.js';
import { EMPTY, NOW, node, plus, running } from '../builders.js';

const OLD = ['a-1', 'b-1', 'c-1'];

function silentSince(configuration: ObservedNode['configuration']): number | null | undefined {
  const booted = node('a-2', { ...EMPTY, process: 'stopped', healthCode: null }, { configuration });
  return noteObservation(plus(running(OLD), booted), NOW).nodes['a-2']?.silentSince;
}

test('an engine counts as silent from the first observation without its answer', () => {
  expect(silentSince('current')).toBe(NOW);
});

test('an engine is not silent before it is configured: a snapshot that takes a minute may come first', () => {
  expect(silentSince('none')).toBeNull();
});
