import { freemem, totalmem } from 'node:os';
import { EngineUnreachable } from '../../engine/client/errors.js';
import type { Leader } from '../../engine/client/leader.js';
import type { NodeClient } from '../../engine/client/node-client.js';
import type { CallOptions } from '../../engine/client/options.js';
import { sealAhead } from '../../engine/client/seal.js';
import { engineState } from '../../engine/state.js';
import { isAlive } from '../../lib/process-identity.js';
import { type AgentStatus, asPeerSeal } from '../../protocol/index.js';
import { holdsVirtualIp } from '../entry/virtual-ip.js';
import { briefly, type Node } from '../node.js';
import { isWithPeerSeal } from '../state.js';
import { observerOf } from '../watch/observer.js';
import { filesOf } from './own-files.js';

/** The part of the status that the engine answers itself. The agent knows the rest. */
type EngineAnswers = Omit<
  AgentStatus['engine'],
  'release' | 'process' | 'pid' | 'restarts' | 'restarted' | 'has_data' | 'last_error'
>;

const SILENT: EngineAnswers = {
  health_code: null,
  initialized: null,
  sealed: null,
  seal_type: null,
  shares: null,
  unseal_progress: null,
  migration: null,
  removed: null,
  version: null,
  cluster_id: null,
  is_leader: null,
  leader_address: null,
  active_since: null,
  applied_index: null,
};

/**
 * The node as its own agent sees it, read again at every call.
 *
 * @param engineToo false skips the engine, which may hang and would delay a caller who only asks about the machine
 */
export async function status(node: Node, engineToo = true): Promise<AgentStatus> {
  const { supervisor, memory } = node;
  const state = memory.get();
  const files = filesOf(node);
  const asked = engineToo && supervisor.process === 'running' && files.enrolled;
  const answers = asked ? await answersOf(node.engine.get(), briefly(node)) : SILENT;
  return {
    identity: node.identity,
    agent: {
      version: node.version,
      pid: process.pid,
      memory_bytes: process.memoryUsage.rss(),
      time: new Date().toISOString(),
    },
    ...files,
    ...(process.platform === 'linux' && { memory: { available_bytes: freemem(), total_bytes: totalmem() } }),
    peer_seal: node.peerKeys.status,
    listener: state.listener,
    admitted: state.admitted,
    ...(state.follows && { follows: true, followed: node.followed }),
    ...(state.takeovers > 0 && { takeovers: state.takeovers }),
    ...(state.recovery === 'apart' && { recovery: state.recovery }),
    ...(node.heldClientAt !== undefined && { held_client_ms_ago: Math.round(performance.now() - node.heldClientAt) }),
    holds_virtual_ip: holdsVirtualIp(node.identity),
    snapshots: node.snapshots,
    kept_snapshot: node.keptSnapshot,
    unreplicated_snapshots: node.unreplicated,
    audit: node.audit.state,
    ...(answers.is_leader && { background: node.background, logins: node.logins }),
    faults: [...node.faults.all],
    ...(node.identity.role === 'member' && { observations: observerOf(node).report() }),
    engine: {
      ...answers,
      ...(isPeerSealed(node) && { seal_type: asPeerSeal(answers.seal_type) }),
      release: state.configuration?.engine ?? null,
      process: supervisor.process,
      pid: supervisor.pid,
      restarts: supervisor.restarts,
      restarted: state.joiner !== null && !(await isAlive(state.joiner)),
      has_data: answers.initialized ?? state.used,
      last_error: supervisor.lastError,
    },
  };
}

/** While the disk hangs it cannot be read what the engine was started with. */
function isPeerSealed({ peerKeys, faults, supervisor }: Node): boolean {
  return peerKeys.held !== null && (faults.has('disk') || isWithPeerSeal(supervisor.startedWith));
}

/** Asks a second time after an error, because a restart may have broken the connection, but not after a timeout. */
async function answersOf(engine: NodeClient, within: CallOptions): Promise<EngineAnswers> {
  return await ask(engine, within).catch((error: unknown) => {
    const hangs = error instanceof EngineUnreachable && error.kind === 'timeout';
    return hangs ? SILENT : ask(engine, within).catch(() => SILENT);
  });
}

async function ask(engine: NodeClient, within: CallOptions): Promise<EngineAnswers> {
  const [health, seal, leader] = await Promise.all([
    engine.health(within),
    engine.sealStatus(within).catch((error: unknown) => sealAhead(error) ?? Promise.reject(error)),
    engine.leader(within).catch(() => undefined),
  ]);
  if (typeof seal === 'string') return followerAhead(health.code, seal, leader);
  return engineState(health, seal, leader);
}

/**
 * A standby whose seal was migrated before the storage. Only an unsealed engine answers `sys/leader`, so it is
 * unsealed.
 */
function followerAhead(code: number, seal: string, leader: Leader | undefined): EngineAnswers {
  if (leader === undefined) return SILENT;
  return {
    ...SILENT,
    health_code: code,
    initialized: true,
    sealed: false,
    seal_type: seal,
    migration: true,
    is_leader: leader.is_self,
    leader_address: leader.leader_address || null,
    applied_index: leader.raft_applied_index ?? null,
  };
}
