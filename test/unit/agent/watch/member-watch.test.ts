import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { describe, expect, onTestFinished, test } from 'vitest';
import { healthCodeOf } from '../../../../src/agent/http/probe.js';
import { isFitForTraffic, type Node } from '../../../../src/agent/node.js';
import { MemberWatch } from '../../../../src/agent/watch/keep-watching.js';
import type { Leader } from '../../../../src/engine/index.js';
import { PORTS } from '../../../../src/schema/index.js';
import { fakeNode } from '../../../support/agent/fake-node.js';
import { CONFIGURATION, IDENTITY } from '../../../support/agent/machine.js';

const S = 1_000;
const [ME, LEADS, OTHER] = ['127.64.206.11', '127.64.206.12', '127.64.206.13'] as const;

type Answer = Partial<Leader> | null;

/** A member with two others. `said` is what each engine says, by address, and can be changed between two polls. */
async function member(said: Record<string, Answer>) {
  const answer = async (address: string) => {
    const says = said[address];
    if (!says) throw new Error('no answer');
    return { is_self: false, leader_cluster_address: `https://${LEADS}:8201`, ...says };
  };
  const own = { leader: () => answer(ME), health: async () => ({ code: 429 }) };
  const engine = {
    get: () => own,
    at: (address: string) => ({
      leader: () => answer(address),
      health: async () => ({ code: 429, body: null }),
      close: async () => undefined,
    }),
  } as unknown as Node['engine'];
  const { node, calls } = fakeNode({}, { engine, identity: { ...IDENTITY, address: ME } });
  const peers = [ME, LEADS, OTHER].map((address) => ({ id: address, address }));
  node.memory.update({ admitted: true, listener: 'public', used: true, configuration: { ...CONFIGURATION, peers } });
  for (const file of [node.home.tls.certificate, node.home.tls.serverCa]) writeFileSync(file, '');
  await node.supervisor.start();
  calls.length = 0;
  return { node, calls, watch: new MemberWatch(node, { guard: () => undefined, rest: () => undefined }) };
}

async function open(): Promise<() => void> {
  const server = createServer().listen(PORTS.cluster, ME);
  await once(server, 'listening');
  onTestFinished(() => void server.close());
  return () => server.close();
}

const isReady = async (node: Node) => isFitForTraffic(node, await healthCodeOf(node));
const kinds = ({ faults }: Node) => faults.all.map(({ kind }) => kind);
const leading = (index: number) => ({ is_self: true, raft_committed_index: index });

describe('a standby', () => {
  test('that gets no log any more is not ready, and says since when', async () => {
    await open();
    const said = { [ME]: { raft_applied_index: 118 }, [LEADS]: leading(118) };
    const { node, watch } = await member(said);
    await watch.poll(0);
    said[LEADS] = leading(119);
    await watch.poll(2 * S);
    expect(await isReady(node)).toBe(true);
    await watch.poll(13 * S);
    expect(node.faults.all).toEqual([
      {
        kind: 'log',
        since: new Date(2 * S).toISOString(),
        reason: `its log ends at entry 118, and that of ${LEADS} at 119`,
      },
    ]);
    expect(await isReady(node)).toBe(false);
    said[ME] = { raft_applied_index: 119 };
    await watch.poll(15 * S);
    expect(await isReady(node)).toBe(true);
  });

  test('finds a leader that its own engine does not name', async () => {
    await open();
    const said = { [ME]: { raft_applied_index: 5, leader_cluster_address: '' }, [OTHER]: leading(9) };
    const { node, watch } = await member(said);
    for (const at of [0, 11 * S]) await watch.poll(at);
    expect(kinds(node)).toEqual(['log']);
  });

  test('that finds no leader for longer than an election takes is not ready', async () => {
    await open();
    const { node, watch } = await member({ [ME]: { raft_applied_index: 5 }, [OTHER]: {} });
    await watch.poll(0);
    await watch.poll(9 * S);
    expect(await isReady(node)).toBe(true);
    await watch.poll(11 * S);
    expect([kinds(node), await isReady(node)]).toEqual([['leader'], false]);
  });
});

describe('an engine without its cluster port', () => {
  test('is started again once nobody else has the port, and not again within a minute', async () => {
    const { node, calls, watch } = await member({ [ME]: { raft_applied_index: 5 }, [LEADS]: leading(5) });
    await watch.poll(0);
    expect(calls).toEqual([]);
    for (const at of [2, 4, 6]) await watch.poll(at * S);
    expect([kinds(node), calls]).toEqual([['port'], ['restart']]);
    await watch.poll(63 * S);
    expect(calls).toEqual(['restart', 'restart']);
    await open();
    await watch.poll(65 * S);
    expect(kinds(node)).toEqual([]);
  });
});

test('a node that was not admitted yet may load its data for as long as it takes', async () => {
  await open();
  const { node, watch } = await member({ [ME]: { raft_applied_index: 5 }, [LEADS]: leading(5_000) });
  node.memory.update({ admitted: false });
  for (const at of [0, 20, 40]) await watch.poll(at * S);
  expect(kinds(node)).toEqual([]);
});
