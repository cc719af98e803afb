import fc from 'fast-check';
import { expect, test } from 'vitest';
import { assignSlots } from '../../../src/provider/resources/slots.js';

const host = (address: string, follower = false) => ({ address, node_addresses: [`node-${address}`], follower });
const holders = (slots: Record<string, string>) =>
  Object.entries(slots).map(([address, slot]) => ({ ...host(address), slot }));
const list = (addresses: string) => [...addresses].map((address) => host(address));
const XYZ = holders({ x: 'a', y: 'b', z: 'c' });

test('a first deploy assigns the slots of each site in the order of the list', () => {
  expect(assignSlots([host('z'), host('f', true), host('x')], [], [])).toEqual({ z: 'a', x: 'b', f: 'fa' });
});

test('no edit of the list moves a host that stays, and no slot is given twice', () => {
  const lists = fc.array(fc.shuffledSubarray([...'pqrstuvwxyz'], { minLength: 1, maxLength: 7 }), { minLength: 2 });
  const property = fc.property(lists, fc.boolean(), (edits, hasState) => {
    let before: Record<string, string> = {};
    for (const addresses of edits) {
      const after = assignSlots(list(addresses.join('')), hasState ? holders(before) : [], holders(before));
      expect(new Set(Object.values(after)).size).toBe(addresses.length);
      for (const address of addresses) expect(after[address]).toBe(before[address] ?? after[address]);
      before = after;
    }
  });
  fc.assert(property, { seed: 54 });
});

test('a new host replaces the one that left, and does not fill an older gap', () => {
  expect(assignSlots(list('wxy'), holders({ x: 'a', y: 'c', z: 'e' }), [])).toEqual({ x: 'a', y: 'c', w: 'e' });
});

test('servers that get other names keep their slots by their node addresses', () => {
  const renamed = list('zyx').map((one) => ({ ...one, address: `${one.address}.example.com` }));
  expect(assignSlots(renamed, XYZ, [])).toEqual({ 'x.example.com': 'a', 'y.example.com': 'b', 'z.example.com': 'c' });
});

test('the state counts before a store that is out of date', () => {
  expect(assignSlots(list('zyx'), XYZ, holders({ z: 'a', x: 'c' }))).toEqual({ x: 'a', y: 'b', z: 'c' });
});

test('hosts that return after a failed replacement get the slots of their running machines', () => {
  expect(assignSlots(list('zyx'), holders({ x: 'a', v: 'b', w: 'c' }), XYZ)).toEqual({ x: 'a', y: 'b', z: 'c' });
});

test('a host that changes its site gets a slot there', () => {
  expect(assignSlots([host('x', true), ...list('wyz')], XYZ, [])).toEqual({ x: 'fa', w: 'a', y: 'b', z: 'c' });
});
