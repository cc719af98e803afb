import { expect, test } from 'vitest';
import { lockOut } from '../../../src/agent/prepare/networks.js';

const wanted = { operators: ['10.1.0.0/24'], members: ['10.2.0.0/24'], balancers: [] };

test.each([
  [{ operators: ['10.1.0.9'], members: ['10.2.0.5'] }, null],
  [{ operators: ['10.9.0.9', '10.1.0.9'], members: [] }, null],
  [{ operators: ['10.9.0.9'], members: [] }, 'it sees this deploy at 10.9.0.9, which is not in the new operators'],
  [{ operators: ['10.1.0.9'], members: ['10.2.0.5', '10.3.0.5'] }, 'the member 10.3.0.5 is not in the new members'],
])('a machine with the connections %j answers new networks with %s', (peers, obstacle) => {
  expect(lockOut(wanted, peers)).toBe(obstacle);
});
