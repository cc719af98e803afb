import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { status } from '../../../../src/agent/commands/status.js';
import { EngineError } from '../../../../src/engine/index.js';
import { type FakeEngine, fakeNode } from '../../../support/agent/fake-node.js';
import { CONFIGURATION } from '../../../support/agent/machine.js';
import { Authority } from '../../../support/engine/authority.js';

const LEADER = { is_self: false, leader_address: 'https://a.test:8200', raft_applied_index: 118 };
const AHEAD = new EngineError('GET', 'sys/seal-status', 500, [
  'barrier seal type of "shamir" does not match loaded type of "transit"',
]);

/** What the agent reports about an engine with these answers. */
async function engineOf(answers: FakeEngine, performance_multiplier = 1) {
  const { node } = fakeNode(answers);
  node.memory.update({ configuration: { ...CONFIGURATION, performance_multiplier } });
  await node.supervisor.start();
  const { pem } = await Authority.create('test authority');
  for (const file of [node.home.tls.certificate, node.home.tls.serverCa]) writeFileSync(file, pem);
  return (await status(node)).engine;
}

it('tells a follower that already has the new seal from a sealed one, though only sys/leader answers', async () => {
  const ahead = { health: async () => ({ code: 500 }), sealStatus: () => Promise.reject(AHEAD) };
  const follower = await engineOf({ ...ahead, leader: async () => LEADER });
  expect(follower).toMatchObject({ sealed: false, seal_type: 'transit', migration: true, applied_index: 118 });
  const sealed = new EngineError('GET', 'sys/leader', 503, ['OpenBao is sealed']);
  expect(await engineOf({ ...ahead, leader: () => Promise.reject(sealed) })).toMatchObject({ sealed: null });
});

it('tells how large the file with the data is, once there is one', async () => {
  const { node } = fakeNode({});
  expect(await status(node, false)).not.toHaveProperty('data_bytes');
  mkdirSync(node.home.data, { recursive: true });
  writeFileSync(join(node.home.data, 'vault.db'), 'x'.repeat(4_096));
  expect(await status(node, false)).toMatchObject({ data_bytes: 4_096 });
});

it('does not take any other error for a new seal', async () => {
  const broken = new EngineError('GET', 'sys/seal-status', 500, ['no storage']);
  const answers = { health: async () => ({ code: 500 }), sealStatus: () => Promise.reject(broken) };
  expect(await engineOf({ ...answers, leader: async () => LEADER })).toMatchObject({ sealed: null, seal_type: null });
});

it('believes the health and not the seal status of a follower whose storage was moved back to Shamir', async () => {
  const body = { initialized: true, sealed: false, standby: true, version: '2.5.5', cluster_id: 'the cluster' };
  const seal = { type: 'transit', initialized: true, sealed: true, t: 0, n: 0, progress: 0, version: '2.5.5' };
  const engine = await engineOf({
    health: async () => ({ code: 429, body }),
    sealStatus: async () => ({ ...seal, migration: false, removed_from_cluster: false }),
    leader: async () => LEADER,
  });
  expect(engine).toMatchObject({ sealed: false, seal_type: 'transit', shares: 0, cluster_id: 'the cluster' });
});

it.for([
  [1, null],
  [2, 200],
  [10, 200],
] as const)('with the performance multiplier %i an answer after 1.5 s counts as %s', async ([multiplier, code]) => {
  const health = async ({ deadlineMs = 0 } = {}) => {
    // The agent's callers give up after five seconds.
    if (deadlineMs < 1_500 || deadlineMs > 4_000) throw new Error(`no answer within ${deadlineMs} ms`);
    return { code: 200 };
  };
  const answers = { health, sealStatus: async () => ({ sealed: false }), leader: async () => LEADER };
  expect((await engineOf(answers, multiplier)).health_code).toBe(code);
});
