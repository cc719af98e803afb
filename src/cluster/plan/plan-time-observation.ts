import type { EngineName, SealType } from '../../schema/index.js';
import {
  type Desired,
  type DowngradeRecord,
  isNonVoter,
  type MachineState,
  NO_OP_STATE,
  type NodeReport,
  type Observed,
  type ObservedNode,
  PRODUCTION_AUTOPILOT,
  type RaftServer,
  timingFor,
} from '../model/index.js';

/** A member as Terraform's refreshed prior state knows it. */
export interface PriorMember {
  readonly slot: string;
  /** Image digest. */
  readonly image: string;
  /** Engine version of that image. */
  readonly version: string;
  readonly machine: MachineState;
  /** The server that it runs in, on hosts. */
  readonly host?: string | undefined;
}

/** A member as the configuration wants it, with what is known when the plan is made. */
export interface PlannedMember {
  readonly slot: string;
  readonly image: string;
  /** Whether Terraform replaces the machine although its image stays the same (taint, -replace). */
  readonly replaced: boolean;
  /** The server that it is to run in, on hosts. */
  readonly host?: string | undefined;
}

/** The settings that decide which steps there are. */
export interface PlanTimeSettings extends Omit<Desired, 'nodes' | 'autopilot' | 'timing' | 'holders'> {
  /** What the members of the prior state run. */
  readonly engineBefore: EngineName;
  /** The seal of the existing cluster; null before the first deploy. */
  readonly sealBefore: SealType | null | undefined;
  /** Set when an operator accepted what is lost by going back to an older version. */
  readonly returnTo: DowngradeRecord | null;
  /** Whether the configuration changes in a way that engines read only when they start. @default false */
  readonly restarts?: boolean;
  /** Whether the secondary site is the leader, after a failover. @default false */
  readonly secondLeads?: boolean;
}

const LONG_AGO = 0;
const CLUSTER = 'present';

/** Stand-in for the id of the machine that the slot has now. */
export function oldId(slot: string): string {
  return `${slot}-old`;
}

/** Stand-in for the id of the machine that the slot will get. */
export function newId(slot: string): string {
  return `${slot}-new`;
}

/** The desired state, with stand-ins for ids. */
export function desiredObservation(
  ids: readonly string[],
  { returnTo: _, sealBefore: __, engineBefore: ___, ...settings }: PlanTimeSettings,
): Desired {
  return {
    nodes: ids.map((id) => ({ id, slot: id.split('-')[0] ?? id, zone: '', address: '', image: '' })),
    autopilot: PRODUCTION_AUTOPILOT,
    timing: timingFor(200),
    ...settings,
  };
}

/** The presumed state of the cluster: members whose machines run do serve, and the first of them is the leader. */
export function presumedObservation(
  prior: readonly PriorMember[],
  fresh: readonly string[],
  kept: ReadonlySet<string>,
  settings: PlanTimeSettings,
): Observed {
  const booted = fresh.map((id) => emptyNode(id, settings));
  if (prior.length === 0) {
    return {
      nodes: booted,
      cluster: null,
      custody: { state: 'none' },
      secured: false,
      opState: NO_OP_STATE,
      paused: null,
      hook: null,
      missingPlugins: [],
      differences: [],
      ...peerSealOf([], settings),
    };
  }
  const alive = prior.filter(({ slot, machine }) => machine === 'running' || kept.has(oldId(slot)));
  const { secondLeads = false } = settings;
  const voters = prior.filter(({ slot }) => !isNonVoter(slot, { secondLeads }));
  const leading = alive.find((member) => voters.includes(member));
  const active = oldId(leading?.slot ?? '');
  const ids = prior.map(({ slot }) => oldId(slot));
  const servers: readonly RaftServer[] = prior.map((member) => ({
    id: oldId(member.slot),
    address: '',
    voter: voters.includes(member),
    healthy: alive.includes(member),
  }));
  const versionHistory = [...new Set(prior.map(({ version }) => version))];
  const membership = { servers, autopilot: PRODUCTION_AUTOPILOT, versionHistory };
  const cluster = { clusterId: CLUSTER, active, activeSince: LONG_AGO, appliedIndex: 1, membership };
  return {
    nodes: [...prior.map((member) => priorNode(member, active, alive.includes(member), settings)), ...booted],
    cluster: leading === undefined ? null : cluster,
    custody: { state: 'confirmed', clusterId: CLUSTER, seal: settings.sealBefore ?? settings.seal },
    secured: true,
    opState: { ...NO_OP_STATE, established: ids, peakVoters: voters.length, returnTo: settings.returnTo, secondLeads },
    paused: null,
    hook: null,
    missingPlugins: [],
    differences: [],
    ...peerSealOf(settings.sealBefore === 'peers' ? ids : [], settings),
  };
}

/** @param members the nodes that have its keys */
function peerSealOf(members: readonly string[], { seal }: PlanTimeSettings): Pick<Observed, 'peerSeal'> {
  return seal === 'peers' ? { peerSeal: { revision: 0, generation: 1, members, exposed: false } } : {};
}

function priorNode(
  { slot, version, machine }: PriorMember,
  active: string,
  alive: boolean,
  settings: PlanTimeSettings,
): ObservedNode {
  const id = oldId(slot);
  const serving: NodeReport = {
    ...emptyReport(settings),
    listener: 'public',
    admitted: true,
    follows: isNonVoter(slot, { secondLeads: settings.secondLeads ?? false }),
    release: { name: settings.engineBefore, version },
    healthCode: id === active ? 200 : 429,
    initialized: true,
    sealed: false,
    shares: 1,
    removed: false,
    version,
    clusterId: CLUSTER,
    appliedIndex: 1,
    hasData: true,
    sealType: settings.sealBefore ?? settings.seal,
  };
  const report = alive ? serving : null;
  const target = alive ? 'healthy' : 'absent';
  // A new seal in the stack has not been delivered to this node yet.
  const configuration = serving.sealType !== settings.seal ? 'outdated' : settings.restarts ? 'restart' : 'current';
  return { id, slot, machine: alive ? 'running' : machine, known: true, report, configuration, target };
}

function emptyNode(id: string, settings: PlanTimeSettings): ObservedNode {
  const slot = id.split('-')[0] ?? id;
  const report = emptyReport(settings);
  return { id, slot, machine: 'running', known: true, report, configuration: 'none', target: 'unhealthy' };
}

function emptyReport(settings: PlanTimeSettings): NodeReport {
  return {
    enrolled: true,
    listener: 'closed',
    admitted: false,
    release: settings.engine,
    process: 'running',
    healthCode: 501,
    initialized: false,
    sealed: true,
    sealType: settings.seal,
    shares: 0,
    restarted: null,
    migration: false,
    removed: null,
    version: settings.engine.version,
    clusterId: null,
    appliedIndex: null,
    hasData: false,
    lastError: null,
    faults: [],
    snapshotTime: null,
    init: 'none',
    keyRevision: 0,
  };
}
