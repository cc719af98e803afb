import { writeFileSync } from 'node:fs';
import { expect, test, vi } from 'vitest';
import { metrics } from '../../../../src/agent/http/metrics.js';
import type { Node } from '../../../../src/agent/node.js';
import { fakeNode } from '../../../support/agent/fake-node.js';
import { CONFIGURATION } from '../../../support/agent/machine.js';
import { Authority } from '../../../support/engine/authority.js';

/** An admitted node that leads or follows, and whose engine answers its own login in this way. */
async function nodeThat(leads: boolean, asMember: () => unknown): Promise<Node> {
  const seal = { type: 'transit', initialized: true, sealed: false, n: 0, progress: 0, version: '2.7.2' };
  const engine = {
    health: async () => ({ code: leads ? 200 : 429, body: { sealed: false } }),
    sealStatus: async () => ({ ...seal, migration: false, removed_from_cluster: false }),
    leader: async () => ({ is_self: leads, leader_address: 'https://a.test:8200', raft_applied_index: 118 }),
  };
  const { node } = fakeNode(engine, { engine: { get: () => engine, asMember } as unknown as Node['engine'] });
  const release = { name: 'openbao', version: '2.7.2' } as const;
  node.memory.update({ admitted: true, configuration: { ...CONFIGURATION, engine: release } });
  await node.supervisor.start();
  const { pem } = await Authority.create('test authority');
  for (const file of [node.home.tls.certificate, node.home.tls.serverCa]) writeFileSync(file, pem);
  return node;
}

/** The client of an engine that allows a member to read these metrics. */
const allows = (text: string) => () => ({
  cert: () => ({ login: async () => ({ client_token: 'token' }) }),
  withToken: () => ({ metrics: async () => text }),
  close: async () => undefined,
});

test('tell what runs, how many nodes the stack has, and how much room the disk has', async () => {
  const text = await metrics(await nodeThat(false, allows('')));
  expect(text).toContain('\nquorate_engine_info{name="openbao",version="2.7.2"} 1\n');
  expect(text).toContain('\nquorate_ready 1\n');
  expect(text).toContain(`\nquorate_nodes_wanted ${CONFIGURATION.peers.length}\n`);
  const [free = 0, size = 0] = ['free', 'size'].map((what) =>
    Number(new RegExp(`^quorate_disk_${what}_bytes (\\d+)$`, 'm').exec(text)?.[1]),
  );
  expect(free).toBeGreaterThan(0);
  expect(size).toBeGreaterThan(free);
});

test('have the number of leases on the leader alone, and ask its engine once in five minutes', async () => {
  const asMember = vi.fn(allows('vault_expire_num_irrevocable_leases 1\nvault_expire_num_leases 1234\n'));
  const leader = await nodeThat(true, asMember);
  for (const _ of [1, 2]) expect(await metrics(leader)).toContain('\nquorate_leases 1234\n');
  expect(asMember).toHaveBeenCalledTimes(1);
  expect(await metrics(await nodeThat(false, asMember))).not.toMatch(/^quorate_leases /m);
  expect(asMember).toHaveBeenCalledTimes(1);
});

test.each([
  ['Vault', '_core_response_status_code{code="200",type="2xx"} 9', 0],
  [
    'Vault',
    '_core_response_status_code{code="500",type="5xx"} 2\nvault_core_response_status_code{code="502",type="5xx"} 3',
    5,
  ],
  ['OpenBao', '_audit_log_request_failure 3\nvault_audit_log_response_failure 1', 4],
])('have the number of requests that failed on the leader, as %s counts them', async (_, counts, failed) => {
  const text = await metrics(await nodeThat(true, allows(`vault_core_unsealed 1\nvault${counts}\n`)));
  expect(text).toContain(`\n# TYPE quorate_requests_failed counter\nquorate_requests_failed ${failed}\n`);
});

test('leave the leases out when the engine does not tell them, and have everything else', async () => {
  const refuses = () => {
    throw new Error('permission denied');
  };
  for (const answer of [refuses, allows('vault_core_unsealed 1\n')]) {
    const text = await metrics(await nodeThat(true, answer));
    expect(text).toContain('\nquorate_engine_active 1\n');
    expect(text).not.toMatch(/^quorate_leases /m);
  }
});
