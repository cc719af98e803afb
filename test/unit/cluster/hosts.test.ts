import { expect, test } from 'vitest';
import { toleranceInHosts } from '../../../src/cluster/model/hosts.js';

test.each([
  [3, 'abc', 1],
  [4, 'aabc', 0],
  [5, 'aabbc', 1],
  [6, 'aabbcc', 1],
  [4, 'abcd', 1],
  [5, 'abcde', 2],
  [6, 'aabcde', 1],
  [3, 'ab', 0],
  [3, 'a', -1],
  [5, 'aa', -1],
])('%i voters, of which those on the hosts %s are live, tolerate the loss of %i hosts', (voters, hosts, tolerance) => {
  expect(toleranceInHosts(voters, [...hosts])).toBe(tolerance);
});

test('voters without a host fail one by one', () => {
  expect(toleranceInHosts(6, Array(6).fill(undefined))).toBe(2);
});
