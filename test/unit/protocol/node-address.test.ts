import fc from 'fast-check';
import { expect, test } from 'vitest';
import { blocksOn, hostPortOf, ipOf, listenerOf, nodeAddress, nodeAt, PORTS } from '../../../src/schema/index.js';

const NAMES = Object.keys(PORTS) as (keyof typeof PORTS)[];
const OPTIONS = { seed: 58 };

test('every listener of a node leads back to that node, as a URL too', () => {
  const holds = fc.property(fc.ipV4(), fc.constantFrom(...NAMES), (ip, name) => {
    for (const address of [ip, ...blocksOn(ip)]) {
      expect(nodeAddress.parse(address)).toBe(address);
      expect(ipOf(address)).toBe(ip);
      expect(nodeAt(hostPortOf(address, name))).toBe(address);
      expect(nodeAt(`https://${hostPortOf(address, name)}/v1/sys/health`)).toBe(address);
    }
  });
  fc.assert(holds, OPTIONS);
});

test('two nodes on a server share no port with each other or with the endpoint', () => {
  const ports = ['10.0.0.1', ...blocksOn('10.0.0.1')].flatMap((one) => NAMES.map((name) => listenerOf(one, name).port));
  expect(new Set(ports).size).toBe(3 * NAMES.length);
  expect(ports.slice(0, NAMES.length)).toEqual(Object.values(PORTS));
});

test.each(['10.0.0.1:8200', '10.0.0.1:8211', '10.0.0.1:', '10.0.0.256', 'one:8210', '::1', ''])(
  '"%s" is no node address',
  (text) => {
    expect(nodeAddress.safeParse(text).success).toBe(false);
  },
);
