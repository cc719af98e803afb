import {
  type CustodyState,
  type HookState,
  NO_OP_STATE,
  type OperationState,
  type Pause,
  PRODUCTION_AUTOPILOT,
} from '../../../../src/cluster/model/index.js';
import type { EngineName, EngineRelease } from '../../../../src/schema/index.js';
import type { AutopilotSettings } from '../../../../src/schema/steps/convergence.js';
import { Random } from './random.js';

/** Defects that an image can have. */
export type Defect =
  | 'none'
  | 'no-start'
  | 'no-unseal'
  | 'own-cluster'
  | 'lags'
  | 'redirects'
  | 'wrong-seal'
  | 'wrong-version';

export type SimSeal = 'transit' | 'shamir';

/** A machine with its agent and engine, as they really are. */
export interface SimNode {
  readonly id: string;
  readonly slot: string;
  readonly engine: EngineName;
  readonly version: string;
  readonly defect: Defect;
  machine: 'running' | 'stopped' | 'gone';
  /** Stopped for good by us, not by a fault. */
  retired: boolean;
  /** Until then the operator cannot reach the agent, and the platform knows nothing. */
  cutUntil: number;
  known: boolean;
  configured: boolean;
  restartNeeded: boolean;
  listener: 'closed' | 'public';
  admitted: boolean;
  /** Admitted as a follower: it takes no traffic. */
  follows: boolean;
  /** Its data is from before a failover. */
  superseded: boolean;
  process: 'running' | 'stopped';
  startedAt: number;
  /** Its engine answers nothing, but still takes part in raft. */
  hangs: boolean;
  /** Its cluster port was taken when its engine started: it answers, and gets no log until it is started again. */
  deaf: boolean;
  /** Its engine ends whenever it is started, until its data is wiped. */
  damaged: boolean;
  /** Raft data; `index` is what it has applied. */
  data: { clusterId: string; index: number } | null;
  shares: number;
  firstLogAt: number | null;
  bricked: boolean;
  sealed: boolean;
  /** The seal that its engine was started with, and whether it will migrate the storage to that seal once it leads. */
  seal: SimSeal;
  migrating: boolean;
  /** Its configuration names the former auto-seal as disabled, or it could not migrate away from it. */
  leaves: boolean;
  /** The seal in the configuration that was delivered; the engine uses it from its next start on. */
  delivered: SimSeal;
  unsealAt: number | null;
  healthySince: number | null;
  removedAt: number | null;
  sleepUntil: number;
  lagUntil: number;
  /** Until then its engine runs for a moment every few seconds, from the time at which it has a vote. */
  stallsUntil: number;
  init: 'none' | 'asked' | 'replied';
  /** A joiner with the Shamir seal that was asked to join, and becomes a member when it is unsealed. */
  pendingJoin: boolean;
  /** Whether a write through it succeeded since it was last wiped. */
  proven: boolean;
  target: 'healthy' | 'unhealthy' | 'draining' | 'drained';
  targetAt: number;
}

/** One entry of the true raft configuration. */
export interface SimServer {
  voter: boolean;
  /** OpenBao's durable non-voter. */
  sticky: boolean;
  promoteAsked: boolean;
  demoteAsked: boolean;
  votedAt: number;
}

/** The cluster as it really is. */
export interface SimRaft {
  readonly clusterId: string;
  readonly servers: Map<string, SimServer>;
  leader: string | null;
  leaderSince: number;
  electionAt: number | null;
  /** A former leader that believes for another half second that it leads. */
  staleLeader: string | null;
  commit: number;
  settings: AutopilotSettings;
  readonly versions: string[];
  /** The version history that the next leader reads, if it differs from the present one. */
  storedVersions: readonly string[] | null;
  readonly resurrections: { id: string; at: number }[];
  nextAutopilot: number;
}

/** Everything outside the planner; it changes all the time. */
export class World {
  now = 1_000_000;
  readonly nodes = new Map<string, SimNode>();
  raft: SimRaft | null = null;
  custody: CustodyState = { state: 'none' };
  secured = false;
  opState: OperationState = NO_OP_STATE;
  paused: Pause | null = null;
  /** The user's hook as the running operator knows it, when it ends, and what it says. */
  hook: HookState | null = null;
  hookEndsAt = 0;
  hookSays: 'yes' | 'no' = 'yes';
  inits = 0;
  /** Whether the nodes in the slots `fa`, `fb` … are to vote, and the others to follow. */
  secondLeads = false;
  /** The most nodes of one stack that ever voted at once. Leftovers of earlier stacks do not count. */
  peakVoters = 0;
  lastRemoval = { id: '', at: Number.NEGATIVE_INFINITY };
  /** Nodes that were lost at some time, so that they may have been removed as dead. */
  readonly fallen = new Set<string>();
  /** The nodes that the stack of the last deploy asks for. */
  asked: readonly string[] = [];
  /** How often a node stepped down. */
  /** Whether operators check their fencing token before every change. */
  fenced = true;
  readonly violations: string[] = [];
  readonly log: string[] = [];
  readonly random: Random;
  /** The seal that the storage has, and the one that the stack of the last deploy asks for. */
  seal: SimSeal;
  wantedSeal: SimSeal;

  /** Versions that have led a copy of the data. */
  readonly tried = new Set<string>();

  constructor(
    /** The engine of the present or last leader: it decides how membership works. */
    public engine: EngineName,
    readonly bootstrapped: SimSeal,
    seed: number,
  ) {
    this.seal = bootstrapped;
    this.wantedSeal = bootstrapped;
    this.random = new Random(seed);
  }

  node(id: string): SimNode {
    const node = this.nodes.get(id);
    if (node === undefined) throw new Error(`the simulated world has no node ${id}`);
    return node;
  }

  /** Running, unsealed and able to take part. */
  serves(id: string): boolean {
    const node = this.nodes.get(id);
    return (
      node !== undefined &&
      node.machine === 'running' &&
      node.process === 'running' &&
      !node.sealed &&
      !node.deaf &&
      !this.stalls(node) &&
      node.removedAt === null &&
      node.data?.clusterId === this.raft?.clusterId
    );
  }

  stalls({ id, stallsUntil }: SimNode): boolean {
    return this.now < stallsUntil && this.raft?.servers.get(id)?.voter === true && this.now % 4_000 >= 200;
  }

  /** Whether the node is in the place that does not lead. */
  follows(id: string): boolean {
    return /^f[a-g]-/.test(id) !== this.secondLeads;
  }

  voters(): string[] {
    return [...(this.raft?.servers ?? [])].filter(([, server]) => server.voter).map(([id]) => id);
  }

  liveVoters(): string[] {
    return this.voters().filter((id) => this.serves(id));
  }

  violated(law: string, what: string): void {
    this.violations.push(`law ${law} at ${this.now}: ${what}`);
  }

  note(line: string): void {
    this.log.push(`${this.now} ${line}`);
  }
}

/** A machine that has just booted from an image. */
export function boot(
  world: World,
  id: string,
  { name: engine, version }: EngineRelease,
  defect: Defect = 'none',
): SimNode {
  const node: SimNode = {
    id,
    slot: id.split('-')[0] ?? id,
    engine,
    version,
    defect,
    machine: 'running',
    retired: false,
    cutUntil: 0,
    known: true,
    configured: false,
    restartNeeded: false,
    listener: 'closed',
    admitted: false,
    follows: false,
    superseded: false,
    process: 'running',
    startedAt: world.now,
    hangs: false,
    deaf: false,
    damaged: false,
    data: null,
    shares: 0,
    firstLogAt: null,
    bricked: false,
    sealed: true,
    seal: world.wantedSeal,
    delivered: world.wantedSeal,
    migrating: false,
    leaves: false,
    unsealAt: null,
    healthySince: null,
    removedAt: null,
    sleepUntil: 0,
    lagUntil: 0,
    stallsUntil: 0,
    init: 'none',
    pendingJoin: false,
    proven: false,
    target: 'unhealthy',
    targetAt: 0,
  };
  world.nodes.set(id, node);
  return node;
}

/** Bootstraps a cluster with one node. */
export function found(world: World, id: string): void {
  const servers = new Map([[id, { voter: true, sticky: false, promoteAsked: false, demoteAsked: false, votedAt: 0 }]]);
  world.raft = {
    clusterId: `cluster-${world.inits}`,
    servers,
    leader: null,
    leaderSince: 0,
    electionAt: world.now + 1_500,
    staleLeader: null,
    commit: 900 + world.random.below(300),
    // Somebody once set `min_quorum`, which no engine sets back to 0.
    settings: { ...PRODUCTION_AUTOPILOT, minQuorum: 3 },
    versions: [],
    storedVersions: null,
    resurrections: [],
    nextAutopilot: 0,
  };
}
