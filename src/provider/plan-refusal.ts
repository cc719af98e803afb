// Refuses a plan for what the cluster and its store show. Terraform's state is not enough: after a failed deploy it
// describes the cluster as it was before.
import { type ClusterSpec, type Desired, desiredOf, type Observed, problemError } from '../cluster/index.js';
import { oldAgentsError } from '../environment/index.js';
import { assertInputsUsable, deployRefusal, type Refusal } from '../operations/deploy/refusal.js';
import { isRemote } from '../platforms/index.js';
import { type EngineRelease, runOptions } from '../schema/index.js';
import type { quorateCluster } from '../schema/resources/index.js';
import { isDenied } from '../state/index.js';
import type { Deployment } from './deployment.js';
import type { PlanOf } from './framework/index.js';
import { isUnknown, isWhollyKnown } from './protocol/index.js';

type Context = PlanOf<typeof quorateCluster, Deployment>;

/**
 * Refuses what the convergence would reject. An attribute that is unknown until apply counts as unchanged, so that it
 * hides no refusal of another.
 *
 * @throws QuorateError with the planner's code, or when credentials, keys or files of the stack cannot be used
 */
export async function refuseEarly(ctx: Context): Promise<void> {
  const { prior, config, provider } = ctx;
  // Terraform plans again during the apply. From then on the convergence decides.
  if (typeof config.environment !== 'string' || provider.run.hasApplied) return;
  const environment = provider.environment(config.environment);
  // A platform that cannot be asked refuses nothing.
  const current = await provider.observed(environment.name);
  if (!current) return;
  const spec = knownSpec(config, prior ?? current.spec);
  const deploys = runOptions(process.env).deploying;
  const oldAgents = await oldAgentsError(environment, deploys || !(await isRemote(environment)));
  if (oldAgents && !mayBeDestroy(ctx, deploys)) throw oldAgents;
  if (oldAgents) ctx.warn(`${oldAgents.code}: ${oldAgents.message}`, oldAgents.fix);
  if (current.observation) {
    const desired = plannedDesired(config, spec);
    const observed = withReleases(current.observation.observed, [
      (prior ?? spec).engine,
      current.spec.engine,
      spec.engine,
    ]);
    const refusal = deployRefusal(desired, observed, current.as === 'deployer');
    if (refusal && (refusal.cause === 'stack' || mayFailPlan(ctx, refusal, desired, deploys)))
      throw problemError(refusal);
    if (refusal) ctx.warn(`${refusal.code}: ${refusal.message}`, refusal.fix);
  }
  if (prior === null) return;
  await assertInputsUsable(environment, prior, spec, deploys).catch((error: unknown) => {
    if (!isDenied(error)) throw error;
  });
}

/** Whether a refusal that no edit of the stack ends can be an error without blocking its own fix. */
function mayFailPlan(ctx: Context, { code }: Refusal, desired: Desired, deploys: boolean): boolean {
  const { prior, config } = ctx;
  if (prior === null) return deploys;
  if (prior.deletion_protection && config.deletion_protection === false) return false;
  // A recovery needs its machines, and only a deploy brings them back.
  const keepsRunningNodes = Object.values(prior.members).every(
    ({ slot, machine_id }) => prior.down.includes(slot) || desired.nodes.some(({ id }) => id === machine_id),
  );
  if (code !== 'QRT-MOVED' && prior.down.length > 0 && keepsRunningNodes) return false;
  return !mayBeDestroy(ctx, deploys);
}

/** A destroy begins with an ordinary plan, and Terraform does not tell providers which it is. */
function mayBeDestroy({ prior }: Context, deploys: boolean): boolean {
  return !deploys && !prior?.deletion_protection;
}

/** The planned cluster, with the earlier value of each attribute that is unknown until apply. */
export function knownSpec(config: Context['config'], before: ClusterSpec): ClusterSpec {
  return { ...before, ...Object.fromEntries(Object.entries(config).filter(([, value]) => isWhollyKnown(value))) };
}

/** A machine without an id is a new one. The type of a seal is known even if its key is created by the same apply. */
function plannedDesired({ members, seal, former_seal: former }: Context['config'], spec: ClusterSpec): Desired {
  const nodes = Object.keys(isUnknown(members) ? spec.members : members).map((slot) => {
    const member = isUnknown(members) ? undefined : members[slot];
    const id = isUnknown(member) ? undefined : member?.machine_id;
    return { id: typeof id === 'string' ? id : `${slot}-new`, slot, zone: '', address: '', image: '' };
  });
  const known = { ...desiredOf(spec), nodes };
  if (isUnknown(seal) || isUnknown(seal.type)) return known;
  if (isUnknown(former) || isUnknown(former?.type)) return known;
  return { ...known, seal: seal.type, formerSeal: former?.type ?? null };
}

/** Without its agent a node shows only its version. Between Vault and OpenBao, the last deploy's name may be wrong. */
function withReleases(observed: Observed, releases: readonly EngineRelease[]): Observed {
  const nodes = observed.nodes.map((node) => {
    const release = releases.find(({ version }) => version === node.report?.version);
    return node.report && release ? { ...node, report: { ...node.report, release } } : node;
  });
  return { ...observed, nodes };
}
