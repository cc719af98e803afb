// Which machines Terraform's state has, and what happens when it has lost those that the cluster runs on.
import { type ClusterSpec, type Observation, OpStateStore, readSpec } from '../cluster/index.js';
import { assertCurrentStore, confirmedClusterId, type Environment } from '../environment/index.js';
import { isSelfContained } from '../operations/destroy/remote-machines.js';
import { deployCommand, QuorateError, RUN_VARIABLES, runOptions } from '../schema/index.js';
import type { quorateCluster, quorateMember } from '../schema/resources/index.js';
import { ensureIdentity, isDenied } from '../state/index.js';
import type { Deployment } from './deployment.js';
import type { PlanOf } from './framework/index.js';
import { isKnownAs, isUnknown } from './protocol/index.js';

type Members = Pick<ClusterSpec, 'members'>;
type Context = PlanOf<typeof quorateCluster, Deployment>;

/** Whether the operator has allowed this run to move the cluster to machines that the state knows. */
export function mayRebuildState(environment: string): boolean {
  return runOptions(process.env).rebuildState === environment;
}

/** The error for a state that is empty, or older than the store. @param evidence a clause about the state */
export function outdatedState(environment: string, evidence: string): QuorateError {
  return new QuorateError(
    'QRT-STATE-OUTDATED',
    `this is not the current Terraform state of ${environment}: ${evidence}`,
    `Nothing was changed. Correct the backend, or bring back the state that the last deploy used. If that state is lost, \`${deployCommand(environment)} --rebuild-state\` moves the cluster to new machines (plain Terraform: ${RUN_VARIABLES.rebuildState}=${environment}). A new environment needs its own name and store.`,
  );
}

/**
 * Refuses the plan of a cluster that runs on machines which the state does not have. The state is lost or old, or the
 * store is that of another project.
 *
 * @throws QuorateError `QRT-STATE-OUTDATED`, `QRT-STORE-OUTDATED`
 */
export async function checkStateIsCurrent({ prior, config, provider, warn }: Context): Promise<void> {
  const { run } = provider;
  // Terraform plans again during the apply, without the refresh that shows what the state has.
  if (typeof config.environment !== 'string' || run.hasApplied || (prior !== null && !run.hasRefreshed)) return;
  const environment = provider.environment(config.environment);
  // The refresh has checked the store of a cluster that is in the state.
  if (prior === null) await assertCurrentStore(environment);
  const planned = isUnknown(config.members) ? [] : Object.values(config.members);
  const inState = [...run.stored, ...idsOf(prior), ...planned.map((one) => (isUnknown(one) ? '' : one.machine_id))];
  const lost = await establishedBesides(environment, inState);
  if (lost.length === 0) return;
  const { name } = environment;
  if (!(await mayMove(environment))) throw lostMachines(name, lost);
  warn(
    `Terraform's state does not know the cluster of ${name}, which runs on ${lost.join(', ')}`,
    'If you can bring the state back, do that and plan again. Otherwise this deploy moves the cluster to machines that its state knows, and removes the others.',
  );
}

/**
 * Refuses a new machine for a slot whose machine the state has lost. `-target` leaves out {@link checkStateIsCurrent},
 * and no deploy with the right state would remove a machine that was enrolled with another.
 *
 * @throws QuorateError `QRT-STATE-OUTDATED`
 */
export async function checkStateHasSlot({ config, provider }: PlanOf<typeof quorateMember, Deployment>): Promise<void> {
  const { run } = provider;
  const { environment: name, slot } = config;
  if (typeof name !== 'string' || typeof slot !== 'string' || !isUnknown(config.machine_id) || run.hasApplied) return;
  const environment = provider.environment(name);
  const id = (await readSpec(environment.store))?.members[slot]?.machine_id;
  if (id === undefined || run.stored.has(id) || (await mayMove(environment))) return;
  const lost = await establishedBesides(environment, [...run.stored]);
  if (!lost.includes(id)) return;
  const machines = (await (await environment.platformClient()).machines()).filter((one) => one.slot === slot);
  // After a failed deploy the old machine is a deposed object, which Terraform may not have read yet.
  if (machines.some((one) => run.stored.has(one.id))) return;
  // A node that a recovery has reinstated is not claimed, and is in no state.
  if (machines.some((one) => one.id === id && one.claimed)) throw lostMachines(name, lost);
}

/** The ID of the cluster that already runs on exactly the planned machines, if the state does not have it. */
export async function runningClusterId({ prior, config, provider }: Context): Promise<string | undefined> {
  if (prior !== null || config.standby_of !== null || !isKnownAs<Members['members']>(config.members)) return undefined;
  if (typeof config.environment !== 'string' || typeof config.name !== 'string') return undefined;
  const environment = provider.environment(config.environment);
  const established = (await new OpStateStore(environment.store).read()).established ?? [];
  const planned = idsOf({ members: config.members });
  if (planned.length !== established.length || !planned.every((id) => established.includes(id))) return undefined;
  return await confirmedClusterId(environment, config.name).catch((error: unknown) => {
    if (!isDenied(error)) throw error;
    return undefined;
  });
}

function lostMachines(environment: string, ids: readonly string[]): QuorateError {
  return outdatedState(environment, `it does not have its machines ${ids.join(', ')}`);
}

async function mayMove(environment: Environment): Promise<boolean> {
  return mayRebuildState(environment.name) || (await isSelfContained(environment));
}

/** The machines of the last converged deploy that still exist, are still wanted, and are not among `known`. */
async function establishedBesides(environment: Environment, known: readonly unknown[]): Promise<readonly string[]> {
  const { established, dissolved, movedTo, declaredLost } = await new OpStateStore(environment.store).read();
  if (dissolved || movedTo !== null) return [];
  const wanted = idsOf(await readSpec(environment.store));
  const others = (established ?? []).filter(
    (id) => wanted.includes(id) && !known.includes(id) && !declaredLost.includes(id),
  );
  if (others.length === 0) return [];
  const client = await environment.platformClient();
  const states = await Promise.all(others.map((id) => client.state(id)));
  return others.filter((_, index) => states[index] !== 'gone');
}

/**
 * With `--rebuild-state`, drift for each machine that neither the state nor the last deploy has. It was enrolled with a
 * state that was then discarded. Without drift the cluster would not be updated, and {@link disownLost} would not run.
 */
export function surplusDrift(spec: ClusterSpec, prior: Members, { nodes }: Observation): readonly string[] {
  if (!mayRebuildState(spec.environment)) return [];
  const known = [...idsOf(spec), ...idsOf(prior)];
  const surplus = nodes.filter(({ machine }) => !known.includes(machine.id));
  return surplus.map(({ machine }) => `${machine.id} is left over from another deploy`);
}

/** Disowns the members that Terraform's state has lost, so that they are removed once they have left the cluster. */
export async function disownLost(environment: Environment, config: Members, prior: Members | null): Promise<void> {
  if (prior !== null && !(await mayMove(environment))) return;
  const inState = [...idsOf(config), ...idsOf(prior)];
  // The state also has the machines of a failed deploy, as objects that Terraform has yet to destroy.
  const { established } = await new OpStateStore(environment.store).read();
  const failed = prior ? idsOf(await readSpec(environment.store)).filter((id) => !established?.includes(id)) : [];
  const client = await environment.platformClient();
  const lost = (await client.machines()).filter(
    ({ id, role }) => role === 'member' && ![...inState, ...failed].includes(id),
  );
  await Promise.all(lost.map(({ id }) => client.disown(id)));
}

/** With `--rebuild-state`, after the convergence: forgets the disowned machines that no longer exist. No sweep does. */
export async function releaseGone(environment: Environment, config: Members): Promise<void> {
  if (!mayRebuildState(environment.name)) return;
  const client = await environment.platformClient();
  const wanted = idsOf(config);
  for (const { id, claimed } of await client.machines()) {
    if (!claimed && !wanted.includes(id) && (await client.state(id)) === 'gone') await client.release(id);
  }
}

/**
 * Records that these machines are in Terraform's state, so that no create adopts one. That happens at
 * the end of an apply: after a kill before it, Terraform may not have saved them.
 */
export async function claimMembers({ driver, platformClient }: Environment, config: Members): Promise<void> {
  await Promise.all(idsOf(config).map((id) => driver.claim(id)));
  await (await platformClient()).hosting?.markSaved();
}

/**
 * Records the environment's identity in its store and on its machines. The cluster has just converged on the machines
 * of this state, so that all three agree.
 *
 * @param mark the ID in Terraform's state, if it has one
 */
export async function identify(environment: Environment, config: Members, mark: string | undefined): Promise<void> {
  const identity = await ensureIdentity(environment, mark);
  if (!identity) return;
  const client = await environment.platformClient();
  // A host that does not answer is marked by a later deploy.
  await Promise.allSettled(idsOf(config).map((id) => client.mark?.(id, identity.id)));
}

function idsOf(spec: Members | null | undefined): readonly string[] {
  return Object.values(spec?.members ?? {}).map(({ machine_id }) => machine_id);
}
