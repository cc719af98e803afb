import { expect, test } from 'vitest';
import { automaticReboots } from '../../../../../src/operations/health/checks/project/automatic-reboots.js';

test.each([
  ['now +0000', null, 0],
  ['now +0000', '02:00 +0000', 1],
  ['02:00 +0000', '02:30 +0000', 0],
  ['02:00 +0000', '03:00 +0100', 1],
  ['02:00 +0000', '21:00 -0500', 1],
  ['23:55 +0000', '00:10 +0000', 1],
])('reboots at %s and %s give %i warnings', (one, other, warnings) => {
  expect(
    automaticReboots(
      'prod',
      new Map([
        ['a', one],
        ['b', other],
      ]),
    ),
  ).toHaveLength(warnings);
});
