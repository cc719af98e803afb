import { expect, test } from 'vitest';
import { assertKeyElsewhere } from '../../../../src/operations/reboot/guard.js';

const holding = (generation: number, has_keys = true) => ({ has_keys, state: { generation } });

test.each([
  [holding(2), undefined],
  [holding(1), 'QRT-SEAL-KEY-ALONE'],
  [holding(2, false), 'QRT-SEAL-KEY-ALONE'],
])('with the other nodes silent and %j, the reboot of a holder gives %s', async (other, code) => {
  const seals = new Map([
    ['a', holding(2)],
    ['b', other],
  ]);
  const agent = async (id: string) =>
    seals.has(id) ? { status: async () => ({ peer_seal: seals.get(id) }) } : Promise.reject();
  const context = { access: { platform: { agent } }, spec: { environment: 'prod' } } as never;
  expect(await assertKeyElsewhere(context, { wanted: ['a', 'b', 'c'] }, ['a']).catch((error) => error.code)).toBe(code);
});
