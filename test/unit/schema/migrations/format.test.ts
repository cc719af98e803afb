import fc from 'fast-check';
import { expect, test } from 'vitest';
import { upgrade } from '../../../../src/schema/index.js';
import type { Migration } from '../../../../src/schema/migrations/format.js';

function noting(name: string): Migration {
  return ({ ran }) => ({ ran: `${ran} ${name}` });
}

const FORMAT = {
  version: 10,
  migrations: { 10: [noting('d')], 1: [noting('a'), noting('b')], 9: [noting('c')] },
};

test.each([
  [1, 'ran a b c d'],
  [2, 'ran c d'],
  [9, 'ran c d'],
  [10, 'ran d'],
])('data of version %i gets the migrations of its own and of all later versions, in order', (version, ran) => {
  expect(upgrade(FORMAT, { ran: 'ran' }, version, 'toy')).toEqual({ ran });
});

test('data of any higher version is refused with the fix', () => {
  const property = fc.property(fc.integer({ min: 11 }), (version) => {
    const refusal = { code: 'QRT-OLDER-QUORATE', fix: expect.stringContaining('npm ci') };
    expect(() => upgrade(FORMAT, {}, version, 'toy')).toThrow(expect.objectContaining(refusal));
  });
  fc.assert(property, { seed: 82 });
});
