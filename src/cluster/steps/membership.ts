import { setTimeout as delay } from 'node:timers/promises';
import { type EngineClient, EngineError } from '../../engine/index.js';
import { serialized } from '../../lib/index.js';
import { shutOut } from '../peer-seal/give.js';
import { AUTOPILOT_INTERVAL_MS } from '../spec/runtime.js';
import { activeEngine, type StepContext } from './context.js';

/** A little more than the interval that nodes are configured with. */
const AUTOPILOT_ROUND_MS = AUTOPILOT_INTERVAL_MS + 50;
const MOST_REQUESTS = 3;

const listOf = ({ spec }: StepContext): string => `non-voters of ${spec.environment}`;

/** Removes a peer. The engine also accepts unknown ids, so only the configuration tells whether the peer is gone. */
export async function remove(
  context: StepContext,
  id: string,
  { isReplacedInPlace = false }: { readonly isReplacedInPlace?: boolean } = {},
): Promise<void> {
  await (await activeEngine(context)).raft.removePeer(id);
  await shutOut(context, id, isReplacedInPlace);
}

/** One request at a time, or OpenBao loses one. They follow each other closely, so that one autopilot round acts on all. */
export async function promote(context: StepContext, id: string): Promise<void> {
  const engine = await activeEngine(context);
  await serialized(listOf(context), () => engine.raft.promote(id).then(() => listAs(engine, id, 'voter'))).catch(
    ifAlready(context, id, true),
  );
}

/** Runs the join of a non-voter. The next change of the list waits until autopilot has read this one. */
export async function joinNonVoter(context: StepContext, join: () => Promise<unknown>): Promise<void> {
  await serialized(listOf(context), async () => undefined);
  await join();
  const read = delay(AUTOPILOT_ROUND_MS);
  void serialized(listOf(context), () => read);
}

export async function demote(context: StepContext, id: string): Promise<void> {
  await (await activeEngine(context)).raft.demote(id).catch(ifAlready(context, id, false));
}

/**
 * Takes a member off the engine's list of permanent non-voters, or puts it there. Autopilot acts on that list. It may also
 * reload the old list meanwhile, which the next change would store. So this asks until the engine has nothing to change.
 */
export async function listAs({ raft }: EngineClient, id: string, role: 'voter' | 'follower'): Promise<void> {
  try {
    for (let asked = 0; asked < MOST_REQUESTS; asked++) await (role === 'voter' ? raft.promote(id) : raft.demote(id));
  } catch (error) {
    const already = role === 'voter' ? 'not a non-voter' : 'already a non-voter';
    if (!(error instanceof EngineError && error.says(already))) throw error;
  }
}

/** The engine answers "already a non-voter" and "not a non-voter" for unknown ids, too: the configuration decides. */
function ifAlready(context: StepContext, id: string, voter: boolean): (error: unknown) => Promise<void> {
  return async (error) => {
    if (!(error instanceof EngineError) || error.status !== 500) throw error;
    const servers = await (await activeEngine(context)).raft.configuration();
    const server = servers.find(({ node_id }) => node_id === id);
    // A leader keeps its vote until the next one takes it.
    if (server?.voter !== voter && !(server?.leader && error.says('already a non-voter'))) throw error;
  };
}
