import type { AgentClient } from '../../channel/index.js';
import type { ClusterSpec } from '../../cluster/index.js';
import type { Environment } from '../../environment/index.js';
import { waitUntil } from '../../lib/index.js';
import { withoutGivenUp } from '../../operations/keys/given-up.js';
import { type AgentStatus, hasCode, QuorateError, reasonOf } from '../../schema/index.js';

/** After its last share a joining node loads the log, and still reports "sealed" for about a second (measured). */
const UNSEALED_MS = 10_000;

/** The effect of a share on one node. */
export interface ShareOutcome {
  readonly node: string;
  readonly state: 'unsealed' | 'needs-more' | 'wrong' | 'repeated' | 'unreachable';
  /** Number of shares that the node has received so far. */
  readonly progress: number;
  readonly threshold: number;
  readonly reason: string | null;
}

/**
 * Members that wait for shares, including those that are still closed to clients and running ones that do not answer.
 * With `only`, at most that one.
 *
 * @throws QuorateError `QRT-SEAL` when the seal of this cluster does not use shares, `QRT-NO-MACHINE` when there is no
 * such node, `QRT-NOT-A-MEMBER` when the cluster has continued without it.
 */
export async function sealedNodes(
  environment: Environment,
  { seal }: ClusterSpec,
  only?: string,
): Promise<readonly string[]> {
  const sharing = await sharingNodes(environment, seal.type, only);
  if (sharing.length === 0 && seal.type !== 'shamir') throw noShares(environment.name, seal.type);
  return sharing.filter(({ engine }) => engine?.sealed !== false && engine?.initialized !== false).map(({ id }) => id);
}

/** Whether a cluster with a peer seal has nodes that take shares, because it comes from Shamir or goes there. */
export async function isBetweenSeals(environment: Environment, { seal }: ClusterSpec): Promise<boolean> {
  return (await sharingNodes(environment, seal.type)).length > 0;
}

async function sharingNodes(environment: Environment, seal: string, only?: string) {
  if (only !== undefined) await environment.agent(only);
  const machines = await (await environment.platformClient()).machines();
  const members = machines.filter(({ id, role }) => role === 'member' && (only ?? id) === id).map(({ id }) => id);
  const ids = await withoutGivenUp(environment, members, only);
  const engines = await Promise.all(
    ids.map(async (id) => {
      if ((await (await environment.platformClient()).state(id)) === 'stopped') return [];
      const status = await (await environment.agent(id)).status().catch(() => null);
      return [{ id, engine: status?.engine }];
    }),
  );
  // During a migration to another seal, some nodes have the old seal and some the new one.
  return engines.flat().filter(({ engine }) => takesShares(engine, seal));
}

function takesShares(engine: AgentStatus['engine'] | undefined, seal: string): boolean {
  return engine?.migration === true || (engine?.seal_type ?? seal) === 'shamir';
}

/** Gives one share to each of these nodes through its agent. */
export async function giveShare(
  environment: Pick<Environment, 'agent'>,
  nodes: readonly string[],
  share: string,
  { threshold, unsealedMs = UNSEALED_MS }: { readonly threshold: number; readonly unsealedMs?: number },
): Promise<readonly ShareOutcome[]> {
  return await Promise.all(
    nodes.map(async (id) => giveTo(await environment.agent(id), id, share, threshold, unsealedMs)),
  );
}

/**
 * Gives one share after the other to the nodes that still wait for one, and reads no more than they need.
 *
 * @param give see {@link giveShare}
 * @returns the last outcome of each node
 */
export async function giveEach(
  nodes: readonly string[],
  shares: AsyncIterable<string> | readonly string[],
  give: (nodes: readonly string[], share: string) => Promise<readonly ShareOutcome[]>,
): Promise<readonly ShareOutcome[]> {
  const last = new Map<string, ShareOutcome>();
  let waiting = nodes;
  for await (const share of shares) {
    const outcomes = await give(waiting, share);
    for (const outcome of outcomes) last.set(outcome.node, outcome);
    waiting = outcomes.filter(({ state }) => state === 'needs-more' || state === 'repeated').map(({ node }) => node);
    if (waiting.length === 0) break;
  }
  return [...last.values()];
}

async function giveTo(
  agent: AgentClient,
  node: string,
  share: string,
  threshold: number,
  unsealedMs: number,
): Promise<ShareOutcome> {
  const outcome = (state: ShareOutcome['state'], progress: number, reason: string | null = null): ShareOutcome => ({
    node,
    state,
    progress,
    threshold,
    reason,
  });
  try {
    const before = progressOf(await agent.status());
    await agent.unseal({ key: share });
    if (before + 1 < threshold) {
      const now = progressOf(await agent.status());
      return outcome(now > before ? 'needs-more' : 'repeated', now);
    }
    const after = await statusAfterShare(agent, unsealedMs);
    if (after.engine.sealed === false) return outcome('unsealed', threshold);
    const progress = progressOf(after);
    return progress > 0 ? outcome('repeated', progress) : outcome('wrong', 0, wrong(node));
  } catch (error) {
    if (hasCode(error, 'QRT-WRONG-SHARE')) return outcome('wrong', 0, error.message);
    if (hasCode(error, 'QRT-UNSEAL-DISTURBED')) {
      return outcome('needs-more', progressOf(await agent.status()), `${error.message}. ${error.fix}`);
    }
    return outcome('unreachable', 0, reasonOf(error));
  }
}

/** Returns the status once the node is unsealed or reports shares again; after the deadline, the last status. */
async function statusAfterShare(agent: AgentClient, deadlineMs: number): Promise<AgentStatus> {
  let last = await agent.status();
  await waitUntil(
    async () => {
      last = await agent.status();
      return last.engine.sealed === false || progressOf(last) > 0 ? true : undefined;
    },
    { deadlineMs },
  );
  return last;
}

function progressOf({ engine }: AgentStatus): number {
  return engine.unseal_progress ?? 0;
}

function wrong(node: string): string {
  return `${node} stayed sealed although it got as many shares as it needs`;
}

function noShares(environment: string, seal: string): QuorateError {
  return new QuorateError(
    'QRT-SEAL',
    `the seal of ${environment} is ${seal}: its nodes unseal by themselves, expected shamir`,
    `A node that stays sealed cannot reach its seal: \`quorate status ${environment}\`.`,
  );
}
