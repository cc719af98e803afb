import { text } from 'node:stream/consumers';
import { expect, test, vi } from 'vitest';
import { OpStateStore } from '../../../../src/cluster/index.js';
import { brokenPaths } from '../../../../src/operations/adopt/in-place/client-check.js';
import { removeLostJob } from '../../../../src/operations/adopt/in-place/lost-servers.js';
import type { OldServer } from '../../../../src/operations/adopt/in-place/old-server.js';
import { handBackServer, takeOverServer } from '../../../../src/operations/adopt/in-place/port-handover.js';
import { recoveryPeers } from '../../../../src/operations/adopt/in-place/recover-quorum.js';
import type { AdoptionContext, RunContext } from '../../../../src/operations/adopt/members.js';
import { leavingOrder, type MixedView } from '../../../../src/operations/adopt/mixed-cluster.js';
import { QuorateError } from '../../../../src/schema/index.js';
import { MemoryStore } from '../../../support/state/memory-store.js';

vi.mock('node:timers/promises', () => ({ setTimeout: async () => undefined }));
vi.mock('../../../../src/operations/adopt/in-place/client-check.js', () => ({
  accepts: async () => false,
  servedPaths: async () => [],
  brokenPaths: vi.fn(),
}));
vi.mock('../../../../src/operations/adopt/in-place/old-server.js', async (original) => ({
  ...(await original<object>()),
  onServer: ({ shell }: { shell: object }, work: (shell: object) => unknown) => work(shell),
}));

const CRASH = new Error('killed');
const ids = (side: string, count: number) => Array.from({ length: count }, (_, index) => `${side}${index}`);
const serverOf = (id: string) => Number(id.slice(3));

/**
 * Old processes and nodes that all vote. It checks law 19 after every change, and crashes after some of them.
 *
 * @param dying the server that dies with the first crash
 */
function model(installed: number, servers: number, isBack: boolean, crashesAt: readonly number[], dying?: number) {
  const [olds, nodes] = [ids('old', installed), ids('new', servers)];
  const [members, running] = [new Set([...olds, ...nodes]), new Set([...olds, ...nodes])];
  const [admitted, holding] = [new Set(isBack ? nodes : []), new Set<string>()];
  const [peers, restarted] = [new Map<string, string[]>(), new Set<string>()];
  const leaders = [isBack ? 'new0' : 'old0'];
  const state = { isDead: false, isRepaired: true, recoveries: 0, changes: 0 };
  const isLeft = (id: string) => !state.isDead || serverOf(id) !== dying;
  const live = () => [...members].filter((id) => running.has(id));
  const hasQuorum = () => live().length > members.size / 2;
  const elect = () => leaders.unshift(live().find((id) => id !== leaders[0]) ?? 'nobody');
  const owners = () =>
    olds.map((id, at) => (admitted.has(`new${at}`) || holding.has(`new${at}`) ? `new${at}` : id)).filter(isLeft);
  const changed = async () => {
    if (hasQuorum() && !live().includes(leaders[0] ?? '')) elect();
    expect(live()).toEqual(expect.arrayContaining(owners()));
    if (state.isRepaired) expect([hasQuorum(), members.size - live().length < 2]).toEqual([true, true]);
    if (!crashesAt.includes(state.changes++)) return;
    if (dying !== undefined && !state.isDead) {
      Object.assign(state, { isDead: true, isRepaired: false });
      for (const id of [`old${dying}`, `new${dying}`]) running.delete(id);
      if (!running.has(leaders[0] ?? '')) elect();
    }
    throw CRASH;
  };
  const set = (states: Set<string>, id: string, isIn: boolean) => {
    expect(isLeft(id) || states === members).toBe(true);
    states[isIn ? 'add' : 'delete'](id);
    return changed();
  };
  /** The new configuration counts once all of its members that exist have read it. */
  const restart = (id: string) => {
    const listed = peers.get(id) ?? [];
    if (listed.filter((one) => running.has(one)).every((one) => restarted.add(id).has(one))) {
      expect(listed).toEqual(expect.arrayContaining(live()));
      members.clear();
      for (const one of listed) members.add(one);
      state.recoveries += 1;
    }
    return changed();
  };
  const engine = {
    stepDown: elect,
    raft: { removePeer: (id: string) => set(members, id, false) },
    system: { openRequests: async () => [] },
  };
  const observe = async () => {
    if (!hasQuorum()) throw new QuorateError('QRT-NO-LEADER', 'no quorum', 'Recover it.');
    const listed = [...members].map((id) => ({ id, voter: true, healthy: running.has(id) }));
    return { leader: leaders[0], ledFor: 60_000, members: listed, engine } as unknown as MixedView;
  };
  const serverWith = (member: string) => ({
    node: { id: `new${serverOf(member)}`, address: `10.0.0.${serverOf(member)}:8210` },
    shell: {
      run: async (what: string, _: string, input: NodeJS.ReadableStream) => {
        const listed: { id: string }[] = JSON.parse(await text(input));
        peers.set(
          what.split(' ').at(-1) ?? '',
          listed.map(({ id }) => id),
        );
      },
    },
  });
  const alongside = (member: string) => {
    const [nodeId, id] = [`old${serverOf(member)}`, `new${serverOf(member)}`];
    const calls = {
      isServing: async () => running.has(nodeId),
      holdClients: (isOn: boolean) => set(holding, id, isOn),
      stop: () => set(running, nodeId, false),
      restart: () => restart(nodeId),
      engine: {
        sealStatus: async () => (running.has(nodeId) ? { sealed: false } : Promise.reject(new Error('refused'))),
      },
    };
    return { ...serverWith(member), record: { nodeId, raftAddress: nodeId }, ...calls } as unknown as OldServer;
  };
  const agent = (id: string) => ({
    setAdmitted: (isIn: boolean) => set(admitted, id, isIn),
    leave: () => set(running, id, false),
    restart: () => restart(id),
    status: async () => ({ listener: 'public', engine: { sealed: running.has(id) ? false : null } }),
  });
  const store = new MemoryStore();
  const ctx = {
    access: { platform: { agent, machines: async () => [] }, store },
    spec: { settings: { performance_multiplier: 1 }, seal: { type: 'transit' } },
    signal: new AbortController().signal,
    lock: { assertHeld: async () => undefined },
  } as unknown as RunContext;
  const run = async () => {
    const lost = [...olds, ...nodes].filter((id) => !isLeft(id)).map((id) => ({ id, address: `${id}:8201` }));
    const cluster = {
      ...{ observe, alongside },
      answering: nodes.filter(isLeft).map(serverWith),
      oldServers: olds.filter(isLeft).map(alongside),
      lost: state.isDead ? [{ ip: '10.0.0.9', node: `new${dying}`, members: lost }] : [],
    };
    const adoption = { cluster } as unknown as AdoptionContext;
    await new OpStateStore(store).update((known) => ({ ...known, joining: known.joining ?? ({} as never) }));
    if (state.isDead) {
      const { steps, conclude } = await removeLostJob(adoption.cluster, async () => [])(ctx, []);
      for (const step of steps) await step.run(ctx);
      await conclude(ctx);
      state.isRepaired = true;
    }
    for (const id of leavingOrder(await observe(), (isBack ? nodes : olds).filter(isLeft)))
      await (isBack
        ? handBackServer(ctx, adoption, id)
        : takeOverServer(ctx, adoption, alongside(id), await observe()));
  };
  const finish = (): Promise<void> =>
    run().catch((error: unknown) => (error === CRASH ? finish() : Promise.reject(error)));
  const left = (all: Iterable<string>) => [...all].filter(isLeft).sort();
  const result = () => ({ members: [...members].sort(), running: left(running), holding: left(holding) });
  const wanted = () => ({ members: left(isBack ? olds : nodes), running: left(isBack ? olds : nodes), holding: [] });
  return { finish, result, wanted, leaders, state, owners };
}

test.each([
  [3, 3],
  [5, 5],
  [1, 3],
  [1, 1],
])(
  'with %i old processes on %i servers, port and quorum survive a crash at every change',
  async (installed, servers) => {
    for (const isBack of [false, true]) {
      for (let crashAt = 0; crashAt < 8 * servers; crashAt += 1) {
        const { finish, result, wanted, leaders } = model(installed, servers, isBack, [crashAt]);
        await finish();
        expect([result(), leaders.length]).toEqual([wanted(), 2]);
      }
    }
  },
);

test.each([
  [3, 3],
  [5, 5],
  [1, 3],
])('with %i old processes on %i servers, any server may die at any change', async (installed, servers) => {
  let recoveries = 0;
  for (const isBack of [false, true]) {
    // Without its only server, the old installation cannot get the cluster back.
    for (let dying = isBack && installed === 1 ? 1 : 0; dying < servers; dying += 1) {
      for (let at = 0; at < 8 * servers; at += 1) {
        // The command that continues without it is killed too.
        const { finish, result, wanted, state } = model(installed, servers, isBack, [at, at + 1 + (at % 3)], dying);
        await finish();
        expect(result(), JSON.stringify({ isBack, dying, at })).toEqual(wanted());
        recoveries += state.recoveries;
      }
    }
  }
  expect(recoveries > 0).toBe(servers === 3);
});

test('the old process keeps its port and its vote if the node does not serve a client', async () => {
  vi.mocked(brokenPaths).mockResolvedValueOnce(new QuorateError('QRT-HOST-FIREWALL', 'cut off', 'Open it.'));
  const { finish, result, owners } = model(3, 3, false, []);
  await expect(finish()).rejects.toMatchObject({ code: 'QRT-HOST-FIREWALL' });
  expect([owners(), result().running.length, result().members.length]).toEqual([ids('old', 3), 6, 6]);
});

test.each([1, 2, 3, 4])('a recovery of %i survivors needs the votes of them all', (count) => {
  const peers = recoveryPeers(
    ids('new', count).map((id) => ({ id, address: `${id}:8211` })),
    '10.0.0.9',
  );
  expect(Math.floor(peers.length / 2) + 1).toBe(count);
  expect(new Set(peers.map(({ address }) => address)).size).toBe(peers.length);
});
