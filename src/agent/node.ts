import { existsSync, readFileSync } from 'node:fs';
import type { Leader } from '../engine/client/leader.js';
import { writeDurably } from '../lib/atomic-file.js';
import type { Serializer } from '../lib/serialize.js';
import {
  type AgentStatus,
  type Followed,
  hasPeerSeal,
  type IdentityDocument,
  type ImagePlugin,
  peerKeysNeeded,
  reasonOf,
  SERVING_CODES,
  type SnapshotState,
  type SystemState,
  slownessOf,
} from '../protocol/index.js';
import type { AuditShipper } from './audit/ship.js';
import { type DeliveredSecrets, renderEngineConfiguration } from './configuration/render.js';
import type { OwnEngine } from './engine/own-engine.js';
import type { EngineSupervisor } from './engine/supervisor.js';
import type { Sickness } from './guard/guarded-node.js';
import type { AgentHome } from './home.js';
import type { AgentLog } from './log.js';
import type { HeldKeys } from './peers/held-keys.js';
import type { GivenShares } from './seal/given-shares.js';
import { sealKeys } from './seal/keys.js';
import { sealToken } from './seal/token.js';
import type { Replicas } from './snapshots/replicas.js';
import { type AgentMemory, inForce } from './state.js';
import type { NodeFaults } from './watch/faults.js';

/** What the commands of the agent work with. */
export interface Node {
  readonly home: AgentHome;
  readonly identity: IdentityDocument;
  readonly memory: AgentMemory;
  readonly supervisor: EngineSupervisor;
  readonly engine: OwnEngine;
  /** Path of the engine's binary in the image. */
  readonly binary: string;
  /** The engine's plugins in the image, with absolute paths. */
  readonly plugins: readonly ImagePlugin[];
  readonly template: string;
  readonly version: string;
  /** Only where systemd runs the node. */
  readonly system?: () => SystemState;
  /** State of the scheduled snapshots; null while this node does not lead. */
  snapshots: SnapshotState | null;
  /** The newest snapshot on this disk, while this node does not lead. */
  keptSnapshot?: AgentStatus['kept_snapshot'];
  /** The engine's failing background work, while this node is the leader. */
  background?: AgentStatus['background'];
  /** The logins at each auth method, while this node is the leader. */
  logins?: AgentStatus['logins'];
  readonly replicas: Replicas;
  unreplicated?: AgentStatus['unreplicated_snapshots'];
  /** Runs whatever starts, stops or changes the engine, one at a time. */
  readonly changes: Serializer;
  readonly faults: NodeFaults;
  /** Copies snapshots to object storage one at a time, so that none is sent twice. */
  readonly copying: Serializer;
  /** Why the last renewal of the certificate failed; null after one that succeeded. */
  renewalFailure: string | null;
  /** Why the certificate and key that are in the server's files now are not served. */
  pairFailure?: string | undefined;
  /**
   * Addresses of nodes with another engine, one of which leads next. This node's engine will not find it, and clients that are
   * redirected here have to.
   */
  successors: readonly string[];
  /** Whether the engine is to close each connection after its next response. */
  closesConnections?: boolean;
  /** Whether the `api_addr` of the last known leader leads elsewhere than to its agent. */
  leaderBypassesAgent?: boolean;
  /** Whether clients are kept away for a restart. This is not stored, so it ends with the agent. */
  isSuspended?: boolean;
  /** Whether the packet filter holds the clients. */
  holdsClients?: boolean;
  /** When a redirected client last had to wait for the engine, by `performance.now()`. */
  heldClientAt?: number | undefined;
  /** When the engine was last ended because it could not serve as the leader, by cause and `performance.now()`. */
  gaveWayAt?: ReadonlyMap<Sickness, number>;
  /** When the engine last answered a health check of a load balancer, likewise. */
  answeredAt?: number;
  /** What this node heard last of its leader, while it is a non-voter. */
  followed?: Followed | undefined;
  readonly audit: AuditShipper;
  readonly shares: GivenShares;
  readonly peerKeys: HeldKeys;
  readonly log: AgentLog;
}

/** Whether the machine's own certificate was signed and delivered. */
export function isEnrolled(node: Node): boolean {
  return existsSync(node.home.tls.certificate) && existsSync(node.home.tls.serverCa);
}

const ACTIVE = 200;

/** How many times as long the agent waits for its engine; see {@link slownessOf}. */
export function slownessAt({ memory }: Pick<Node, 'memory'>): number {
  const { configuration } = memory.get();
  return configuration ? slownessOf(configuration) : 1;
}

/** How long the agent waits for an engine that it only looks at. Each timeout costs a slow machine a new TLS handshake. */
export function briefly(node: Pick<Node, 'memory'>): { readonly deadlineMs: number } {
  return { deadlineMs: 1_000 * slownessAt(node) };
}

/** The status code of the engine's health check; null when it does not answer. */
export async function ownHealthCode(node: Node): Promise<number | null> {
  const health = await node.engine
    .get()
    .health(briefly(node))
    .catch(() => null);
  return health?.code ?? null;
}

/** What the engine says of its leader; null unless it runs and answers, which only an unsealed one does. */
export async function ownLeader(node: Node): Promise<Leader | null> {
  if (node.supervisor.process !== 'running') return null;
  return await node.engine
    .get()
    .leader(briefly(node))
    .catch(() => null);
}

/** Repeats work for as long as the agent runs, with a pause after each run. @param failure logged when a run fails */
export function keepPolling(node: Node, pauseMs: number, failure: string, work: () => Promise<void>): void {
  void work()
    .catch((error: unknown) => node.log.warn({ reason: reasonOf(error) }, failure))
    .finally(() => setTimeout(() => keepPolling(node, pauseMs, failure, work), pauseMs).unref());
}

/**
 * Whether the node may get traffic: it passed the trust gate, is no non-voter, its engine serves, and it gets what others write.
 *
 * @param code health code of its engine; null when it does not answer
 */
export function isFitForTraffic(node: Node, code: number | null): boolean {
  const isOpen = acceptsClients(node) && !node.memory.get().follows;
  return isOpen && SERVING_CODES.has(code ?? 0) && !node.faults.keepOut(code === ACTIVE);
}

/** Whether the node is admitted, and not suspended. */
export function acceptsClients({ memory, isSuspended }: Pick<Node, 'memory' | 'isSuspended'>): boolean {
  return memory.get().admitted && !isSuspended;
}

/**
 * Whether the engine may run: the node was not told to leave, is not halted while another node is recovered, and does
 * not wait for the keys of its peer seal.
 */
export function mayRun(node: Node): boolean {
  const { left, recovery } = node.memory.get();
  return !left && recovery !== 'halted' && !lacksKeys(node);
}

/** @throws QuorateError `QRT-SEAL-KEY-NEEDED` while the node waits for the keys of its peer seal */
export function assertHasKeys(node: Node): void {
  if (lacksKeys(node)) throw peerKeysNeeded(node.identity.environment, node.identity.machine_id);
}

function lacksKeys({ memory, peerKeys }: Node): boolean {
  return hasPeerSeal(memory.get().configuration) && peerKeys.held === null;
}

/**
 * Writes the engine's configuration file. Does nothing before a deploy has delivered the runtime configuration, nor
 * without the keys of a peer seal.
 *
 * @param open endpoints that need no token; see `whileOpen`. @default none
 */
export function writeConfiguration(node: Node, open: string | null = null): void {
  const { configuration, listener, recovery } = inForce(node.memory.get());
  if (!configuration || lacksKeys(node)) return;
  const input = { ...node, configuration, listener, open, apart: recovery === 'apart', ...deliveredSecrets(node) };
  writeDurably(node.home.configuration, renderEngineConfiguration(node.template, input), node.home.engineReads);
}

export function deliveredSecrets({ home, peerKeys }: Node): DeliveredSecrets {
  return {
    sealToken: sealToken(home).read()?.token,
    sealKeys: sealKeys(home).read()?.keys ?? [],
    peerStanza: peerKeys.stanza,
    sealCredentials: existsSync(home.sealCredentials) ? readFileSync(home.sealCredentials, 'utf8') : undefined,
  };
}
