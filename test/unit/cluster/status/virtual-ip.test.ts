import { expect, test } from 'vitest';
import type { Observation } from '../../../../src/cluster/index.js';
import { virtualIpOf, virtualIpProblems } from '../../../../src/cluster/status/virtual-ip.js';

const ADDRESS = '10.0.0.10';

function node(id: string, holds: boolean, { address = ADDRESS, code = 429 } = {}) {
  const status = { identity: { virtual_ip: { address } }, holds_virtual_ip: holds, admitted: true };
  return { machine: { id, state: 'running' }, status: { ...status, engine: { health_code: code } } };
}

function notify(...nodes: object[]) {
  const observation = { nodes } as unknown as Observation;
  const report = virtualIpOf({ balancer_address: ADDRESS, port: null }, observation);
  return { holders: report.virtual_ip?.holders, codes: virtualIpProblems(report, observation).map(({ code }) => code) };
}

test('one holder is no problem, also beside the holder of a former address', () => {
  const former = node('c', true, { address: '10.0.0.9' });
  expect(notify(node('a', false), node('b', true), former)).toEqual({ holders: ['b'], codes: [] });
});

test('two holders are reported, and none while a node serves', () => {
  expect(notify(node('a', true), node('b', true)).codes).toEqual(['QRT-VIRTUAL-IP-SPLIT']);
  expect(notify(node('a', false), node('b', false)).codes).toEqual(['QRT-VIRTUAL-IP-FREE']);
});

test('no holder is no problem of its own while all are sealed, or one that may hold it is silent', () => {
  expect(notify(node('a', false, { code: 503 })).codes).toEqual([]);
  expect(notify(node('a', false), { machine: { id: 'b', state: 'unknown' }, status: null }).codes).toEqual([]);
});

test('a cluster without a virtual IP address has nothing of it in its status', () => {
  expect(notify({ machine: { id: 'a' }, status: { identity: {} } })).toEqual({ holders: undefined, codes: [] });
});
