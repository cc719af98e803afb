import type { Reviewed } from '../changes/resource-change.js';
import { arrives, type Fleet, type FleetCluster, type FleetItem, type FleetMachine } from '../fleet/index.js';
import type { Masker } from '../mask/masker.js';
import { type SafeText, say } from '../mask/safe-text.js';
import { engineChange, type PlannedAction, type Topology, type TopologyNode } from '../model.js';

/** Most machines of a cluster in the picture. With more of them, the table is easier to read. */
const MOST_MACHINES = 40;

type Draft = Omit<TopologyNode, 'change'> & { readonly item: FleetItem };

/**
 * The parts of the clusters and their connections.
 *
 * A machine that is replaced is drawn twice: as the old machine that is destroyed, and as the new one that is created.
 */
export function topologyOf(fleets: readonly Fleet[], items: readonly Reviewed[], masker: Masker): Topology {
  const indexes = new Map(items.map(({ raw }, index) => [raw, index] as const));
  const drafts: Draft[] = [];
  const edges: Topology['edges'] = [];
  let omitted = 0;
  fleets.forEach((fleet, number) => {
    const machines = fleet.machines.slice(0, MOST_MACHINES);
    omitted += fleet.machines.length - machines.length;
    draw({ ...fleet, machines }, `f${number}`, drafts, edges, masker);
  });
  const nodes = drafts.map(({ item, ...node }) => ({ ...node, change: indexes.get(item.raw) ?? null }));
  return { nodes, edges, omitted };
}

function draw(fleet: Fleet, prefix: string, nodes: Draft[], edges: Topology['edges'], masker: Masker): void {
  const cluster = fleet.clusters[0];
  if (cluster !== undefined) nodes.push(clusterNode(cluster, `${prefix}c`, masker));
  const machines = fleet.machines.flatMap((machine, index) => machineNodes(machine, `${prefix}m${index}`, masker));
  nodes.push(...machines);
  const members = machines.filter(({ item }) => (item as FleetMachine).role !== 'seal');
  fleet.parts.forEach((part, index) => {
    if (part.kind === 'attachment' || part.kind === 'member') return;
    const node = partNode(part, part.kind, `${prefix}p${index}`, masker);
    nodes.push(node);
    if (part.kind === 'balancer') {
      for (const member of members) edges.push({ from: node.id, to: member.id, fate: edgeAction(member.fate) });
    } else if (cluster !== undefined) edges.push({ from: `${prefix}c`, to: node.id, fate: edgeAction(node.fate) });
  });
  for (const member of members) {
    if (cluster !== undefined) edges.push({ from: member.id, to: `${prefix}c`, fate: edgeAction(member.fate) });
  }
}

function machineNodes(machine: FleetMachine, id: string, masker: Masker): Draft[] {
  const name = masker.optional(machine.slot) ?? masker.text(machine.raw.address);
  const seal = machine.role === 'seal' ? say` (seal)` : say``;
  const base = { kind: 'machine' as const, zone: masker.optional(machine.zone), item: machine };
  const node = (suffix: string, detail: SafeText | null, fate: PlannedAction): Draft => ({
    ...base,
    id: `${id}${suffix}`,
    label: say`${name}${seal}`,
    detail,
    fate,
  });
  const known = masker.optional(machine.id);
  if (machine.action === 'replace')
    return [node('o', known ?? say`old machine`, 'destroy'), node('n', say`new machine`, 'create')];
  if (machine.deposed) return [node('', say`left from a failed apply`, machine.action)];
  return [node('', arrives(machine) ? say`new machine` : known, machine.action)];
}

function clusterNode(cluster: FleetCluster, id: string, masker: Masker): Draft {
  const [before, after] = [masker.optional(cluster.engineBefore), masker.optional(cluster.engineAfter)];
  return {
    id,
    kind: 'cluster',
    label: masker.text(cluster.raw.address),
    detail: engineChange({ before, after }) ?? after ?? before,
    zone: null,
    fate: cluster.action,
    item: cluster,
  };
}

const WORDS = { balancer: say`load balancer`, seal: say`seal`, store: say`store` };

function partNode(part: FleetItem, kind: keyof typeof WORDS, id: string, masker: Masker): Draft {
  const detail = masker.text(part.raw.address);
  return { id, kind, label: WORDS[kind], detail, zone: null, fate: part.action, item: part };
}

/** A connection is created or destroyed together with its machine or part. An update in place does not change it. */
function edgeAction(action: PlannedAction): PlannedAction {
  return action === 'create' || action === 'destroy' ? action : 'keep';
}
