import {
  type ClusterSpec,
  isNonVoter,
  type MachineView,
  NO_OP_STATE,
  nodeConfigurationOf,
  type OperationState,
  type TargetState,
} from '../../cluster/index.js';
import { type EngineClient, engineState } from '../../engine/index.js';
import { type AgentStatus, asPeerSeal, digestOf, hasPeerSeal, PROTOCOL_VERSION } from '../../schema/index.js';

/**
 * A node's status as far as its engine reports it without a login, in the format of its agent. The agent itself only
 * answers to the operator's key. What only the agent knows is assumed to be as declared; a deploy asks the agent.
 *
 * @param deadlineMs for each request. It includes opening a tunnel, such as that of Instance Connect
 * @throws EngineUnreachable while the engine does not answer, or only answers to its agent
 */
export async function statusFromOutside(
  machine: MachineView,
  spec: ClusterSpec,
  engine: EngineClient,
  target: TargetState | undefined,
  opState: Pick<OperationState, 'secondLeads'> = NO_OP_STATE,
  deadlineMs?: number,
): Promise<AgentStatus> {
  const within = deadlineMs === undefined ? {} : { deadlineMs };
  const [health, seal, leader] = await Promise.all([
    engine.health(within),
    engine.sealStatus(within),
    engine.leader(within).catch(() => undefined),
  ]);
  const { id, slot, zone, address, image } = machine;
  return {
    identity: { environment: spec.environment, role: 'member', slot, image, machine_id: id, zone, address },
    agent: { version: '', pid: 0, memory_bytes: 0, time: new Date().toISOString() },
    disk: null,
    enrolled: true,
    configuration: {
      digest: digestOf(nodeConfigurationOf(spec, id, opState)),
      restart_needed: false,
      format: PROTOCOL_VERSION,
    },
    certificate: null,
    listener: 'public',
    // The load balancer's health check asks the agent whether the node is admitted.
    admitted: target !== 'unhealthy',
    ...(isNonVoter(id, opState) && target !== 'healthy' && { admitted: true, follows: true }),
    snapshots: null,
    audit: null,
    faults: [],
    engine: {
      release: { ...spec.engine, version: seal.version ?? spec.engine.version },
      process: 'running',
      pid: null,
      restarts: 0,
      restarted: null,
      ...engineState(health, seal, leader),
      ...(hasPeerSeal(spec) && { seal_type: asPeerSeal(seal.type) }),
      has_data: seal.initialized,
      last_error: null,
    },
  };
}
