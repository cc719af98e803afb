import { expect, test } from 'vitest';
import { opensAnywhere } from '../../../../src/operations/adopt/compatibility.js';
import { votesAfter } from '../../../../src/operations/adopt/mixed-cluster.js';

const members = ['vault-1', 'vault-2', 'vault-3'].map((id) => ({ id, address: '', voter: true, healthy: true }));

test.each([
  [{}, '3 voters, of which 1 may fail (quorum 2)'],
  [{ joined: ['a-1', 'b-1', 'c-1'] }, '6 voters, of which 2 may fail (quorum 4)'],
  [{ left: ['vault-1', 'vault-2'] }, '1 voter, of which 0 may fail (quorum 1)'],
])('with %j the figures are "%s"', (change, figures) => {
  expect(votesAfter({ members }, change)).toBe(figures);
});

test('voters that share a server fail together', () => {
  const hosts = { 'vault-1': 'one', 'vault-2': 'two', 'vault-3': 'three', a: 'one', b: 'two', c: 'three' };
  const after = (...left: string[]) => votesAfter({ members, hosts }, { joined: ['a', 'b', 'c'], left });
  expect(after()).toBe('6 voters on 3 servers, of which 1 may fail (quorum 4)');
  expect(after('vault-1', 'vault-2')).toBe('4 voters on 3 servers, of which 0 may fail (quorum 3)');
});

test('an engine leads on any machine without audit devices, or with one that needs no file', () => {
  const file = (file_path: string) => ({ type: 'file', options: { file_path } });
  expect(opensAnywhere({})).toBe(true);
  expect(opensAnywhere({ 'own/': file('/var/log/vault/audit.log') })).toBe(false);
  expect(opensAnywhere({ 'net/': { type: 'socket', options: { address: 'logs:9090' } } })).toBe(false);
  expect(opensAnywhere({ 'own/': file('/var/log/vault/audit.log'), 'out/': file('STDOUT') })).toBe(true);
});
