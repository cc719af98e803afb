import { describe, expect, it } from 'vitest';
import {
  freeBytes,
  gainOf,
  inOrder,
  isWorthIt,
  type Storage,
  wholeLog,
} from '../../../../src/operations/compact/gain.js';

const MIB = 1024 ** 2;

/** Three nodes with files of these sizes in MiB, of which b leads. */
function storage(sizes: readonly (number | null)[], free: number | null): Storage {
  const files = [...'abc'].map((slot, index) => {
    const size = sizes[index] ?? null;
    return { node: `${slot}-0000000${index + 1}`, slot, bytes: size === null ? null : size * MIB };
  });
  return { files, leader: 'b-00000002', isLogWhole: false, free: free === null ? null : free * MIB };
}
const worth = (seen: Storage) => seen.files.filter((file) => isWorthIt(file, seen)).map(({ slot }) => slot);

describe('a data file', () => {
  it('gives back what it has beyond the data of the leader', () => {
    const seen = storage([300, 200, 50], 160);
    expect(seen.files.map((file) => (gainOf(file, seen) ?? 0) / MIB)).toEqual([260, 160, 10]);
  });

  it('is worth a new machine if a tenth of it and 32 MiB are free', () => {
    expect(worth(storage([1_000, 1_000, 1_000], 99))).toEqual([]);
    expect(worth(storage([1_000, 1_000, 1_000], 100))).toEqual(['a', 'b', 'c']);
    expect(worth(storage([40, 40, 40], 31))).toEqual([]);
    expect(worth(storage([40, 40, 40], 32))).toEqual(['a', 'b', 'c']);
  });

  it('is left alone if it is new, and the engine has just enlarged it by 16 MiB', () => {
    expect(worth(storage([17.01, 2, 18.14], 0.5))).toEqual([]);
  });

  it('is left alone once its node is new, so that an interrupted run goes on with the others', () => {
    expect(worth(storage([40, 200, 200], 160))).toEqual(['b', 'c']);
    expect(worth(storage([40, 40, 200], 0))).toEqual(['c']);
  });

  it('is left alone while a new node would go through the whole log', () => {
    expect(worth({ ...storage([200, 200, 200], 160), isLogWhole: true })).toEqual([]);
  });

  it('is presumed to be worth it while that cannot be told', () => {
    expect(worth(storage([30, 30, 30], null))).toEqual(['a', 'b', 'c']);
    expect(worth(storage([null, 200, 200], 0))).toEqual(['a']);
  });
});

it('replaces followers first and the leader last', () => {
  expect(inOrder(storage([1, 1, 1], 0)).map(({ slot }) => slot)).toEqual(['a', 'c', 'b']);
});

it('reads the free pages of the data, and not those of the log', () => {
  const metrics = [
    '# TYPE vault_raft_storage_bolt_freelist_free_pages gauge',
    'vault_raft_storage_bolt_freelist_free_pages{cluster="vault",database="logstore"} 7',
    'vault_raft_storage_bolt_freelist_free_pages{cluster="vault",database="fsm"} 1.5e+03',
  ].join('\n');
  expect(freeBytes(metrics)).toBe(1_500 * 4_096);
  expect(freeBytes('vault_core_unsealed 1')).toBeNull();
});

it('knows which engines shorten their log only by themselves, and so later', () => {
  expect(wholeLog({ name: 'vault', version: '1.21.1' })).toBe(10_240);
  expect(wholeLog({ name: 'openbao', version: '2.6.2' })).toBe(10_240);
  expect(wholeLog({ name: 'openbao', version: '2.7.2' })).toBe(18_432);
});
