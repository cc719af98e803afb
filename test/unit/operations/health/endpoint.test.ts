import { expect, test } from 'vitest';
import { type ClusterSpec, endpointUrl } from '../../../../src/cluster/index.js';
import { endpoint, unnamedServers } from '../../../../src/operations/health/checks/endpoint.js';
import { foundBy } from '../../../support/health.js';
import { observationOf } from '../../cluster/status/observation.js';

function specOf(slots: string, more: Partial<ClusterSpec> = {}): ClusterSpec {
  const each = <T>(of: (slot: string, index: number) => T) =>
    Object.fromEntries([...slots].map((slot, index) => [slot, of(slot, index)]));
  return {
    members: each((slot, index) => ({ slot, address: `10.0.0.${index + 1}:8210` })),
    hosts: each((slot) => ({ address: `${slot}.example.com` })),
    names: [...slots].map((slot) => `${slot}.example.com`),
    balancer_address: null,
    ...more,
  } as ClusterSpec;
}

test("the servers' own names are no endpoint", async () => {
  expect(await foundBy(endpoint, { spec: specOf('abc'), observation: observationOf(), report: {} })).toMatchObject([
    { code: 'QRT-NO-ENDPOINT', severity: 'notice', fix: expect.stringContaining('10.0.0.1, 10.0.0.2, 10.0.0.3') },
  ]);
});

test.each([
  ['vault.example.com', specOf('abc', { balancer_address: 'vault.example.com' })],
  ['all.example.com', specOf('abc', { names: ['a.example.com', 'all.example.com'] })],
  ['a.example.com', specOf('a')],
])('%s is one', (name, spec) => {
  expect([endpointUrl(spec), unnamedServers(spec)]).toEqual([`https://${name}:8200`, []]);
});
