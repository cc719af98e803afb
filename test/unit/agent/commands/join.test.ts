import { writeFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { join } from '../../../../src/agent/commands/join.js';
import { EngineError } from '../../../../src/engine/index.js';
import { fakeNode } from '../../../support/agent/fake-node.js';
import { CONFIGURATION } from '../../../support/agent/machine.js';

const LEADER = { id: 'b-5e6f7a8b', address: '127.64.204.2' };

/** A node whose engine answers join requests with these answers, one after the other. */
function joiner(code: number, ...answers: readonly (Error | 'joined')[]) {
  const asked: unknown[] = [];
  const left = [...answers];
  const raftJoin = async (request: unknown) => {
    asked.push(request);
    const answer = left.shift();
    if (answer instanceof Error) throw answer;
  };
  const engine = { health: async () => ({ code }), raft: { join: raftJoin } };
  const { node } = fakeNode({}, { engine: { get: () => engine } as never });
  writeFileSync(node.home.tls.serverCa, 'the authority');
  return { node, asked };
}

const refusal = (status: number) => new EngineError('PUT', 'sys/storage/raft/join', status, ['failed to join']);

describe('join', () => {
  it('asks this leader once, trusts our authority, and records that the node has data from now on', async () => {
    const { node, asked } = joiner(501, 'joined');
    await join(node, { leader: LEADER, non_voter: false });
    const leader_api_addr = 'https://127.64.204.2:8200';
    expect(asked).toEqual([{ leader_api_addr, leader_ca_cert: 'the authority', retry: false }]);
    expect(node.memory.get().used).toBe(true);
  });

  it('asks a leader that Quorate did not create at its own address, and trusts its authority for that', async () => {
    const { node, asked } = joiner(501, 'joined');
    const outside = { api_addr: 'https://vault.example.com:443', ca: 'their authority' };
    await join(node, { leader: LEADER, non_voter: false, outside });
    expect(asked).toEqual([{ leader_api_addr: outside.api_addr, leader_ca_cert: outside.ca, retry: false }]);
  });

  it('sends non_voter only if it is wanted, because Vault Community refuses it', async () => {
    const { node, asked } = joiner(501, 'joined');
    await join(node, { leader: LEADER, non_voter: true });
    expect(asked).toMatchObject([{ non_voter: true }]);
  });

  it('uses retry with a Shamir seal, because the engine otherwise forgets that it is a non-voter', async () => {
    const codes = [501, 501, 501, 503];
    const { node, asked } = joiner(501, 'joined');
    const engine = { ...node.engine.get(), health: async () => ({ code: codes.shift() }) };
    const sealed = { ...node, engine: { get: () => engine } } as unknown as typeof node;
    sealed.memory.update({ configuration: { ...CONFIGURATION, seal: { type: 'shamir' } } });
    await join(sealed, { leader: LEADER, non_voter: true });
    expect(asked).toMatchObject([{ non_voter: true, retry: true }]);
    expect(codes).toEqual([]);
  });

  it('asks again while the leader is busy with another joiner', async () => {
    const { node, asked } = joiner(501, refusal(500), refusal(503), 'joined');
    await join(node, { leader: LEADER, non_voter: false });
    expect(asked).toHaveLength(3);
  });

  it('does not repeat a request that was refused with 400', async () => {
    const { node, asked } = joiner(501, refusal(400), 'joined');
    await expect(join(node, { leader: LEADER, non_voter: false })).rejects.toThrow('400');
    expect(asked).toHaveLength(1);
  });

  it('does nothing on a node that has already joined', async () => {
    const { node, asked } = joiner(503);
    await join(node, { leader: LEADER, non_voter: false });
    expect(asked).toEqual([]);
  });
});
