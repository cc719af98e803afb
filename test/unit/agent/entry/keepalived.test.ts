import { describe, expect, test } from 'vitest';
import { cardFor, priorityOf } from '../../../../src/agent/entry/keepalived.js';

const card = (...cidrs: string[]) =>
  cidrs.map((cidr) => ({ address: cidr.replace(/\/.*/, ''), family: 'IPv4' as const, cidr }));

describe('the network card of a virtual IP address', () => {
  const cards = { lo: card('127.0.0.1/8'), eth0: card('10.1.0.5/24'), eth1: card('10.2.0.5/24') };

  test.each([
    ['10.1.0.10', 'eth0'],
    ['10.2.0.10', 'eth1'],
    ['10.3.0.10', 'eth0'],
  ])('for %s is %s', (address, expected) => {
    expect(cardFor(address, '10.1.0.5', cards)).toBe(expected);
  });

  test('is that of the node when two cards are in its network, and is named without a label', () => {
    expect(cardFor('10.1.0.10', '10.1.0.6', { ...cards, 'eth2:1': card('10.1.0.6/24') })).toBe('eth2');
  });

  test('does not depend on where the address was left behind', () => {
    expect(cardFor('10.2.0.10', '10.1.0.5', { ...cards, eth0: card('10.1.0.5/24', '10.2.0.10/32') })).toBe('eth1');
  });

  test.each(['10.1.0.5', '10.2.0.5'])('is refused for %s, which the machine has', (address) => {
    expect(() => cardFor(address, '10.1.0.5', cards)).toThrow('is an address of this machine');
  });

  test('is not guessed before the machine has its own address', () => {
    expect(() => cardFor('10.2.0.10', '10.9.0.5', cards)).toThrow("no network card has this machine's address");
  });
});

test('priorities differ within a network, and are none of the two that VRRP reserves', () => {
  const priorities = Array.from({ length: 251 }, (_, index) => priorityOf(`10.0.0.${index + 1}`));
  expect(new Set(priorities).size).toBe(251);
  expect([Math.min(...priorities), Math.max(...priorities)]).toEqual([2, 252]);
});
