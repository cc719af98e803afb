// Agents and engines that fail at chosen moments. `test/long/zero-errors` has the real ones.
import { expect, test, vi } from 'vitest';
import { type StepContext, whileHolding } from '../../../../src/cluster/index.js';

interface Behaviour {
  /** @default true */
  readonly hasClients?: boolean;
  readonly failsAt?: 'prepare' | 'hold' | 'report' | 'release';
}

const addressOf = (id: string) => `10.0.0.${id.charCodeAt(0)}:8210`;

function clusterOf(nodes: Record<string, Behaviour>, { areEnginesSilent = false } = {}) {
  const [events, lines] = [[] as string[], [] as string[]];
  const state = { leader: 'a' };
  const agent = async (id: string) => {
    const { hasClients = true, failsAt } = nodes[id] ?? {};
    const note = async (what: string, detail = '') => {
      if (failsAt === what) throw new Error('no answer');
      if (hasClients && what !== 'prepare') events.push(`${what} ${id}${detail}`);
    };
    return {
      prepareHold: () => note('prepare').then(() => hasClients),
      hold: () => note('hold'),
      awaitActive: async () => {
        if (failsAt === 'report') throw new Error('no answer');
        await vi.waitUntil(() => state.leader !== 'a');
        return state.leader === id;
      },
      release: (patienceMs: number) => note('release', patienceMs > 0 ? ' when it forwards' : ' at once'),
    };
  };
  const machines = async () => Object.keys(nodes).map((id) => ({ id, address: addressOf(id), state: 'running' }));
  const connect = async (_role: string, address: string) => ({
    health: async () => ({ code: !areEnginesSilent && addressOf(state.leader) === address ? 200 : 429 }),
  });
  const context = {
    access: { platform: { machines, agent }, logins: { connect } },
    progress: (line: string) => lines.push(line),
  };
  const move = (run: () => Promise<unknown>) =>
    whileHolding(context as unknown as StepContext, { leader: 'a', prepare: async () => run });
  const elect = async () => {
    events.push('move');
    setTimeout(() => {
      state.leader = 'b';
      events.push('b is active');
    }, 600);
    return 'moved';
  };
  return { events, lines, move, elect };
}

test('clients are held before the move, and released only after the next leader has reported its election', async () => {
  const { events, move, elect } = clusterOf({ a: { hasClients: false }, b: {}, c: {} }, { areEnginesSilent: true });
  expect(await move(elect)).toBe('moved');
  expect(events).toEqual([
    'hold b',
    'hold c',
    'move',
    'b is active',
    'release b when it forwards',
    'release c when it forwards',
  ]);
});

test('a move that fails releases every client at once', async () => {
  const { events, move } = clusterOf({ a: {}, b: {} });
  await expect(move(() => Promise.reject(new Error('refused')))).rejects.toThrow('refused');
  expect(events).toEqual(['hold a', 'hold b', 'release a at once', 'release b at once']);
});

test.each(['prepare', 'hold'] as const)(
  'a node that fails to %s is reported, and leadership still moves',
  async (failsAt) => {
    const { events, lines, move, elect } = clusterOf({ a: { hasClients: false }, b: {}, c: { failsAt } });
    expect(await move(elect)).toBe('moved');
    expect(lines).toEqual([
      'c does not hold its clients, so their requests may fail while leadership moves: no answer',
    ]);
    expect(events).toContain('release b when it forwards');
  },
);

test('a node that cannot be told to release delays nobody else, and is left to its kernel', async () => {
  const { events, move, elect } = clusterOf({ a: { hasClients: false }, b: { failsAt: 'release' }, c: {} });
  expect(await move(elect)).toBe('moved');
  expect(events.at(-1)).toBe('release c when it forwards');
});

test.each<Behaviour>([{ failsAt: 'report' }, { hasClients: false }])(
  'a leader that reports nothing is found by polling: %o',
  async (b) => {
    const { events, move, elect } = clusterOf({ a: { hasClients: false }, b, c: {} });
    await move(elect);
    expect(events.slice(events.indexOf('b is active'))).toContain('release c when it forwards');
  },
);
