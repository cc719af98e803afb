import { BlockList } from 'node:net';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { bypassesProxy } from '../../../src/lib/proxy-agent.js';
import { AddressSet, isBefore, parseDuration, parseRange, periodOf, secondsOf } from '../../../src/schema/index.js';

test("durations are read as the engines read them, and Quorate's own options take one whole unit", () => {
  const texts = ['90', '1.5h', '1h30m', '200ms', '7d', '', '1h 30m', 'h', '-1s'];
  const refused = (count: number) => Array(count).fill(Number.NaN);
  expect(texts.map(parseDuration)).toEqual([90, 5400, 5400, 0.2, 604_800, ...refused(4)]);
  expect(texts.map(secondsOf)).toEqual([...refused(4), 604_800, ...refused(4)]);
  const seconds = fc.tuple(fc.nat(11), fc.constantFrom(1, 60, 3600, 86_400)).map(([count, unit]) => count * unit);
  fc.assert(
    fc.property(seconds, (count) => secondsOf(periodOf(count)) === count),
    { seed: 95 },
  );
});

test('a network contains the addresses that Node.js finds in it, and leading zeros are decimal', () => {
  const property = fc.property(fc.ipV4(), fc.nat(32), fc.ipV4(), (base, length, address) => {
    const list = new BlockList();
    list.addSubnet(base, length);
    const network = AddressSet.of([`${base}/${length}`]);
    return [base, address].every((one) => AddressSet.of([one]).without(network).isEmpty === list.check(one));
  });
  fc.assert(property, { seed: 95 });
  expect(parseRange('010.000.0.1')?.low).toBe(0x0a000001n);
});

test('versions compare by their first numbers, without suffixes and leading zeros', () => {
  const versions = ['1.9.9', '1.21.0+ent', '1.021.1-rc1', '1.21.2', 'latest'];
  expect(versions.map((one) => isBefore(one, '1.21.2', 3))).toEqual([true, true, true, false, false]);
  expect(versions.map((one) => isBefore(one, '1.21.2', 2))).toEqual([true, false, false, false, false]);
});

test('an exception from the proxy can have a port, capitals or an IPv6 address', () => {
  expect([443, 8443].map((port) => bypassesProxy('a.example', '.Example:8443', port))).toEqual([false, true]);
  expect(['::1', '[::1]:443', '::2'].map((name) => bypassesProxy('::1', name, 443))).toEqual([true, true, false]);
});
