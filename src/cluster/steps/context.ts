import type { AgentClient } from '../../channel/index.js';
import { type EngineClient, EngineError, EngineUnreachable } from '../../engine/index.js';
import type { Step } from '../../schema/index.js';
import { type EngineRelease, hasCode, QuorateError, type SnapshotManifest, slownessOf } from '../../schema/index.js';
import type { HeldLock, Journal } from '../../state/index.js';
import type { ClusterAccess, MachineView } from '../access.js';
import { problemError } from '../model/index.js';
import type { Observation } from '../observe/observe.js';
import { unknownLeader } from '../plan/index.js';
import type { ClusterSpec } from '../spec/cluster-spec.js';

/** What a step works with. */
export interface StepContext {
  readonly access: ClusterAccess;
  readonly spec: ClusterSpec;
  readonly lock: HeldLock;
  readonly signal: AbortSignal;
  readonly progress: (line: string, phase?: string) => void;
  /** Corrects only Quorate's own settings: a user's policy may have been changed in an emergency. @default false */
  readonly isRepair?: boolean;
  /** Whether progress leaves out the planner's reasons and the single settings. @default false */
  readonly isBrief?: boolean;
}

/** What a command needs to observe the cluster before it does anything. It holds no lock and changes nothing. */
export type JobContext = Pick<StepContext, 'access' | 'spec' | 'signal'>;

/**
 * Restores a snapshot in the sandbox, and checks that the engine of the stack's image serves everything in it.
 *
 * @throws QuorateError `QRT-VERSION-TRIAL` with what the engine does not serve, `QRT-VERSION-PAIR-UNKNOWN` when the
 * trial is required and no sandbox is available
 */
export type VersionTrial = (
  manifest: SnapshotManifest,
  context: StepContext & {
    /** Mounts that are part of the current engine itself: the new one need not serve them. */
    readonly core: readonly string[];
    /** The current version, unless the pair of versions requires the trial. */
    readonly from?: string | undefined;
  },
) => Promise<void>;

/** What a convergence works with, and where it reports. */
export interface Convergence extends StepContext {
  readonly journal: Journal;
  readonly tryVersion: VersionTrial;
  /** Called with every step before it is run. @default does nothing */
  readonly follow?: (step: Step) => void;
  /** Asked before every step: true ends the convergence there. @default it ends when nothing is left to do */
  readonly until?: ((observation: Observation, next: Step) => boolean) | undefined;
}

/** Address of a machine of this environment. */
export async function addressOf({ access }: Pick<StepContext, 'access'>, id: string): Promise<string> {
  const machine = (await access.platform.machines()).find((candidate) => candidate.id === id);
  if (machine) return machine.address;
  throw new QuorateError(
    'QRT-NO-MACHINE',
    `there is no machine ${id} any more`,
    'Deploy again: that makes a new plan.',
  );
}

/** The agent at this address; null when there is no machine any more. */
export async function agentAt(platform: ClusterAccess['platform'], address: string): Promise<AgentClient | null> {
  // On a host with one address, a machine that waits or is gone has the same one.
  const there = (await platform.machines()).filter((one) => one.address === address);
  const machine = there.find(({ state }) => state === 'running') ?? there[0];
  return machine === undefined ? null : await platform.agent(machine.id);
}

/** The engine's release at this address, as the agent there reports it; null when there is no machine any more. */
export async function releaseAt(platform: ClusterAccess['platform'], address: string): Promise<EngineRelease | null> {
  return (await (await agentAt(platform, address))?.status())?.engine.release ?? null;
}

/** The operator's client for the active node. Every call asks the nodes which one that is. */
export async function activeEngine(context: StepContext): Promise<EngineClient> {
  return await context.access.logins.as('operator', await activeAddress(context));
}

/**
 * Address of the node that is active now. If a node does not answer in time, all are asked again with twice the time.
 *
 * @throws QuorateError `QRT-NO-LEADER`, or `QRT-LEADER-UNKNOWN` when a silent node may be the active one
 */
export async function activeAddress(context: JobContext, attempt = 1): Promise<string> {
  const { platform, logins } = context.access;
  const deadlineMs = 3_000 * slownessOf(context.spec.settings) * attempt;
  const machines = await platform.machines();
  const silent = machines.filter(({ state }) => state === 'unknown').map(({ id }) => id);
  const ask = async ({ id, address }: MachineView) => {
    const client = await logins.connect('operator', address);
    const { code } = await client.health({ deadlineMs, signal: context.signal }).catch((error: unknown) => {
      if (error instanceof EngineUnreachable && !['refused', 'tls'].includes(error.kind)) silent.push(id);
      throw error;
    });
    if (code === 200) return address;
    throw new Error(`${address} answers ${code}`);
  };
  // All are asked at once: one that hangs, as a leader does while it hands over, must not delay the others.
  const found = await Promise.any(machines.filter(({ state }) => state === 'running').map(ask)).catch(() => null);
  if (found !== null) return found;
  if (silent.length > 0 && attempt === 1) return await activeAddress(context, 2);
  if (silent.length > 0) throw problemError(unknownLeader(silent.sort(), context.spec.environment));
  throw new QuorateError(
    'QRT-NO-LEADER',
    'no node of the cluster is active at this moment',
    'An election takes a few seconds: deploy again. If it lasts, `quorate status` shows what is missing.',
  );
}

/** Whether a step failed because it found no leader. A standby that knows of no leader answers 500 and says so. */
export function isLeaderless(error: unknown): boolean {
  if (error instanceof EngineError) return error.says('active cluster node not found');
  return hasCode(error, 'QRT-NO-LEADER', 'QRT-LEADER-UNKNOWN');
}

/** Whether a timeout or an election has left the outcome of a write open. Only an idempotent one may be repeated. */
export function isInterruptedWrite(error: unknown): boolean {
  if (error instanceof EngineUnreachable) return error.kind === 'timeout';
  const byElection = ['leadership lost', 'node is not the leader', 'context canceled'];
  return error instanceof EngineError && (error.status === 307 || byElection.some((text) => error.says(text)));
}
