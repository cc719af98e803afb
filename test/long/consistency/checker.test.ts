import { rmSync } from 'node:fs';
import { expect, test } from 'vitest';
import { HAS_GO } from '../../support/agent/go.js';
import { checkHistory, type Request } from '../../support/consistency/history.js';

type Row = readonly [Request['kind'], Request['outcome'], value: string, version: number, expected?: number];

const FIRST: Row = ['write', 'ok', 'a', 1];
const CASES: readonly (readonly [string, string, readonly Row[]])[] = [
  ['a read of the last write', 'Ok', [FIRST, ['read', 'ok', 'a', 1]]],
  ['a stale read', 'Illegal', [FIRST, ['write', 'ok', 'b', 2], ['read', 'ok', 'a', 1]]],
  ['a lost write', 'Illegal', [FIRST, ['write', 'ok', 'b', 1]]],
  ['a timeout that never happens', 'Ok', [FIRST, ['write', 'unknown', 'b', 0], ['write', 'ok', 'c', 2]]],
  [
    'a timeout that happens late',
    'Ok',
    [FIRST, ['write', 'unknown', 'b', 0], ['read', 'ok', 'a', 1], ['read', 'ok', 'b', 2]],
  ],
  [
    'a write that happens twice',
    'Illegal',
    [
      ['write', 'unknown', 'a', 0],
      ['read', 'ok', 'a', 1],
      ['read', 'ok', 'a', 2],
    ],
  ],
  ['a compare-and-set on an old version', 'Illegal', [FIRST, ['cas', 'ok', 'b', 2, 0]]],
  ['a rejection without a reason', 'Illegal', [FIRST, ['cas', 'rejected', 'b', 0, 1]]],
];

test.runIf(HAS_GO).each(CASES)('%s is %s', async (_, expected, rows) => {
  const history = rows.map(([kind, outcome, value, version, expect = 0], at) => ({
    ...{ client: at, key: 'key', kind, outcome, value, version, expect },
    ...{ call: 10 * at, return: 10 * at + 5 },
  }));
  const { result, kept } = await checkHistory(history);
  if (kept) rmSync(kept, { recursive: true });
  expect(result).toBe(expected);
});
