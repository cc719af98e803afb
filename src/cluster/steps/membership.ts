import { type EngineClient, EngineError } from '../../engine/index.js';
import { serialized } from '../../lib/index.js';
import { shutOut } from '../peer-seal/give.js';
import { activeEngine, type StepContext } from './context.js';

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
  const { raft } = await activeEngine(context);
  await serialized(`non-voters of ${context.spec.environment}`, () => raft.promote(id)).catch(
    ifAlready(context, id, true),
  );
}

export async function demote(context: StepContext, id: string): Promise<void> {
  await (await activeEngine(context)).raft.demote(id).catch(ifAlready(context, id, false));
}

/** Takes a member off the engine's list of permanent non-voters, or puts it there. Autopilot acts on that list. */
export async function listAs({ raft }: EngineClient, id: string, role: 'voter' | 'follower'): Promise<void> {
  await (role === 'voter' ? raft.promote(id) : raft.demote(id)).catch((error: unknown) => {
    const already = role === 'voter' ? 'not a non-voter' : 'already a non-voter';
    if (!(error instanceof EngineError && error.says(already))) throw error;
  });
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
