// A serving node keeps the stack's former options in its file until it is told to restart. Every node gets new options at
// once: if the engine refused them, each would otherwise be lost at its next crash or boot.
import { isDeepStrictEqual } from 'node:util';
import { EngineUnreachable } from '../../engine/client/errors.js';
import { QuorateError, type RuntimeConfiguration, reasonOf } from '../../protocol/index.js';
import { awaitAnswer, awaitEngine } from '../engine/await.js';
import { restartEngine } from '../engine/restart.js';
import { type Node, writeConfiguration } from '../node.js';
import { type AgentState, inForce } from '../state.js';

const ANSWER_MS = 5_000;

/** The options with which the engine is to continue when this configuration is delivered; undefined for the new ones. */
export async function keptOptions(node: Node, next: RuntimeConfiguration): Promise<AgentState['kept']> {
  const state = node.memory.get();
  const additions = inForce(state).configuration?.additions;
  if (state.listener === 'closed' || isDeepStrictEqual(additions, next.additions)) return undefined;
  if (isDeepStrictEqual(state.configuration?.additions, next.additions)) return state.kept;
  // An engine that does not work may be waiting for just this correction.
  return (await runs(node)) ? { additions } : undefined;
}

/** Whether the engine answers, or is only slow. */
function runs({ engine }: Node): Promise<boolean> {
  return engine
    .get()
    .health({ deadlineMs: ANSWER_MS })
    .then(
      () => true,
      (error: unknown) => error instanceof EngineUnreachable && error.kind === 'timeout',
    );
}

/**
 * Restarts the engine with the options that were delivered last, or else with those that it had.
 *
 * @throws QuorateError `QRT-ENGINE-OPTIONS` with the engine's reason, when it runs with the former options again
 */
export async function restartWithNewOptions(node: Node): Promise<void> {
  const { memory, supervisor, identity } = node;
  const { kept } = memory.get();
  memory.update({ kept: undefined });
  writeConfiguration(node);
  await restartEngine(node);
  const reason = await failureOf(node);
  if (reason === null) return;
  memory.update({ kept });
  writeConfiguration(node);
  await supervisor.restartAtOnce();
  await awaitAnswer(node);
  throw new QuorateError(
    'QRT-ENGINE-OPTIONS',
    `the engine of ${identity.machine_id} does not start with its new options: ${reason}`,
    'It runs with the former options again, and no further node was restarted. Correct the options in the stack and deploy again.',
  );
}

/** Why the engine that was just started does not answer; null as soon as it does. */
async function failureOf(node: Node): Promise<string | null> {
  const { supervisor } = node;
  return await awaitEngine(node, 'answer', async (engine) => {
    if (supervisor.process === 'backing-off') return supervisor.lastError ?? 'it exited without output';
    await engine.health();
    return null;
  }).catch(reasonOf);
}
