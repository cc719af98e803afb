import { expect, test } from 'vitest';
import { type ClusterSpec, destroyedUrlProblems, nodeUrlProblems } from '../../../src/cluster/index.js';
import type { PublishedUrl } from '../../../src/cluster/node-urls/read.js';
import { spec, THREE } from '../../support/cluster/spec/example.js';

const node = { machine_id: 'a-00000001', slot: 'a', address: '10.0.0.1:8210' };
/** As `init --hosts` writes it: no name and no load balancer. */
const SERVERS = {
  ...spec(THREE),
  names: null,
  balancer_address: null,
  members: { a: node },
  hosts: { a: { address: 'one.example.test' } },
} as unknown as ClusterSpec;
const published = (url: string, change: Partial<PublishedUrl> = {}) => ({
  urls: [
    {
      kind: 'issuer',
      path: 'identity/oidc/config',
      field: 'issuer',
      url,
      followsLeader: false,
      isUsed: true,
      ...change,
    } as const,
  ],
  unread: [],
});

test.each([
  ['https://10.0.0.1:8215/v1/x', 1, 1],
  ['https://a-00000001:8200', 1, 1],
  ['https://10.0.0.1:8200', 0, 1],
  ['https://ONE.example.test:8200/v1/{{issuer_id}}', 0, 1],
  ['https://10.0.0.11:8200', 0, 0],
  ['http://10.0.0.1/crl', 0, 0],
  ['https://', 0, 0],
])('%s is named %i times when the node is replaced, and %i times when its server leaves', (url, replaced, left) => {
  expect(destroyedUrlProblems(SERVERS, published(url), [{ ...node, serverStays: true }])).toHaveLength(replaced);
  expect(destroyedUrlProblems(SERVERS, published(url), [node])).toHaveLength(left);
});

test('an issuer is reported once it is used, and without an endpoint the fix begins with one', () => {
  const unset = (isUsed: boolean) => published('https://10.0.0.1:8215', { followsLeader: true, isUsed });
  expect(nodeUrlProblems(SERVERS, unset(false))).toEqual([]);
  expect(destroyedUrlProblems(SERVERS, unset(false), [node])).toEqual([]);
  expect(nodeUrlProblems(SERVERS, unset(true))).toMatchObject([
    { message: expect.stringContaining('every election'), fix: expect.stringContaining('Entry.at') },
  ]);
});

test('an unused issuer of a server that leaves is reported only if a person has set it', () => {
  const problems = (url: string) => destroyedUrlProblems(SERVERS, published(url, { isUsed: false }), [node]);
  expect(problems('https://10.0.0.1:8200')).toEqual([]);
  expect(problems('https://one.example.test:8200')).toHaveLength(1);
});

test('an issuer on a former server is reported once it is used', () => {
  const problems = (isUsed: boolean) => nodeUrlProblems(SERVERS, published('https://10.0.0.9:8200', { isUsed }));
  expect(problems(false)).toEqual([]);
  expect(problems(true)).toMatchObject([{ message: expect.stringContaining('no server of this cluster') }]);
});

test('a plan names the mounts that it could not read', () => {
  expect(destroyedUrlProblems(SERVERS, { urls: [], unread: ['pki/'] }, [node])[0]?.message).toContain('pki/');
});
