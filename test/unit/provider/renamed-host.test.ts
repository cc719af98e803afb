import { expect, test } from 'vitest';
import { isSameServer } from '../../../src/provider/renamed-host.js';

const login = (key: string | null) => ({
  user: null,
  port: null,
  identity_file: null,
  host_key: key && `ssh-ed25519 ${key}`,
});

test.each([
  ['10.0.0.1:8210', null, '10.0.0.1:8210', null, true],
  ['10.0.0.1:8210', 'A', '10.0.0.1:8210', 'A comment', true],
  ['10.0.0.1:8210', 'A', '10.0.0.1:8210', 'B', false],
  ['10.0.0.1:8210', 'A', '10.0.0.2:8210', 'A', false],
  ['10.0.0.21', 'A', '10.0.0.21', 'A', true],
  ['10.0.0.21', null, '10.0.0.21', null, false],
])('a server with %s and the key %s is the one with %s and %s: %s', (address, key, listed, listedKey, expected) => {
  const prior = { id: 'a-00000001', environment: 'prod', host: '10.0.0.1', address, login: login(key) };
  expect(isSameServer(prior, { host: 'vault-1', login: login(listedKey), node_addresses: [listed] })).toBe(expected);
});
