import { describe, expect, test } from 'vitest';
import { Entry } from '../../../src/constructs/index.js';

const USUAL = { port: 8200, isNamed: false };

describe('Entry.virtualIp', () => {
  test('tells machines the address, a router id, and which listener serves which port', () => {
    const entry = Entry.virtualIp('10.0.0.10');
    const reported = { address: '10.0.0.10', router_id: 10 };
    expect(entry.packages).toEqual(['keepalived']);
    expect(entry.seedFor(USUAL)).toEqual({ virtual_ip: { ...reported, port: 8200, node_port: 8200 } });
    expect(entry.seedFor({ port: 443, isNamed: true })).toEqual({
      virtual_ip: { ...reported, port: 443, node_port: 8204 },
    });
  });

  test('has a valid router id for an address that ends with 0, and takes another one', () => {
    expect(Entry.virtualIp('10.0.1.0').seedFor(USUAL).virtual_ip?.router_id).toBe(255);
    expect(Entry.virtualIp('10.0.1.10', { routerId: 11 }).seedFor(USUAL).virtual_ip?.router_id).toBe(11);
  });

  test.each([
    'vault.example.com',
    '10.0.0.10/24',
    '10.0.0.10:8200',
    'fd00::1',
    '127.0.0.1',
    '0.0.0.0',
    '224.0.0.18',
    '',
  ])('refuses the address "%s"', (address) =>
    expect(() => Entry.virtualIp(address)).toThrow('A virtual IP address is a free IPv4 address'),
  );

  test.each([0, 256, 1.5])('refuses the router id %d', (routerId) => {
    expect(() => Entry.virtualIp('10.0.0.10', { routerId })).toThrow('from 1 to 255');
  });
});

test('Entry.at needs nothing on the machines, whatever the port', () => {
  const entry = Entry.at('vault.example.com');
  expect([entry.packages, entry.seedFor({ port: 443, isNamed: true })]).toEqual([[], {}]);
});
