import { expect, it } from 'vitest';
import { assertAddress, assertFit } from '../../../../src/platforms/machines/requirements.js';

const found = { system: 'debian 12', architecture: 'amd64', caller: '10.1.0.9', addresses: ['10.0.0.5', '1.2.3.4'] };
const expected = { name: 'prod-a', address: '10.0.0.5', architecture: 'amd64', operators: ['10.1.0.0/24'] } as const;

it.each(['debian 12', 'debian 13', 'ubuntu 24.04', 'ubuntu 26.04'])('takes a server with %s', (system) => {
  expect(() => assertFit({ ...found, system }, expected)).not.toThrow();
});

it.each([
  [{ system: 'ubuntu 22.04' }, /runs ubuntu 22\.04; expected debian 12, debian 13, ubuntu 24\.04/],
  [{ architecture: 'arm64' }, /arm64, and the image is for amd64/],
  [{ addresses: ['192.168.0.4'] }, /its engine could not listen there/],
  [{ caller: '10.1.1.9' }, /sees this host as 10\.1\.1\.9/],
  [{ caller: 'fe80::1' }, /sees this host as fe80::1/],
])('refuses one with %j', (other, message) => {
  expect(() => assertFit({ ...found, ...other }, expected)).toThrow(message);
});

it('refuses an address that is none, or that other members could not reach', () => {
  expect(() => assertAddress('prod-a', '10.0.0.5', ['10.0.0.0/24'])).not.toThrow();
  expect(() => assertAddress('prod-a', '203.0.113.5', ['0.0.0.0/0'])).not.toThrow();
  expect(() => assertAddress('prod-a', '', ['10.0.0.0/24'])).toThrow(/expected an IPv4 address/);
  expect(() => assertAddress('prod-a', '10.0.0.5/24', ['10.0.0.0/24'])).toThrow(/without a prefix length/);
  expect(() => assertAddress('prod-a', '203.0.113.5', ['10.0.0.0/8'])).toThrow(/only admit members from 10\./);
});
