import type { AutopilotSettings, EngineRelease, SealType, Step } from '../../schema/index.js';

/** A machine that Terraform made and wants to be a member. Its slot tells whether it votes (`isNonVoter`). */
export interface DesiredNode {
  /** Machine id and raft node_id; never used again. */
  readonly id: string;
  readonly slot: string;
  readonly zone: string;
  readonly address: string;
  /** Digest of the image that it boots. */
  readonly image: string;
}

/** What the stack asks for, as far as membership is concerned. A member that is not in `nodes` is to be removed. */
export interface Desired {
  readonly environment: string;
  readonly nodes: readonly DesiredNode[];
  readonly engine: EngineRelease;
  readonly seal: SealType;
  /** The auto-seal that the cluster had before, if the stack still names it. */
  readonly formerSeal: SealType | null;
  /** Settings for the time between operations; an operation sets them as its last step. */
  readonly autopilot: AutopilotSettings;
  readonly timing: Timing;
  /** Whether nodes can be unsealed without a person, as in a lab with its own key. Only used with the Shamir seal. */
  readonly unattendedUnseal: boolean;
  /** The people who get the shares of a new cluster, as text. @default not known */
  readonly holders?: string;
  /** Whether the stack allows a pair of versions that nobody has tried together. */
  readonly allowUnknownVersionPair: boolean;
  /** Whether this version of Quorate does not know the engine's release. @default false */
  readonly unknownRelease?: boolean;
  /** Whether the stack has a hook to run between the trust gate and the promotion. */
  readonly hook: boolean;
  /** Whether the machines stay empty, ready to take over the cluster of another environment. */
  readonly standby: boolean;
  /** Whether the convergence waits for the balancer; false when the platform has none. */
  readonly balancer: boolean;
}

/** How long the planner waits. Durations are in milliseconds; `now` and all times are milliseconds since the epoch. */
export interface Timing {
  /** How long a joiner must be in sync without a break before it is trusted (law 5). */
  readonly stabilization: number;
  /** The same during the first deploy, when there is no data to catch up with and no client. */
  readonly bootstrapStabilization: number;
  /** How long a new node may stay untrusted without catching up. The time to load the data is added to it. */
  readonly gate: number;
  /** Limit for any other wait: for a leader, a restart, a vote. After it the plan is held with the last state seen. */
  readonly patience: number;
  /** How long the engine of a new machine may be silent before it fails verification. */
  readonly silence: number;
  /** How long a member's engine may be silent before it is restarted. An election or a start takes only seconds. */
  readonly hang: number;
  /** How long a join may take to show in the Raft configuration, and a member to be found healthy by its leader. */
  readonly contact: number;
  /** How long a restarted joiner may be without its seal configuration: an engine that starts shows none for a moment. */
  readonly firstLog: number;
  /** Time for auto-unseal: an engine tries it every 5 s from its start on, but never after it was sealed manually. */
  readonly autoUnseal: number;
  /** How long a node that gets no new traffic may keep its connections before it is removed anyway. */
  readonly drain: number;
  /** Minimum time between the two readings that prove a removal: one autopilot update and one reconcile interval. */
  readonly confirmation: number;
  /** Minimum time between two leadership moves: a node that stepped down does not stand for election before (law 6). */
  readonly leadershipSpacing: number;
  /** How long a leader on Vault Community should have led before an upgrade: only then can it hold joiners back. */
  readonly minimalHold: number;
}

/** How long a node sleeps after it stepped down, milliseconds; hard-coded in the engine. */
export const STEP_DOWN_SLEEP = 10_000;

/** Timing that follows from the interval at which the engine's autopilot updates and reconciles. */
export function timingFor(autopilotInterval: number, changes: Partial<Timing> = {}): Timing {
  return {
    stabilization: 1_000,
    bootstrapStabilization: 200,
    gate: 120_000,
    patience: 60_000,
    silence: 30_000,
    hang: 20_000,
    contact: 10_000,
    firstLog: 15_000,
    autoUnseal: 7_000,
    drain: 30_000,
    confirmation: 2 * autopilotInterval,
    leadershipSpacing: STEP_DOWN_SLEEP,
    minimalHold: 10_000,
    ...changes,
  };
}

/** What a cluster runs with when no operation is in progress, unless the stack says otherwise. */
export const PRODUCTION_AUTOPILOT: AutopilotSettings = {
  cleanupDeadServers: false,
  deadServerLastContactThreshold: 86_400,
  lastContactThreshold: 10,
  maxTrailingLogs: 1000,
  minQuorum: 0,
  serverStabilizationTime: 10,
};

/**
 * Whether the engine has the wanted settings. Zeros are not compared, because the engine reads a zero as "leave it as
 * it is": a `min_quorum` that was set once can be changed, but never set back to 0.
 */
export function isInForce(wanted: AutopilotSettings, present: AutopilotSettings): boolean {
  return Object.entries(wanted).every(
    ([name, value]) => value === 0 || present[name as keyof AutopilotSettings] === value,
  );
}

/** What a step writes to autopilot. The executor, the plan's projection and the tests' model all take it from here. */
export function autopilotChange(
  step: Extract<Step, { type: 'hold' | 'release' | 'settle' }>,
): Partial<AutopilotSettings> {
  if (step.type === 'settle')
    return Object.fromEntries(Object.entries(step.settings).filter(([, value]) => value !== 0));
  return { cleanupDeadServers: false, serverStabilizationTime: step.type === 'hold' ? step.seconds : 1 };
}

/** How many voters have to agree: a majority of all that are configured, dead ones included. */
export function quorumOf(voters: number): number {
  return voters === 0 ? 0 : Math.floor(voters / 2) + 1;
}

/** How many live voters may still fail before the cluster cannot commit; negative when it already cannot. */
export function toleranceOf(voters: number, live: number): number {
  return live - quorumOf(voters);
}
