import { describe, expect, test } from 'vitest';
import { THIS_BUILD } from '../../../src/cluster/index.js';
import { assertNoOldAgentsAmong, type Environment, oldAgentsError } from '../../../src/environment/index.js';
import { oldAgents } from '../../../src/operations/health/checks/blockers.js';
import { assertAgentsFit } from '../../../src/operations/job/operate.js';
import { encodeJson } from '../../../src/state/index.js';
import { spec, THREE } from '../../support/cluster/spec/example.js';
import { foundBy } from '../../support/health.js';
import { MemoryStore } from '../../support/state/memory-store.js';

const [MEMBER] = THREE;
const OTHER = 'a-0000000f';
const BUILDS = {
  '0.1.0': undefined,
  '0.3.0': { version: '0.3.0', agent_revision: 5 },
  '0.4.0': { version: '0.4.0', agent_revision: 8 },
  'this version': THIS_BUILD,
};
const AGENTS = {
  old: async () => ({ identity: { role: 'member' } }),
  supported: async () => ({ identity: { role: 'member' }, observations: {} }),
  'seal server': async () => ({ identity: { role: 'seal' } }),
  silent: () => Promise.reject(new Error('no answer')),
};

/** An environment with one machine. */
async function deployed(build: keyof typeof BUILDS, id: string, state: string, agent: keyof typeof AGENTS) {
  const store = new MemoryStore();
  await store.put('cluster/spec', encodeJson({ ...spec(THREE), deployed_by: BUILDS[build] }));
  const platformClient = async () => ({ machines: async () => [{ id }], state: async () => state });
  const environment = { name: 'prod', store, platformClient, agent: async () => ({ status: AGENTS[agent] }) };
  return environment as unknown as Environment;
}

describe('after a deploy by', () => {
  test.each([
    ['0.1.0', MEMBER, 'running', 'silent'],
    ['0.3.0', MEMBER, 'stopped', 'silent'],
    ['0.3.0', OTHER, 'running', 'old'],
    ['0.4.0', OTHER, 'running', 'old'],
  ] as const)('%s, the machine %s is refused (%s, agent: %s)', async (build, id, state, agent) => {
    expect(await oldAgentsError(await deployed(build, id, state, agent))).toMatchObject({
      code: 'QRT-OLD-AGENTS',
      message: expect.stringContaining(id),
      fix: expect.stringContaining('0.4.0'),
    });
  });

  test.each([
    ['0.1.0', MEMBER, 'gone', 'silent'],
    ['0.1.0', MEMBER, 'unknown', 'silent'],
    ['0.1.0', OTHER, 'running', 'supported'],
    ['0.4.0', MEMBER, 'running', 'supported'],
    ['0.4.0', MEMBER, 'running', 'silent'],
    ['0.4.0', OTHER, 'running', 'seal server'],
    ['this version', MEMBER, 'running', 'supported'],
  ] as const)('%s, the machine %s is accepted (%s, agent: %s)', async (build, id, state, agent) => {
    expect(await oldAgentsError(await deployed(build, id, state, agent))).toBeNull();
  });
});

test('only the store counts where agents must not be asked', async () => {
  expect(await oldAgentsError(await deployed('0.4.0', MEMBER, 'running', 'old'), false)).toBeNull();
  expect(await oldAgentsError(await deployed('0.3.0', MEMBER, 'running', 'old'), false)).not.toBeNull();
});

test('old agents explain all other problems of status, which asks them only if a node reports too little', async () => {
  const found = async (build: keyof typeof BUILDS, status: object) => {
    const environment = await deployed(build, MEMBER, 'running', 'old');
    return await foundBy(oldAgents, { environment, observation: { nodes: [{ status }] } });
  };
  const refusal = { code: 'QRT-OLD-AGENTS', severity: 'error', explains: 'all' };
  expect(await found('0.4.0', {})).toMatchObject([refusal]);
  expect(await found('0.4.0', { observations: {} })).toEqual([]);
  expect(await found('0.3.0', { observations: {} })).toMatchObject([refusal]);
});

test('old agents stop every operation but a destroy and a restore', async () => {
  const environment = await deployed('0.3.0', MEMBER, 'running', 'old');
  for (const kind of ['destroy', 'restore']) await expect(assertAgentsFit(environment, kind)).resolves.toBeUndefined();
  await expect(assertAgentsFit(environment, 'deploy')).rejects.toMatchObject({ code: 'QRT-OLD-AGENTS' });
});

test('the agents decide for a store that is being rebuilt', async () => {
  const among = async (agent: keyof typeof AGENTS) =>
    assertNoOldAgentsAmong(await deployed('this version', MEMBER, 'running', agent), [MEMBER]);
  await expect(among('old')).rejects.toMatchObject({ code: 'QRT-OLD-AGENTS' });
  await expect(among('supported')).resolves.toBeUndefined();
});
