import { describe, expect, test } from 'vitest';
import type { Node } from '../../../../src/agent/node.js';
import type { OtherMembers } from '../../../../src/agent/watch/members.js';
import { Succession } from '../../../../src/agent/watch/succession.js';
import type { Leader } from '../../../../src/engine/index.js';
import { fakeNode } from '../../../support/agent/fake-node.js';
import { CONFIGURATION, IDENTITY } from '../../../support/agent/machine.js';

const [A, B, C, OLD] = ['127.64.207.11', '127.64.207.12', '127.64.207.13', '127.64.207.14'] as const;
const OWN = { is_self: true, active_time: new Date(0).toISOString(), raft_applied_index: 7 } as Leader;

interface Story {
  /** The voters when the agent last read them. */
  readonly read: readonly string[];
  /** The voters a few seconds later; null if the login fails then. */
  readonly later: readonly string[] | null;
  readonly serving: readonly string[];
}

/** Asks A, the leader of a cluster that was deployed with A, B and C. */
async function mayHandOver({ read, later, serving }: Story): Promise<boolean> {
  let voters: readonly string[] | null = read;
  const configuration = async () => voters?.map((address) => ({ address: `${address}:8201`, voter: true }));
  const login = async () => (voters ? { client_token: 'token' } : Promise.reject(new Error('internal error')));
  const engine = {
    get: () => ({ sealStatus: async () => ({ version: '2.7.2' }) }),
    asMember: () => ({ cert: () => ({ login }), withToken: () => ({ raft: { configuration } }), close: () => {} }),
  } as unknown as Node['engine'];
  const { node } = fakeNode({}, { engine, identity: { ...IDENTITY, address: A } });
  const peers = [A, B, C].map((address) => ({ id: address, address }));
  node.memory.update({ configuration: { ...CONFIGURATION, peers } });
  const standby = { health: { code: 429, body: { version: '2.7.2' } }, leader: { raft_applied_index: 7 } };
  const ask = async (address: string) => (serving.includes(address) ? { ...standby, address } : null);
  const succession = new Succession(node, { ask } as unknown as OtherMembers);
  await succession.keepUpToDate(20_000);
  voters = later;
  return await succession.mayHandOver(OWN, 25_000);
}

describe('a leader that can no longer log in', () => {
  test.each([
    ['before the others joined', [A]],
    ['between two joins', [A, B]],
    ['before the last old node left', [A, B, C, OLD]],
  ])('hands over although it read the voters %s', async (_, read) => {
    expect(await mayHandOver({ read, later: null, serving: [B, C] })).toBe(true);
  });

  test('hands over to the voters that it read, while a deploy replaces one', async () => {
    expect(await mayHandOver({ read: [A, B, OLD], later: null, serving: [B, OLD] })).toBe(true);
  });

  test.each([[[A]], [[A, B, C]]])('stays if the others are no quorum (it read %j)', async (read) => {
    expect(await mayHandOver({ read, later: null, serving: [B] })).toBe(false);
  });
});

describe('a leader that can log in', () => {
  test('hands over to voters that joined since it last read them', async () => {
    expect(await mayHandOver({ read: [A], later: [A, B, C], serving: [B, C] })).toBe(true);
  });

  test('does not count deployed nodes that do not vote', async () => {
    expect(await mayHandOver({ read: [A, B, C], later: [A, B], serving: [B, C] })).toBe(false);
  });
});
