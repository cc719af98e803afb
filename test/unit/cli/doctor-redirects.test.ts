import { expect, test } from 'vitest';
import { checkRedirects } from '../../../src/cli/doctor/redirects.js';

const findingsOf = (...addresses: (string | undefined)[]) =>
  checkRedirects({
    configuration: { locals: { quorate_hosts: addresses.map((api_address) => ({ listener: { api_address } })) } },
  });

test('doctor warns once of a URL to which standbys redirect clients', () => {
  expect(findingsOf('https://vault.example.com', 'https://vault.example.com', undefined)).toMatchObject([
    { result: 'warn', message: expect.stringContaining('redirect clients to https://vault.example.com. ') },
  ]);
});

test("doctor accepts a server's name, and a load balancer's port that leads to the agents", () => {
  expect(findingsOf('one.example.com', 'https://vault.example.com:8205', undefined)).toEqual([]);
});
