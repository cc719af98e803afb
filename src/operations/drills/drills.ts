import type { PlanContext } from '../../cluster/index.js';
import {
  assertLed,
  assertOneVersion,
  contextOnceLed,
  membersOf,
  OpStateStore,
  quorumOf,
  whoServes,
} from '../../cluster/index.js';
import { deployCommand, QuorateError } from '../../schema/index.js';
import type { Preparation } from '../job/job.js';
import { type DrillReport, type DrillTools, drillOf, type Fault, isWhole } from './drill.js';

/** Long enough for a leader that is cut off to give up, and for clients to notice. */
const PARTITION_MS = 5_000;

/** Power loss of the machine that is the leader, or of a whole zone. */
export function failoverDrill(tools: DrillTools, zone?: string): Preparation<DrillReport> {
  const { faults } = tools;
  return drill(tools, (planContext, leader) => {
    const struck = zone === undefined ? [leader] : votersIn(planContext, zone);
    assertQuorumOutside(planContext, struck);
    return {
      drill: 'failover',
      struck,
      step: { type: 'cut-power', nodes: struck },
      reason:
        zone === undefined
          ? 'it is the leader: another voter has to take over'
          : `this simulates the loss of zone ${zone}`,
      mayLead: (id) => !struck.includes(id),
      begin: async () => void (await Promise.all(struck.map((id) => faults.cutPower(id)))),
      end: async () => void (await Promise.all(struck.map((id) => faults.start(id)))),
    };
  });
}

/** Reboot of every member at once. */
export function rebootDrill(tools: DrillTools): Preparation<DrillReport> {
  const { faults } = tools;
  return drill(tools, ({ voters }) => ({
    drill: 'reboot',
    struck: voters,
    step: { type: 'reboot', nodes: voters },
    reason: 'the cluster is down meanwhile, and has to come back by itself',
    mayLead: () => true,
    begin: async () => void (await Promise.all(voters.map((id) => faults.reboot(id)))),
    // A machine whose reboot failed, or was interrupted, would stay off otherwise.
    end: async () => void (await Promise.all(voters.map((id) => faults.start(id)))),
  }));
}

/** The network of a zone is cut off, with the machines in it still running. */
export function partitionDrill(tools: DrillTools, zone?: string): Preparation<DrillReport> {
  const { faults } = tools;
  return drill(tools, (planContext, leader) => {
    const cut = zone ?? zoneOf(planContext, leader);
    const struck = votersIn(planContext, cut);
    assertQuorumOutside(planContext, struck);
    return {
      drill: 'partition',
      struck,
      step: { type: 'cut-zone-off', zone: cut, nodes: struck },
      reason: 'after the partition, only the writes of the majority may remain',
      mayLead: (id) => !struck.includes(id),
      lastsMs: PARTITION_MS,
      begin: () => faults.cutOff(cut),
      end: () => faults.reconnect(cut),
    };
  });
}

/** Undoes what a killed drill left behind: reconnects zones, and starts machines that are off. */
export function healJob({ faults }: Pick<DrillTools, 'faults'>): Preparation<readonly string[]> {
  return async ({ spec, access }) => {
    const { declaredLost } = await new OpStateStore(access.store).read();
    const off = (await access.platform.machines()).filter(
      ({ id, state }) => state === 'stopped' && !declaredLost.includes(id),
    );
    const zones = [...new Set(membersOf(spec).map(({ zone }) => zone))];
    return {
      steps: [
        {
          step: { type: 'reconnect', zones },
          reason: 'nothing happens to a zone that is not cut off',
          run: async () => {
            for (const zone of zones) await faults.reconnect(zone);
          },
        },
        ...off.map(({ id }) => ({
          step: { type: 'start', node: id } as const,
          reason: 'it is off',
          run: () => faults.start(id),
        })),
      ],
      conclude: async () => off.map(({ id }) => id),
    };
  };
}

/** @param faultOf returns the fault for a healthy cluster with this leader */
function drill(
  tools: DrillTools,
  faultOf: (planContext: PlanContext, leader: string) => Fault,
): Preparation<DrillReport> {
  return async (context) => {
    const planContext = await contextOnceLed(context);
    const leader = assertHealthy(planContext);
    return drillOf(planContext, leader, faultOf(planContext, leader), tools);
  };
}

function zoneOf({ desired }: PlanContext, id: string): string {
  return desired.nodes.find((node) => node.id === id)?.zone ?? '';
}

function votersIn({ desired, voters }: PlanContext, zone: string): readonly string[] {
  const inside = desired.nodes.filter((node) => node.zone === zone && voters.includes(node.id)).map(({ id }) => id);
  if (inside.length > 0) return inside;
  throw new QuorateError(
    'QRT-NO-ZONE',
    `no voter is in zone ${zone}: expected one of ${[...new Set(desired.nodes.map((node) => node.zone))].join(', ')}`,
    `\`quorate status ${desired.environment}\` lists the zones.`,
  );
}

/**
 * Refuses a drill unless the cluster is healthy: it must not add a fault to an emergency.
 *
 * @returns its leader
 * @throws QuorateError `QRT-NOT-WHOLE`; `QRT-UNATTENDED` when nodes that restart would wait for people with shares
 */
export function assertHealthy(planContext: PlanContext): string {
  const { desired } = planContext;
  const leader = assertLed(planContext);
  assertOneVersion(planContext);
  if (!isWhole(planContext)) {
    throw new QuorateError(
      'QRT-NOT-WHOLE',
      `drills need a healthy cluster: expected every voter to serve and be in sync, received ${whoServes(planContext)}`,
      `To undo an earlier drill: quorate drill heal ${desired.environment}. For everything else: ${deployCommand(desired.environment)}.`,
    );
  }
  if (desired.seal === 'shamir' && !desired.unattendedUnseal) {
    throw new QuorateError(
      'QRT-UNATTENDED',
      'nodes that restart would stay sealed until the share holders unseal them',
      'Run the drill in an environment with an auto-seal.',
    );
  }
  return leader;
}

/** @throws QuorateError `QRT-NOT-WHOLE` when the voters that are not struck are not a majority. */
export function assertQuorumOutside({ voters, desired }: PlanContext, struck: readonly string[]): void {
  const left = voters.filter((id) => !struck.includes(id)).length;
  const quorum = quorumOf(voters.length);
  if (left >= quorum) return;
  throw new QuorateError(
    'QRT-NOT-WHOLE',
    `${struck.join(', ')} hold ${voters.length - left} of ${voters.length} votes: without them there is no quorum of ${quorum}, and nothing to measure`,
    `Spread the voters of ${desired.environment} over three zones, or name another zone.`,
  );
}
