import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import type { AgentReply } from '../../../../src/channel/channel.js';
import { AgentClient, AgentUnreachable } from '../../../../src/channel/index.js';
import { giveEach, giveShare, type ShareOutcome } from '../../../../src/cli/unseal/give-share.js';
import type { AgentStatus } from '../../../../src/schema/index.js';

const NODE = 'a-00000001';
const THRESHOLD = 3;
/** How long to wait: briefly for a node that never unseals, long for one that does, in case this computer is slow. */
const IN_VAIN_MS = 300;
const PATIENT_MS = 20_000;

/** A sealed node. `unseals`: number of status calls after the last share until it is unsealed; null if it never is. */
class SealedNode {
  private readonly given = new Set<string>();
  private polls = 0;

  constructor(
    private readonly behaviour: {
      readonly unseals?: number | null;
      readonly refuses?: boolean;
      readonly silent?: boolean;
    },
  ) {}

  get unsealedMs(): number {
    return this.behaviour.unseals === null ? IN_VAIN_MS : PATIENT_MS;
  }

  async request({ method, body }: { method: string; body?: unknown }): Promise<AgentReply> {
    if (this.behaviour.silent) throw new AgentUnreachable('the agent did not answer');
    if (method === 'GET') return { status: 200, body: this.status() };
    const { key } = body as { key: string };
    this.given.add(key);
    if (this.given.size < THRESHOLD || !this.behaviour.refuses) return { status: 200, body: {} };
    return { status: 409, body: { code: 'QRT-WRONG-SHARE', message: 'it stayed sealed', cure: 'Again.' } };
  }

  private status(): AgentStatus {
    const full = this.given.size >= THRESHOLD;
    if (full) this.polls += 1;
    const { unseals = 0 } = this.behaviour;
    const sealed = !full || unseals === null || this.polls <= unseals;
    const engine = { ...ENGINE, sealed, unseal_progress: full ? 0 : this.given.size };
    return { ...STATUS, engine };
  }
}

const ENGINE: AgentStatus['engine'] = {
  release: null,
  process: 'running',
  pid: 1,
  restarts: 0,
  restarted: false,
  health_code: 503,
  initialized: true,
  sealed: true,
  seal_type: 'shamir',
  shares: 5,
  unseal_progress: 0,
  migration: false,
  removed: false,
  version: '1.21.1',
  cluster_id: null,
  is_leader: null,
  leader_address: null,
  active_since: null,
  applied_index: null,
  has_data: true,
  last_error: null,
};

const STATUS: AgentStatus = {
  identity: {
    environment: 'prod',
    machine_id: NODE,
    role: 'member',
    slot: 'a',
    zone: 'zone-1',
    address: '127.64.0.1',
    image: `sha256:${'1'.repeat(64)}`,
  },
  agent: { version: '1', pid: 1, memory_bytes: 1, time: '2026-01-31T12:00:00.000Z' },
  disk: null,
  enrolled: true,
  configuration: { digest: null, restart_needed: false },
  certificate: null,
  listener: 'public',
  admitted: true,
  snapshots: null,
  audit: null,
  faults: [],
  engine: ENGINE,
};

/** Gives these shares to the node and returns the outcome of each. */
async function give(node: SealedNode, ...shares: readonly string[]) {
  const environment = { agent: async () => new AgentClient(node) };
  const outcomes = [];
  const limits = { threshold: THRESHOLD, unsealedMs: node.unsealedMs };
  for (const share of shares) outcomes.push(...(await giveShare(environment, [NODE], share, limits)));
  return outcomes.map(({ state, progress }) => `${state} ${progress}/${THRESHOLD}`);
}

test('each share counts, and the last one unseals', async () => {
  expect(await give(new SealedNode({}), 'one', 'two', 'three')).toEqual([
    'needs-more 1/3',
    'needs-more 2/3',
    'unsealed 3/3',
  ]);
});

test('the same share twice counts once', async () => {
  expect(await give(new SealedNode({}), 'one', 'one')).toEqual(['needs-more 1/3', 'repeated 1/3']);
});

test('a joining node may report "sealed" for a while after its last share, and then counts as unsealed', async () => {
  expect((await give(new SealedNode({ unseals: 5 }), 'one', 'two', 'three')).at(-1)).toBe('unsealed 3/3');
});

test('a share is wrong if the node refuses it', async () => {
  expect((await give(new SealedNode({ refuses: true }), 'one', 'two', 'three')).at(-1)).toBe('wrong 0/3');
});

test('a share is wrong if the node stays sealed without an error', async () => {
  expect((await give(new SealedNode({ unseals: null }), 'one', 'two', 'three')).at(-1)).toBe('wrong 0/3');
});

test('a node that does not answer is unreachable: its share does not count as wrong', async () => {
  expect(await give(new SealedNode({ silent: true }), 'one')).toEqual(['unreachable 0/3']);
});

test('further shares go only to the nodes that wait for them, and each node keeps its last outcome', async () => {
  const states: Record<string, ShareOutcome['state'][]> = {
    a: ['unsealed'],
    b: ['repeated', 'needs-more', 'unsealed'],
    c: ['needs-more', 'wrong'],
  };
  const given: string[] = [];
  const outcomes = await giveEach(['a', 'b', 'c'], Readable.from(['1', '2', '3', '4']), async (nodes, share) => {
    given.push(`${share} to ${nodes}`);
    const rest = { progress: 0, threshold: THRESHOLD, reason: null };
    return nodes.map((node) => ({ node, state: states[node]?.shift() ?? 'unreachable', ...rest }));
  });
  expect(given).toEqual(['1 to a,b,c', '2 to b,c', '3 to b']);
  expect(outcomes.map(({ state }) => state)).toEqual(['unsealed', 'unsealed', 'wrong']);
});
