// Compares what the other nodes see of a port with what its own node sees, which tells a blocked path from a node that is down.
import type { Observation } from '../../cluster/index.js';
import { FRESH_PROBE_MS, type PathFailure, type PathName, type ProbedPath, SERVING_CODES } from '../../schema/index.js';
import type { ObservedNode } from './agents.js';

/** A path is bad when its probes have failed for this long, while the node at its end was working. */
const CONFIRMED_MS = 12_000;

/** The path from one node to a port of another, or of itself. */
export type PathState = { readonly from: ObservedNode } & (
  | { readonly state: 'good' | 'unknown' }
  | { readonly state: 'bad'; readonly failure: PathFailure; readonly port: number; readonly worked: boolean }
);

function probeOf({ status }: ObservedNode, { machine }: ObservedNode, path: PathName): ProbedPath | undefined {
  const probes = status?.observations?.paths ?? [];
  return probes.find((one) => one.to === machine.id && one.path === path && one.age_ms < FRESH_PROBE_MS);
}

type Reference = Pick<ProbedPath, 'failure' | 'for_ms' | 'age_ms'>;

/** A firewall can also block a node's own probes. Its ports are still expected to work while its engine serves. */
function referenceOf(node: ObservedNode, own: ProbedPath | undefined): Reference | undefined {
  const { status } = node;
  if (!own?.failure || own.path === 'clients' || !status?.observations) return own;
  const hasPort = !status.faults.some(({ kind }) => kind === 'port' || kind === 'port-taken');
  if (!hasPort || !SERVING_CODES.has(status.engine.health_code ?? 0)) return own;
  return { failure: null, for_ms: status.observations.unsealed_ms, age_ms: 0 };
}

/** @param reference shows since when the target has been working */
function stateOf(from: ObservedNode, probe: ProbedPath | undefined, reference: Reference | undefined): PathState {
  if (probe?.failure === null) return { from, state: 'good' };
  if (probe === undefined || reference?.failure !== null) return { from, state: 'unknown' };
  const overlap = Math.min(probe.for_ms, reference.for_ms) - Math.max(probe.age_ms, reference.age_ms);
  if (overlap < CONFIRMED_MS) return { from, state: 'unknown' };
  return { from, state: 'bad', failure: probe.failure, port: probe.port, worked: probe.worked };
}

/** The paths from all other nodes to one port of a node. */
export function pathsTo(nodes: readonly ObservedNode[], target: ObservedNode, path: PathName): PathState[] {
  const own = probeOf(target, target, path);
  return nodes
    .filter((from) => from !== target)
    .map((from) => {
      const probe = probeOf(from, target, path);
      // While a deploy changes the clients' port, old and new nodes try different ones.
      return stateOf(from, probe, probe?.port === own?.port ? referenceOf(target, own) : undefined);
    });
}

/** Whether the clients' port leads to the node, as it is seen on its own server. */
export function ownRedirect(node: ObservedNode): PathState {
  return stateOf(node, probeOf(node, node, 'clients'), probeOf(node, node, 'api'));
}

/** The nodes that have to reach each other now. None while an operation keeps some of them apart. */
export function connectedNodes({ nodes, observed: { opState } }: Observation): ObservedNode[] {
  if (opState.joining !== null || opState.recovery !== null || opState.movedTo !== null) return [];
  return nodes.filter(({ machine, status }) => status?.admitted !== false && !opState.stale.includes(machine.id));
}

/** The paths from all other nodes to the ports that this one serves them on. */
export function peerPathsTo(nodes: readonly ObservedNode[], target: ObservedNode): PathState[] {
  // Not every cluster uses the port for keys and snapshots.
  const names: PathName[] = ['api', 'cluster'];
  if (probeOf(target, target, 'peers')?.worked) names.push('peers');
  return names.flatMap((name) => pathsTo(nodes, target, name));
}
