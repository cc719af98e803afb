import {
  type AgentStatus,
  digestOf,
  type InitState,
  PROTOCOL_VERSION,
  type RuntimeConfiguration,
  slownessOf,
} from '../../schema/index.js';
import type { ClusterView, MachineView } from '../access.js';
import {
  type ConfigurationState,
  hasLeft,
  NO_OP_STATE,
  nodeReport,
  type ObservedNode,
  type OperationState,
  type TargetState,
} from '../model/index.js';
import type { ClusterSpec } from '../spec/cluster-spec.js';
import { nodeConfigurationOf } from '../spec/runtime.js';

const ANSWER_MS = 5_000;

/** One node with the full status from its agent: `quorate status` shows more than planning needs. */
export interface NodeObservation {
  readonly machine: MachineView;
  readonly status: AgentStatus | null;
  /** How many milliseconds its clock is ahead of ours, less the time of the request; null when the agent is silent. */
  readonly skewMs: number | null;
  readonly observed: ObservedNode;
}

/**
 * Asks the agents of all machines at once. A node whose agent does not answer is unknown, not down (law 9). The engine
 * of a removed node hangs while it shuts down, so its agent is told not to ask it.
 */
export async function observeNodes(
  platform: ClusterView['platform'],
  spec: ClusterSpec,
  opState: OperationState = NO_OP_STATE,
): Promise<readonly NodeObservation[]> {
  const desired = new Set(Object.values(spec.members).map(({ machine_id }) => machine_id));
  const timeoutMs = ANSWER_MS * slownessOf(spec.settings);
  const answerOf = async (machine: MachineView) => {
    const engine = desired.has(machine.id) || !hasLeft(opState, machine.id);
    return { machine, ...(await ask(platform, machine, { engine, timeoutMs })) };
  };
  const [answers, targets] = await Promise.all([
    platform.machines().then((machines) => Promise.all(machines.map(answerOf))),
    platform.targets(),
  ]);
  return answers.map(({ machine, status, init, skewMs }) => {
    const wanted = nodeConfigurationOf(spec, machine.id, opState);
    const observed: ObservedNode = {
      id: machine.id,
      slot: machine.slot,
      machine: machine.state,
      ...(machine.host !== undefined && { host: machine.host }),
      known: machine.claimed || desired.has(machine.id),
      report: status && nodeReport(status, init),
      configuration: status ? configurationState(status, wanted, desired.has(machine.id)) : 'none',
      target: targetOf(targets, machine.id),
    };
    return { machine, status, skewMs, observed };
  });
}

async function ask(
  platform: ClusterView['platform'],
  machine: MachineView,
  question: { readonly engine: boolean; readonly timeoutMs: number },
): Promise<Pick<NodeObservation, 'status' | 'skewMs'> & { init: InitState['state'] }> {
  const silent = { status: null, init: 'none', skewMs: null } as const;
  if (machine.state !== 'running') return silent;
  try {
    const agent = await platform.agent(machine.id);
    const asked = Date.now();
    const status = await agent.status(question);
    const skewMs = skewOf(status, asked, Date.now());
    // A node opens only after its keys are in custody: only a closed one may still hold them, even if it is active.
    return { status, skewMs, init: status.listener === 'closed' ? (await agent.initialization()).state : 'none' };
  } catch {
    return silent;
  }
}

/** The agent read its clock between request and answer: a time between those two counts as no skew. */
function skewOf({ agent }: AgentStatus, asked: number, answered: number): number {
  const reported = Date.parse(agent.time);
  if (reported > answered) return reported - answered;
  return reported < asked ? reported - asked : 0;
}

/** A node that is to be removed keeps the configuration it has. */
function configurationState(
  { configuration }: AgentStatus,
  wanted: RuntimeConfiguration,
  desired: boolean,
): ConfigurationState {
  if (configuration.digest === null) return 'none';
  if (!desired) return 'current';
  const { recovery_records: _, ca_certificates: __, ...ofPreviousRelease } = wanted;
  const known = configuration.format === PROTOCOL_VERSION ? wanted : ofPreviousRelease;
  if (configuration.digest !== digestOf(known)) return 'outdated';
  return configuration.restart_needed ? 'restart' : 'current';
}

function targetOf(targets: ReadonlyMap<string, TargetState> | null, id: string): TargetState {
  return targets === null ? 'unknown' : (targets.get(id) ?? 'absent');
}
