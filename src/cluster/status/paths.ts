// Compares what the other nodes see of a port with what its own node sees, which tells a blocked path from a node that is down.
import {
  FRESH_PROBE_MS,
  ipOf,
  type PathFailure,
  type PathName,
  type ProbedPath,
  type Problem,
  SERVING_CODES,
} from '../../schema/index.js';
import type { NodeObservation } from '../observe/nodes.js';
import type { Observation } from '../observe/observe.js';
import { list } from '../plan/context.js';
import { bad, type Finding, GOOD, unknown } from './checks.js';

/** A path is bad when its probes have failed for this long, while the node at its end was working. */
const CONFIRMED_MS = 12_000;

/** The path from one node to a port of another, or of itself. */
export type PathState = { readonly from: NodeObservation } & (
  | { readonly state: 'good' | 'unknown' }
  | { readonly state: 'bad'; readonly failure: PathFailure; readonly port: number; readonly worked: boolean }
);

function probeOf({ status }: NodeObservation, { machine }: NodeObservation, path: PathName): ProbedPath | undefined {
  const probes = status?.observations?.paths ?? [];
  return probes.find((one) => one.to === machine.id && one.path === path && one.age_ms < FRESH_PROBE_MS);
}

type Reference = Pick<ProbedPath, 'failure' | 'for_ms' | 'age_ms'>;

/** A firewall can also block a node's own probes. Its ports are still expected to work while its engine serves. */
function referenceOf(node: NodeObservation, own: ProbedPath | undefined): Reference | undefined {
  const { status } = node;
  if (!own?.failure || own.path === 'clients' || !status?.observations) return own;
  const hasPort = !status.faults.some(({ kind }) => kind === 'port' || kind === 'port-taken');
  if (!hasPort || !SERVING_CODES.has(status.engine.health_code ?? 0)) return own;
  return { failure: null, for_ms: status.observations.unsealed_ms, age_ms: 0 };
}

/** @param reference shows since when the target has been working */
function stateOf(from: NodeObservation, probe: ProbedPath | undefined, reference: Reference | undefined): PathState {
  if (probe?.failure === null) return { from, state: 'good' };
  if (probe === undefined || reference?.failure !== null) return { from, state: 'unknown' };
  const overlap = Math.min(probe.for_ms, reference.for_ms) - Math.max(probe.age_ms, reference.age_ms);
  if (overlap < CONFIRMED_MS) return { from, state: 'unknown' };
  return { from, state: 'bad', failure: probe.failure, port: probe.port, worked: probe.worked };
}

/** The paths from all other nodes to one port of a node. */
export function pathsTo(nodes: readonly NodeObservation[], target: NodeObservation, path: PathName): PathState[] {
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
export function ownRedirect(node: NodeObservation): PathState {
  return stateOf(node, probeOf(node, node, 'clients'), probeOf(node, node, 'api'));
}

/** The nodes that have to reach each other now. None while an operation keeps some of them apart. */
export function connectedNodes({ nodes, observed: { opState } }: Observation): NodeObservation[] {
  if (opState.joining !== null || opState.recovery !== null || opState.movedTo !== null) return [];
  return nodes.filter(({ machine, status }) => status?.admitted !== false && !opState.stale.includes(machine.id));
}

/** Whether the other nodes can open new connections to this one. */
export function peerFinding(nodes: readonly NodeObservation[], target: NodeObservation): Finding {
  // Not every cluster uses the port for keys and snapshots.
  const names: PathName[] = ['api', 'cluster'];
  if (probeOf(target, target, 'peers')?.worked) names.push('peers');
  const paths = names.flatMap((name) => pathsTo(nodes, target, name));
  const blocked = paths.filter((one) => one.state === 'bad');
  if (blocked.length > 0) return bad(blockedPath(target, blocked));
  const open = paths.find(({ state }) => state === 'unknown');
  return open ? unknown(`${open.from.machine.id} has not reached ${target.machine.id} lately`) : GOOD;
}

/** What a failure looks like to the node that connects. */
export const PATH_SYMPTOMS: Readonly<Record<PathFailure, string>> = {
  refused: 'new connections are refused',
  dropped: 'new connections get no answer',
  stalled: 'connections open, but large packets are lost',
  foreign: 'another program answers',
};

function blockedPath({ machine }: NodeObservation, blocked: readonly (PathState & { state: 'bad' })[]): Problem {
  const ip = ipOf(machine.address);
  const sources = [...new Set(blocked.map(({ from }) => from.machine.id))];
  const ports = [...new Set(blocked.map(({ port }) => port))].join(', ');
  const failures = [...new Set(blocked.map(({ failure }) => failure))];
  const fix = failures.every((failure) => failure === 'stalled')
    ? `The MTU is probably wrong: try \`ping -M do -s 1472 ${ip}\` on the other machines. Give all of them an MTU that the network carries, and let ICMP pass.`
    : `A firewall is the usual cause: let the other nodes connect to TCP port ${ports} of ${ip}, on the machines and in the network between them.`;
  return {
    code: 'QRT-PATH-BLOCKED',
    message: `${list(sources)} cannot reach ${machine.id} on port ${ports}, although it is running: ${failures.map((one) => PATH_SYMPTOMS[one]).join('; ')}`,
    fix,
  };
}
