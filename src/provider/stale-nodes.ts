// A deploy deletes the nodes that a reverted or cloned server has brought back, but only while the cluster has a leader.
import { type ClusterSpec, type Observation, readSpec } from '../cluster/index.js';
import { type Environment, examineServerOf, observeCluster, staleIn, staleNode } from '../environment/index.js';
import { waitUntil } from '../lib/index.js';
import type { Hosting, ServerFindings, Stray } from '../platforms/index.js';
import type { QuorateError } from '../schema/index.js';

/** An election takes seconds. */
const ELECTION = { deadlineMs: 20_000, intervalMs: 1_000 };

interface Way {
  readonly signal: AbortSignal;
  readonly progress: (line: string) => void;
}

/**
 * Deletes the stale nodes of a server, and gives its own nodes their files back.
 *
 * @returns the stale nodes that are kept
 * @throws QuorateError of the login
 */
export async function repairServer(
  environment: Environment,
  hosting: Hosting,
  findings: ServerFindings,
  { signal, progress }: Way,
): Promise<readonly Stray[]> {
  const stale = staleIn(findings);
  const members = stale.some(({ hasData }) => hasData) ? await membersUnderLeader(environment, signal) : [];
  const isDispensable = ({ id, kind, hasData }: Stray) =>
    !hasData || (members !== undefined && (kind === 'copy' || !members.includes(id)));
  const strays = stale.filter(isDispensable);
  if (strays.length + findings.misowned.length > 0) await hosting.repair({ ...findings, strays }, signal);
  for (const stray of strays) progress(`${staleNode(environment.name, stray, false).message}. It is deleted`);
  for (const id of findings.misowned) progress(`machine ${id} owns its files again`);
  return stale.filter((stray) => !isDispensable(stray));
}

/** Undefined while the cluster has no leader. */
async function membersUnderLeader(environment: Environment, signal: AbortSignal) {
  const poll = async () => (await observeCluster(environment))?.observation.observed.cluster?.membership ?? undefined;
  return (await waitUntil(poll, { ...ELECTION, signal }))?.servers.map(({ id }) => id);
}

/** Whether {@link repairServer} has anything to do on the server of this node. */
export async function needsRepair(environment: Environment, id: string): Promise<boolean> {
  const findings = await examineServerOf(environment, id);
  return findings !== null && staleIn(findings).length + findings.misowned.length > 0;
}

/** For the plan of a new machine: the stale nodes that have taken the place of the slot's node. */
export async function staleNodesIn(environment: Environment, slot: string): Promise<QuorateError[]> {
  const id = (await readSpec(environment.store))?.members[slot]?.machine_id;
  if (id === undefined || (await (await environment.platformClient()).state(id)) !== 'gone') return [];
  const findings = await examineServerOf(environment, id);
  return (findings ? staleIn(findings) : []).map((stray) => staleNode(environment.name, stray, false));
}

/**
 * Corrects members and version in the state after `recover quorum --earlier-nodes`. A plan from the nodes in the state,
 * which are gone, would show a total loss, or refuse the older version.
 */
export function reinstatedSince(
  prior: Pick<ClusterSpec, 'engine' | 'members'>,
  { nodes, observed }: Observation,
): Partial<Pick<ClusterSpec, 'engine' | 'members'>> {
  const exists = (id: string) => nodes.some(({ machine }) => machine.id === id && machine.state !== 'gone');
  if (Object.values(prior.members).some(({ machine_id }) => exists(machine_id))) return {};
  const earlier = nodes.filter(
    ({ machine: { id, host, claimed } }) => host && !claimed && observed.opState.established?.includes(id),
  );
  const version = earlier.map(({ status }) => status?.engine.version).find(Boolean);
  if (!version) return {};
  const members = earlier.map(({ machine: { id, slot, zone, address, image } }) => [
    slot,
    { machine_id: id, slot, zone, address, image, version },
  ]);
  return { engine: { ...prior.engine, version }, members: { ...prior.members, ...Object.fromEntries(members) } };
}
