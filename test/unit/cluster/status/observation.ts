import type { Observation, Observed } from '../../../../src/cluster/index.js';
import type { MachineState } from '../../../../src/cluster/model/index.js';
import type { AgentStatus } from '../../../../src/schema/index.js';
import { THREE } from '../../../support/cluster/spec/example.js';
import { CLUSTER, running } from '../builders.js';

/** How a node differs from a healthy standby. */
export interface NodeChange {
  readonly machine?: MachineState;
  readonly silent?: boolean;
  readonly engine?: Partial<AgentStatus['engine']>;
  readonly disk?: AgentStatus['disk'];
  readonly inodes?: AgentStatus['inodes'];
  readonly memory?: AgentStatus['memory'];
  readonly skewMs?: number;
  readonly faults?: AgentStatus['faults'];
}

/** One observation of three voters of which the first leads, with these nodes different. */
export function observationOf(
  changes: Readonly<Record<string, NodeChange>> = {},
  observed: Observed = running(THREE),
): Observation {
  const nodes = THREE.map((id) => {
    const {
      machine = 'running',
      silent = false,
      engine = {},
      disk = null,
      skewMs = 0,
      faults = [],
      ...resources
    } = changes[id] ?? {};
    const current = observed.nodes.find((node) => node.id === id);
    if (!current) throw new Error(`the look has no ${id}`);
    const slot = id.slice(0, 1);
    const view = { id, slot, zone: 'zone-1', address: `${id}.test`, image: 'sha256:1', state: machine, claimed: true };
    return {
      machine: view,
      status: silent ? null : { ...status(id === observed.cluster?.active, engine, faults), disk, ...resources },
      skewMs: silent ? null : skewMs,
      observed: current,
    };
  });
  return { observed, nodes };
}

function status(active: boolean, change: Partial<AgentStatus['engine']>, faults: AgentStatus['faults']): AgentStatus {
  const engine = {
    release: null,
    process: 'running',
    pid: 7,
    restarts: 0,
    restarted: false,
    health_code: active ? 200 : 429,
    initialized: true,
    sealed: false,
    seal_type: 'transit',
    shares: 1,
    unseal_progress: 0,
    migration: false,
    removed: false,
    version: '1.21.1',
    cluster_id: CLUSTER,
    is_leader: active,
    leader_address: 'https://leader.test:8200',
    active_since: null,
    applied_index: 500,
    has_data: true,
    last_error: null,
    ...change,
  };
  // The report uses no more than this.
  return { engine, faults } as AgentStatus;
}
