// What existing servers have that the store does not expect, and what that means for the operator.
import { type Observed, SilentNodes } from '../cluster/index.js';
import { MachineRegistry, type ServerFindings, type Stray } from '../platforms/index.js';
import { deployCommand, hasPortBlock, ipOf, QuorateError, servicesLayout } from '../schema/index.js';
import type { Environment } from './environment.js';

const ANSWER_MS = 20_000;

/**
 * Examines the server of a node. Null on other platforms, for a server that does not answer or rejects the login, and
 * for a container that runs, which is reached without a login to its server.
 */
export async function examineServerOf(environment: Environment, id: string): Promise<ServerFindings | null> {
  const client = await environment.platformClient();
  if (!client.hosting) return null;
  const [machine, state] = await Promise.all([new MachineRegistry(environment.store).get(id), client.state(id)]);
  if (!machine?.host || (state === 'running' && !hasPortBlock(machine.address))) return null;
  const refusal = client.refusal?.(id);
  if (refusal ? refusal.code !== 'QRT-MACHINE-START' : state === 'unknown') return null;
  return await client.hosting.examine(machine.host, { signal: AbortSignal.timeout(ANSWER_MS) }).catch(() => null);
}

/** Examines the servers of all nodes, each once. */
export async function examineServers(environment: Environment): Promise<ServerFindings[]> {
  const { hosting } = await environment.platformClient();
  if (!hosting) return [];
  const onePerServer = new Map(
    (await hosting.holders()).map(({ id, slot, createdOn }) => [`${slot} ${createdOn}`, id]),
  );
  const found = await Promise.all([...onePerServer.values()].map((id) => examineServerOf(environment, id)));
  return [...new Map(found.flatMap((one) => (one ? [[one.host.address, one]] : []))).values()];
}

/** The strays that a deploy deletes once the cluster has a leader. */
export function staleIn({ strays }: Pick<ServerFindings, 'strays'>): Stray[] {
  return strays.filter(({ kind }) => kind !== 'misplaced');
}

/** The replaced nodes that are on their servers again, with their data. */
export function earlierNodesIn(servers: readonly ServerFindings[]): Stray[] {
  return servers.flatMap(({ strays }) => strays).filter(({ kind, hasData }) => kind === 'earlier' && hasData);
}

/** The current nodes that do not answer, and may have data (law 9). */
export function unclearNodes({ nodes, opState }: Observed): string[] {
  const silent = nodes.filter(({ machine, report }) => machine !== 'gone' && report === null);
  return silent.map(({ id }) => id).filter((id) => !opState.declaredLost.includes(id));
}

/** The error for a stale node. @param isKept whether the cluster has no leader, so that its data may be needed */
export function staleNode(environment: string, stray: Stray, isKept: boolean): QuorateError {
  const { id, kind, host, home } = stray;
  const message =
    kind === 'copy'
      ? `${host.address} has a copy of ${id}, which runs on ${home}: the server was cloned`
      : `${host.address} has the earlier node ${id} again: the server was reverted, or its disk was restored`;
  const fix = isKept
    ? `It is kept while the cluster has no leader, because its data may be needed. Follow the other advice of \`npx quorate status ${environment}\` first. ${manualRemoval(environment, stray)}`
    : `Run \`${deployCommand(environment)}\`: it deletes ${id} there, with its outdated data.`;
  return new QuorateError('QRT-STALE-NODE', message, fix);
}

function manualRemoval(environment: string, { id, address, host }: Stray): string {
  const name = `${environment}-${id}`;
  const directory = hasPortBlock(address) ? servicesLayout(name).root : `/var/lib/quorate-nodes/${name}`;
  return `To discard it instead, as root on ${host.address}: \`systemctl stop quorate-${name} && rm -r ${directory}\`.`;
}

/**
 * Adds the true cause to an error which advises to give up or replace a node, if that node's server answers. Other errors
 * are returned as they are.
 */
export async function withRefusal({ platformClient }: Environment, error: unknown): Promise<unknown> {
  if (!(error instanceof SilentNodes)) return error;
  const client = await platformClient().catch(() => undefined);
  const [refusal] = error.nodes.flatMap((id) => client?.refusal?.(id) ?? []);
  if (refusal === undefined || refusal.code === error.code) return error;
  return new QuorateError(error.code, error.message, `${refusal.code}: ${refusal.message}. ${refusal.fix}`);
}

/** Says that a server has lost the address of its node. @param hasLeader whether the cluster works without that node */
export function movedNode(
  name: string,
  host: string,
  { id, address }: ServerFindings['moved'][number],
  hasLeader: boolean,
) {
  const next = hasLeader
    ? `run \`${deployCommand(name)}\`: it replaces the node`
    : `run \`npx quorate recover quorum ${name} --moved\`: it brings the nodes back with their data`;
  return new QuorateError(
    'QRT-HOST-MOVED',
    `the server of ${id} has moved to another address: ${host} has the node, but no longer its address ${ipOf(address)}`,
    `Give it that address back. Or put the new address of every server into the stack, and ${next}.`,
  );
}
