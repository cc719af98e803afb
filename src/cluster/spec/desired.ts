import { type EngineCapabilities, engineCapabilities, isUnknownRelease } from '../../engine/index.js';
import { type AutopilotSettings, slownessOf } from '../../schema/index.js';
import { describeHolders } from '../keys/shares.js';
import { type Desired, type Observed, PRODUCTION_AUTOPILOT, type Timing, timingFor } from '../model/index.js';
import { type ClusterSpec, membersOf } from './cluster-spec.js';
import { AUTOPILOT_INTERVAL_MS } from './runtime.js';

/** The stack's configuration in the form that the planner uses. */
export function desiredOf(spec: ClusterSpec): Desired {
  return {
    environment: spec.environment,
    nodes: membersOf(spec).map(({ machine_id, slot, zone, address, image }) => ({
      id: machine_id,
      slot,
      zone,
      address,
      image,
    })),
    engine: spec.engine,
    seal: spec.seal.type,
    formerSeal: spec.former_seal?.type ?? null,
    autopilot: autopilotOf(spec),
    timing: slowed(timingFor(AUTOPILOT_INTERVAL_MS), slownessOf(spec.settings)),
    unattendedUnseal: spec.custody.type === 'lab',
    ...(spec.custody.type === 'pgp' && { holders: describeHolders(spec.custody) }),
    allowUnknownVersionPair: spec.allow_unknown_version_pair,
    unknownRelease: isUnknownRelease(spec.engine),
    hook: spec.hook !== null,
    standby: spec.standby_of !== null,
    balancer: spec.balancer_address !== null,
  };
}

/** What the leader's engine can do, because it manages membership; without a leader, what the wanted engine can do. */
export function capabilitiesNow(
  { engine }: Pick<ClusterSpec, 'engine'>,
  { nodes, cluster }: Observed,
): EngineCapabilities {
  const leader = nodes.find(({ id }) => id === cluster?.active);
  return engineCapabilities(leader?.report?.release ?? engine);
}

function autopilotOf({ autopilot }: ClusterSpec): AutopilotSettings {
  const { last_contact_threshold, max_trailing_logs, server_stabilization_time } = autopilot ?? {};
  return {
    ...PRODUCTION_AUTOPILOT,
    lastContactThreshold: last_contact_threshold ?? PRODUCTION_AUTOPILOT.lastContactThreshold,
    maxTrailingLogs: max_trailing_logs ?? PRODUCTION_AUTOPILOT.maxTrailingLogs,
    serverStabilizationTime: server_stabilization_time ?? PRODUCTION_AUTOPILOT.serverStabilizationTime,
  };
}

function slowed(timing: Timing, slowness: number): Timing {
  return {
    ...timing,
    gate: timing.gate * slowness,
    patience: timing.patience * slowness,
    silence: timing.silence * slowness,
    hang: timing.hang * slowness,
    contact: timing.contact * slowness,
    firstLog: timing.firstLog * slowness,
    autoUnseal: timing.autoUnseal * slowness,
  };
}
