import { setTimeout as delay } from 'node:timers/promises';
import {
  AUTOPILOT_INTERVAL_MS,
  type ClusterAccess,
  mayStop,
  noteObservation,
  type Observation,
  type ObservedNode,
  OpStateStore,
  observeToPlan,
  problemError,
  readSpec,
} from '../cluster/index.js';
import { type Environment, observeCluster, withCluster } from '../environment/index.js';
import { shared } from '../lib/index.js';
import { QuorateError } from '../schema/index.js';
import { outdatedStore } from '../state/index.js';

/** Refusals that can pass by themselves: during an election, on a busy computer, until a removal is read back twice. */
const PASSING = ['QRT-MEMBERSHIP-UNREADABLE', 'QRT-REMOVAL-UNCONFIRMED'];
const PATIENCE_MS = 20_000;
const INTERVAL_MS = 500;

/**
 * Refuses to stop a machine that is still a member (law 2). Terraform then keeps the machine in its state and tries
 * again with the next apply.
 *
 * @throws QuorateError with the reason and what to do.
 */
export async function assertMayStop(environment: Environment, machineId: string): Promise<void> {
  const spec = await readSpec(environment.store);
  if (!spec) return await assertEmpty(environment, machineId);
  let opState = await new OpStateStore(environment.store).read();
  if (opState.dissolved) return;
  const until = Date.now() + PATIENCE_MS;
  const look = (access: ClusterAccess) => observeToPlan(access, spec, opState);
  const isAllowedBy = async ({ observed }: Observation) => {
    opState = noteObservation(observed, Date.now());
    const verdict = mayStop(machineId, { ...observed, opState }, 2 * AUTOPILOT_INTERVAL_MS);
    if (verdict.may) return true;
    // The convergence has swept it, and kept no record of its removal.
    const isUnconfirmed = verdict.problem.code === 'QRT-REMOVAL-UNCONFIRMED';
    if (isUnconfirmed && (await (await environment.platformClient()).state(machineId)) === 'gone') return true;
    const isPassing = PASSING.includes(verdict.problem.code) && observed.nodes.some(mayRun);
    if (!isPassing || Date.now() > until) throw problemError(verdict.problem);
    return false;
  };
  // Terraform destroys the machines of all slots at once. A second reading has to begin after the first.
  const first = await shared(`members of ${environment.store.location}`, () => withCluster(environment, spec, look));
  if (await isAllowedBy(first)) return;
  await withCluster(environment, spec, async (access) => {
    do await delay(INTERVAL_MS);
    while (!(await isAllowedBy(await look(access))));
  });
}

/** A store records its cluster before any node gets data. If a node has some, this store is older than that cluster. */
async function assertEmpty(environment: Environment, machineId: string): Promise<void> {
  if ((await (await environment.platformClient()).state(machineId)) !== 'running') return;
  const status = await environment
    .agent(machineId)
    .then((agent) => agent.status())
    .catch(() => null);
  if (status?.engine.has_data) throw outdatedStore(environment, `${machineId} has the data of a cluster`);
}

/** Whether the node's engine runs, or is not known to be down (law 9): a busy computer can miss every agent's answer. */
function mayRun({ machine, report }: ObservedNode): boolean {
  return report === null ? machine === 'running' || machine === 'unknown' : report.process === 'running';
}

/**
 * Whether the last convergence wanted this machine as a member. If so, Terraform has two objects for the same machine
 * (`-replace`, taint) and deletes the older one, and the machine itself has to stay.
 */
export async function isStillWanted({ store }: Environment, machineId: string): Promise<boolean> {
  const { dissolved } = await new OpStateStore(store).read();
  const members = Object.values((await readSpec(store))?.members ?? {});
  return !dissolved && members.some(({ machine_id }) => machine_id === machineId);
}

/**
 * Refuses to destroy a seal server that is still needed: without its key the cluster's data is lost. It may go after
 * the cluster, or once every member reports another seal.
 *
 * @throws QuorateError `QRT-SEAL-IN-USE`
 */
export async function assertSealUnneeded(environment: Environment, server: string): Promise<void> {
  const { observation } = (await observeCluster(environment)) ?? {};
  if (!observation) return;
  const { custody, opState, nodes, cluster } = observation.observed;
  if (opState.dissolved || custody.state === 'archived' || !('clusterId' in custody)) return;
  const sealedBy = new Map(nodes.map(({ id, report }) => [id, report?.sealType]));
  const members = cluster?.membership?.servers.map(({ id }) => sealedBy.get(id)) ?? [];
  if (members.length > 0 && members.every((type) => type !== undefined && type !== null && type !== 'transit')) return;
  throw new QuorateError(
    'QRT-SEAL-IN-USE',
    `the seal server ${server} is kept: its key unseals the cluster of ${environment.name}, which would be lost with it`,
    'Deploy without -replace and without -target; after a taint, `terraform untaint quorate_seal.seal` first. To delete the cluster with its keys, `npx quorate destroy` the whole environment.',
  );
}

/** @throws QuorateError `QRT-PROTECTED` */
export function refuseProtected(environment: string, isProtected: boolean): void {
  if (!isProtected) return;
  throw new QuorateError(
    'QRT-PROTECTED',
    `the cluster of ${environment} is protected against deletion`,
    'Set deletionProtection: false in the stack and deploy that first; then destroy.',
  );
}

/**
 * Refuses to stop the load balancer of a protected cluster, also for a state that has lost the cluster itself.
 *
 * @throws QuorateError `QRT-PROTECTED`
 */
export async function assertBalancerUnneeded({ name, store }: Environment, address: string): Promise<void> {
  const [spec, { dissolved, established }] = await Promise.all([readSpec(store), new OpStateStore(store).read()]);
  if (spec?.balancer_address !== address || dissolved || !established?.length) return;
  refuseProtected(name, spec.deletion_protection);
}
