import { expect, test } from 'vitest';
import { PluginCheck } from '../../../src/cluster/execute/plugin-check.js';
import type { ClusterAccess } from '../../../src/cluster/index.js';
import { namespaceRisk, readNamespaces } from '../../../src/cluster/namespaces.js';
import type { Observation } from '../../../src/cluster/observe/observe.js';
import { type EngineClient, EngineError } from '../../../src/engine/index.js';

const LOCKED = 'API access to this namespace has been locked by an administrator';

/** An engine with one mount, and with the namespace `team`, inside of which every request gets this error. */
function engineWith(status: number, message = 'internal error'): EngineClient {
  const refuse = () => Promise.reject(new EngineError('GET', 'sys/mounts', status, [message]));
  const inTeam = {
    answer: async () => ({ status, text: JSON.stringify({ errors: [message] }) }),
    mounts: { list: refuse },
    auth: { list: refuse },
  };
  const listing = JSON.stringify({ data: { key_info: { 'team/': {} } } });
  const root = {
    answer: async ({ path }: { path: string }) => ({ status: path === 'sys/namespaces' ? 200 : 400, text: listing }),
    mounts: { list: async () => ({ 'cloud/': { type: 'aws' } }) },
    auth: { list: async () => ({}) },
    inNamespace: (name: string): unknown => (name === '' ? root : inTeam),
  };
  return root as unknown as EngineClient;
}

test.each([429, 500, 503])(
  'a listing of namespaces that fails with %i is not taken for an empty one',
  async (status) => {
    await expect(readNamespaces(engineWith(status))).rejects.toMatchObject({ status });
  },
);

test.each([
  [403, 'permission denied'],
  [503, LOCKED],
])('a namespace that answers %i (%s) hides neither itself nor the mounts of others', async (status, message) => {
  const engine = engineWith(status, message);
  expect(await readNamespaces(engine)).toMatchObject([{ path: 'team/' }]);
  const agent = async () => ({ plugins: async () => ({ auth: [], secret: [] }) });
  const access = { platform: { agent }, logins: { as: async () => engine } } as unknown as ClusterAccess;
  const nodes = ['old', 'new'].map((id) => ({
    machine: { id, address: id, image: id },
    status: { engine: { release: { name: 'openbao' } } },
  }));
  const observed = { cluster: { active: 'old', membership: { servers: [{ id: 'old' }] } } };
  const observation = { observed, nodes } as unknown as Observation;
  expect(await new PluginCheck(access).missing(observation, ['new'])).toEqual(['aws (cloud/)']);
});

test('namespaces that could not be read are a risk, and an engine without any is none', () => {
  expect([namespaceRisk(null)?.code, namespaceRisk([])]).toEqual(['QRT-RISK-NAMESPACE-SEAL', null]);
});
