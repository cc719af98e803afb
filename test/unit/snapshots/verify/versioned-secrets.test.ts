import { expect, test } from 'vitest';
import { generationScan } from '../../../../src/snapshots/verify/archive.js';
import { VersionedSecrets } from '../../../../src/snapshots/verify/versioned-secrets.js';
import { stateOf } from '../../../support/snapshots/storage.js';

const id = (digit: string) =>
  `${digit.repeat(8)}-${digit.repeat(4)}-${digit.repeat(4)}-${digit.repeat(4)}-${digit.repeat(12)}`;
const WHOLE = ['salt', 'policy/metadata', 'archive/metadata', 'metadata/abc', 'versions/0a1/b2'];

function unreadable(entries: Readonly<Record<string, string>>) {
  const secrets = new VersionedSecrets();
  const scan = generationScan((key) => secrets.note(key));
  const state = stateOf(entries);
  for (let at = 0; at < state.length; at += 1_000) scan.push(state.subarray(at, at + 1_000));
  return secrets.unreadable;
}

/** Entries of an engine, each with a value of this size. */
const engine = (mount: string, names: readonly string[], before = '', size = 10) =>
  Object.fromEntries(names.map((name) => [`${before}logical/${mount}/${id('e')}/${name}`, 'x'.repeat(size)]));
const without = (name: string) => WHOLE.filter((one) => one !== name);

test('a key-value engine that lacks what its entries are named by cannot be read by another node', () => {
  expect(unreadable(engine(id('a'), WHOLE))).toEqual([]);
  expect(unreadable(engine(id('a'), without('salt')))).toEqual([{ namespace: null, mount: id('a') }]);
  expect(unreadable(engine(id('a'), without('policy/metadata')))).toEqual([{ namespace: null, mount: id('a') }]);
  expect(unreadable(engine(id('b'), without('salt'), 'namespaces/n1/'))).toEqual([{ namespace: 'n1', mount: id('b') }]);
});

test('it is found by its large secrets, too, and beside others', () => {
  const entries = { ...engine(id('a'), WHOLE, '', 200_000), ...engine(id('b'), ['versions/0a1/b2'], '', 900_000) };
  expect(unreadable(entries)).toEqual([{ namespace: null, mount: id('b') }]);
});

test('an engine without secrets, and one of version 1 with such names, are none', () => {
  expect(unreadable(engine(id('a'), ['upgrading', 'salt']))).toEqual([]);
  expect(unreadable({ [`logical/${id('a')}/app/metadata/x`]: '1', [`logical/${id('a')}/versions/x`]: '1' })).toEqual(
    [],
  );
});
