import { expect, test } from 'vitest';
import { type Observation, virtualIpOf } from '../../../../src/cluster/index.js';
import { endpoint } from '../../../../src/operations/health/checks/endpoint.js';
import { foundBy } from '../../../support/health.js';

const ADDRESS = '10.0.0.10';

function node(id: string, holds: boolean, { address = ADDRESS, code = 429 } = {}) {
  const status = { identity: { virtual_ip: { address } }, holds_virtual_ip: holds, admitted: true };
  return { machine: { id, state: 'running' }, status: { ...status, engine: { health_code: code } } };
}

async function notify(...nodes: object[]) {
  const observation = { nodes, observed: { opState: { joining: null } } } as unknown as Observation;
  const report = virtualIpOf({ balancer_address: ADDRESS, port: null }, observation);
  const problems = await foundBy(endpoint, { spec: { members: {}, balancer_address: null }, observation, report });
  return { holders: report.virtual_ip?.holders, codes: problems.map(({ code }) => code) };
}

test('one holder is no problem, also beside the holder of a former address', async () => {
  const former = node('c', true, { address: '10.0.0.9' });
  expect(await notify(node('a', false), node('b', true), former)).toEqual({ holders: ['b'], codes: [] });
});

test('two holders are reported, and none while a node serves', async () => {
  expect((await notify(node('a', true), node('b', true))).codes).toEqual(['QRT-VIRTUAL-IP-SPLIT']);
  expect((await notify(node('a', false), node('b', false))).codes).toEqual(['QRT-VIRTUAL-IP-FREE']);
});

test('no holder is no problem of its own while all are sealed, or one that may hold it is silent', async () => {
  expect((await notify(node('a', false, { code: 503 }))).codes).toEqual([]);
  expect((await notify(node('a', false), { machine: { id: 'b', state: 'unknown' }, status: null })).codes).toEqual([]);
});

test('a cluster without a virtual IP address has nothing of it in its status', async () => {
  expect(await notify({ machine: { id: 'a' }, status: { identity: {} } })).toEqual({ holders: undefined, codes: [] });
});
