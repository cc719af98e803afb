import { expect, test, vi } from 'vitest';
import type { OldServer } from '../../../../src/operations/adopt/in-place/old-server.js';
import { handBackServer, takeOverServer } from '../../../../src/operations/adopt/in-place/port-handover.js';
import type { AdoptionContext, RunContext } from '../../../../src/operations/adopt/members.js';
import { leavingOrder, type MixedView } from '../../../../src/operations/adopt/mixed-cluster.js';

vi.mock('node:timers/promises', () => ({ setTimeout: async () => undefined }));

const CRASH = new Error('killed');
const ids = (side: string, count: number) => Array.from({ length: count }, (_, index) => `${side}${index}`);

/** Old processes and nodes that all vote. It checks law 19 after every change, and crashes after one of them. */
function model(installed: number, servers: number, isBack: boolean, crashAt: number) {
  const [olds, nodes] = [ids('old', installed), ids('new', servers)];
  const [members, running] = [new Set([...olds, ...nodes]), new Set([...olds, ...nodes])];
  const [admitted, holding] = [new Set(isBack ? nodes : []), new Set<string>()];
  const leaders = [isBack ? 'new0' : 'old0'];
  const live = () => [...members].filter((id) => running.has(id));
  const elect = () => leaders.unshift(live().find((id) => id !== leaders[0]) ?? 'nobody');
  const owners = () => olds.map((id, at) => (admitted.has(`new${at}`) || holding.has(`new${at}`) ? `new${at}` : id));
  let changes = 0;
  const set = async (states: Set<string>, id: string, isIn: boolean) => {
    states[isIn ? 'add' : 'delete'](id);
    if (!running.has(leaders[0] ?? '')) elect();
    expect(live().length).toBeGreaterThan(members.size / 2);
    expect(members.size - live().length).toBeLessThan(2);
    expect(live()).toEqual(expect.arrayContaining([...owners(), leaders[0]]));
    if (changes++ === crashAt) throw CRASH;
  };
  const engine = {
    stepDown: elect,
    raft: { removePeer: (id: string) => set(members, id, false) },
    system: { openRequests: async () => [] },
  };
  const observe = () => {
    const listed = [...members].map((id) => ({ id, voter: true, healthy: running.has(id) }));
    return { leader: leaders[0], ledFor: 60_000, members: listed, engine } as unknown as MixedView;
  };
  const alongside = (member: string) => {
    const [nodeId, id] = [`old${member.slice(3)}`, `new${member.slice(3)}`];
    const calls = {
      holdClients: (isOn: boolean) => set(holding, id, isOn),
      stopAndMask: () => set(running, nodeId, false),
    };
    return { record: { nodeId }, node: { id }, ...calls } as unknown as OldServer;
  };
  const agent = (id: string) => ({
    setAdmitted: (isIn: boolean) => set(admitted, id, isIn),
    leave: () => set(running, id, false),
  });
  const ctx = {
    access: { platform: { agent } },
    spec: { settings: { performance_multiplier: 1 } },
  } as unknown as RunContext;
  const adoption = { cluster: { observe, alongside } } as unknown as AdoptionContext;
  const run = async () => {
    for (const id of leavingOrder(observe(), isBack ? nodes : olds))
      await (isBack ? handBackServer(ctx, adoption, id) : takeOverServer(ctx, adoption, alongside(id), observe()));
  };
  return { run, members, running, holding, leaders, wanted: new Set(isBack ? olds : nodes) };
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
      for (let crashAt = 0; crashAt < 6 * servers; crashAt += 1) {
        const { run, members, running, holding, leaders, wanted } = model(installed, servers, isBack, crashAt);
        await run().catch((error: unknown) => (error === CRASH ? run() : Promise.reject(error)));
        expect([members, running, holding.size, leaders.length]).toEqual([wanted, wanted, 0, 2]);
      }
    }
  },
);
