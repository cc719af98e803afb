import { mkdirSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { removeDurably, writeDurably } from '../../lib/atomic-file.js';
import { diskRefusalIn, hostPortOf, type RecoveryMode, reasonOf } from '../../protocol/index.js';
import { restartWithNewOptions } from '../configuration/new-options.js';
import { awaitAnswer, awaitEngine } from '../engine/await.js';
import { restartEngine } from '../engine/restart.js';
import type { AgentHome } from '../home.js';
import { assertHasKeys, isEnrolled, mayRun, type Node, writeConfiguration } from '../node.js';
import { assertMayRestart } from '../peers/ask-peers.js';
import { noteFault } from '../watch/faults.js';
import { undoTemporarySettings } from './open-ceremony.js';

/** Starts the engine when the agent starts, if the machine is ready to run one. */
export async function boot(node: Node): Promise<void> {
  if (!isEnrolled(node) || !node.memory.get().configuration || !mayRun(node)) return;
  mkdirSync(node.home.data, { recursive: true, mode: 0o700 });
  await undoTemporarySettings(node);
  await node.supervisor.start();
}

const BOOT_AGAIN_MS = 2_000;

/** Boots the node. If its disk rejects that, the agent keeps running to report it, and tries again in the background. */
export async function bootOnceWritable(node: Node): Promise<void> {
  try {
    await boot(node);
  } catch (error) {
    if (diskRefusalIn(error) === undefined) throw error;
    const failed = (cause: unknown) => node.log.error({ reason: reasonOf(cause) }, 'the engine was not started');
    setTimeout(() => void node.changes.run(() => bootOnceWritable(node)).catch(failed), BOOT_AGAIN_MS).unref();
  }
}

/** Restarts the engine with the current configuration. */
export async function restart(node: Node): Promise<void> {
  await assertMayRestart(node);
  if (node.memory.get().kept) return await restartWithNewOptions(node);
  writeConfiguration(node);
  await restartEngine(node);
  await awaitAnswer(node);
}

/** Restarts an engine that hangs, and so would not hand over leadership if it were asked to end. */
export async function killAndRestart(node: Node): Promise<void> {
  assertHasKeys(node);
  writeConfiguration(node);
  await node.supervisor.restartAtOnce();
  await awaitAnswer(node);
}

/** Takes the node out of service permanently: no traffic, leadership handed over, engine stopped. */
export async function leave(node: Node): Promise<void> {
  node.memory.update({ admitted: false, left: true });
  await node.supervisor.stop();
}

/**
 * Stops the engine, wipes its data and starts it again, empty and with a closed listener, so that it can join again.
 */
export async function wipe(node: Node): Promise<void> {
  node.closesConnections = false;
  node.memory.update({ admitted: false, follows: false, left: false, listener: 'closed', recovery: 'off' });
  removeDurably(node.home.recoveryFlag);
  await node.supervisor.wipe();
  noteFault(node, 'data', null);
  node.memory.update({ used: false });
  await boot(node);
}

/** Time after the first log entry from which on a restart is safe (measured: 38 of 38 times, on three versions). */
const AFTER_FIRST_LOG_MS = 150;
const FIRST_LOG_DEADLINE_MS = 20_000;
const ACTIVE = 200;

/**
 * Opens the API listener to clients by restarting the engine; a joiner also unseals itself fastest after a restart.
 * Never restarts before the node has its seal configuration (`n > 0`): it would never unseal again.
 */
export async function open(node: Node): Promise<void> {
  if (node.memory.get().listener === 'public') return await awaitAnswer(node);
  const health = await awaitEngine(
    node,
    'receive its first log entry from the leader',
    async (engine) => {
      // One unauthenticated GET of `sys/leader`, even a refused one, makes a joiner echo at once instead of seconds
      // later.
      await engine.leader().catch(() => undefined);
      const { n, sealed } = await engine.sealStatus();
      return n > 0 && !(sealed && mayLackOldKey(node)) ? (await engine.health()).code : undefined;
    },
    { deadlineMs: FIRST_LOG_DEADLINE_MS },
  );
  const isFirstNode = health === ACTIVE;
  if (!isFirstNode) await delay(AFTER_FIRST_LOG_MS);
  node.memory.update({ listener: 'public' });
  writeConfiguration(node);
  // A leader whose listener is still closed was initialized a moment ago: no other node is there to take leadership.
  await (isFirstNode ? node.supervisor.restartAtOnce() : node.supervisor.restart());
  await awaitAnswer(node);
}

/**
 * A joiner replays the log from its beginning, when the storage had a key of the peer seal that nodes no longer get.
 * Restarted then, it would stay sealed and get no more log. It unseals itself once it has come to one of its keys.
 */
function mayLackOldKey({ memory, peerKeys }: Node): boolean {
  const { held } = peerKeys;
  return memory.get().configuration?.seal.type === 'peers' && held !== null && held.state.generation > held.keys.length;
}

/** Stops the engine, changes how it starts, and starts it again unless it is to stay stopped. Can be repeated. */
export async function recover(node: Node, mode: RecoveryMode, takeovers?: number): Promise<void> {
  const { memory, supervisor, home } = node;
  if (mode !== 'halted') assertHasKeys(node);
  await supervisor.stop();
  const isAlone = mode === 'alone' || mode === 'apart';
  memory.update({ recovery: mode === 'alone' ? 'off' : mode, ...(takeovers !== undefined && { takeovers }) });
  if (mode === 'raw') writeDurably(home.recoveryFlag, '', home.engineReads);
  else removeDurably(home.recoveryFlag);
  removeDurably(home.peers);
  if (mode === 'halted') return;
  if (isAlone) writeDurably(home.peers, onlyMe(node), home.engineReads);
  writeConfiguration(node);
  await supervisor.start();
  await awaitAnswer(node);
  if (!isAlone) return;
  // A sealed engine reads `peers.json` only when it is unsealed, for which people may take their time, and then deletes
  // it.
  if (isItsOwn(home) && (await node.engine.get().sealStatus()).sealed) return;
  removeDurably(home.peers);
}

/** Whether the engine reads this very file. On an nspawn machine it gets a copy when it starts. */
function isItsOwn({ peers, data }: AgentHome): boolean {
  return peers.startsWith(data);
}

function onlyMe({ identity }: Node): string {
  return JSON.stringify([
    { id: identity.machine_id, address: hostPortOf(identity.address, 'cluster'), non_voter: false },
  ]);
}
