import { isDeepStrictEqual } from 'node:util';
import {
  awaitsTakeover,
  type ClusterSpec,
  describeHolders,
  lostSlots,
  type Observation,
  OpStateStore,
} from '../../cluster/index.js';
import { assertCurrentStore, type Environment } from '../../environment/index.js';
import { namesCertificateDue } from '../../operations/certificates/names-certificate.js';
import { assertBucketVerified, verifyBucket } from '../../operations/deploy/bucket-protection.js';
import { convergeCluster } from '../../operations/deploy/converge.js';
import { assertFirstCopy } from '../../operations/deploy/first-copy.js';
import {
  namespaceRiskToPlan,
  observeForPlan,
  type PlanObservation,
  replacesMasterKey,
} from '../../operations/deploy/plan-observation.js';
import { assertSameName } from '../../operations/deploy/unchangeable.js';
import { dissolveCluster } from '../../operations/destroy/dissolve.js';
import { keepLastDeploy } from '../../operations/heal/last-deploy.js';
import { assertNotAwaitingData } from '../../operations/kits/progress.js';
import { wantedReturn } from '../../operations/rollback/restore-cost.js';
import { hasSecondary, QuorateError, runOptions, UNFINISHED_DEPLOY } from '../../schema/index.js';
import { quorateCluster } from '../../schema/resources/index.js';
import {
  driftOf,
  isConverged,
  isOfFailedDeploy,
  markedDrift,
  restoredFromEscrow,
  restoredSince,
} from '../convergence.js';
import { type Deployment, defineResource } from '../deployment.js';
import { warnOfDestroyedUrls } from '../destroyed-urls.js';
import { planUpload } from '../early-upload.js';
import { refuseOptions, refuseOtherTransit } from '../engine-options.js';
import { checkFirstDeploy } from '../first-deploy.js';
import { checkAll, type HandlerContext, type PlanOf } from '../framework/index.js';
import {
  checkStateIsCurrent,
  claimMembers,
  disownLost,
  identify,
  releaseGone,
  runningClusterId,
  surplusDrift,
} from '../lost-state.js';
import { needsDeploy, planMembership } from '../membership-plan.js';
import { readVoters } from '../outage.js';
import { pauseNotice } from '../pause.js';
import { refuseEarly } from '../plan-refusal.js';
import { refuseLackingPlugins } from '../plugin-plan.js';
import { isKnownAs, isUnknown } from '../protocol/index.js';
import { replaceRolling } from '../rolling-replacement.js';
import { refuseKnownStaticKey, refuseLowerThreshold } from '../seal-threshold.js';
import { refuseSettings } from '../settings-plan.js';
import { reinstatedSince } from '../stale-nodes.js';
import { warnOfMovedReads } from '../standby-reads.js';
import { refuseProtected } from '../stop-guard.js';
import { checkStrictness } from '../strictness.js';
import { assertSameZoneOrder } from '../zone-order.js';

const EXPOSED_MASTER_KEY =
  'former shares reconstruct the key of the peer seal: it is replaced, and the nodes restart one at a time';

/** The cluster: create and update bring the Raft membership to its `members`. No attribute forces a replacement. */
export const cluster = defineResource(quorateCluster).handledBy({
  plan: async (ctx) => {
    const { environment, name } = ctx.config;
    if (typeof environment === 'string' && typeof name === 'string') {
      await assertSameName(ctx.provider.environment(environment), name);
      if (ctx.config.standby_of === null) await assertNotAwaitingData(ctx.provider.environment(environment));
    }
    await checkStateIsCurrent(ctx);
    // A destroy applies no edit of the stack, so none may refuse it.
    if (ctx.prior !== null && runOptions(process.env).destroying) return;
    const returnTo = await returnOf(ctx);
    await planEdits(ctx, returnTo?.done === false, () => planDeploy(ctx, returnTo));
    planUpload(ctx.provider);
  },
  planDelete: ({ prior }) => refuseProtected(prior.environment, prior.deletion_protection),
  create: async (ctx) => ({ id: ctx.config.environment, ...(await apply(ctx, null)) }),
  update: async (ctx) => await apply(ctx, ctx.prior, ctx.prior.stranded_snapshots ?? []),
  read: async ({ provider, prior, warn }) => {
    const current = await observeForPlan(provider.environment(prior.environment));
    if (current) provider.run.observations.set(prior.environment, current);
    await assertCurrentStore(provider.environment(prior.environment), current?.observation ?? undefined);
    // A state from before the protection was switched on must not get around it.
    const protection = current?.spec.deletion_protection ? { deletion_protection: true } : {};
    const verdict = current?.observation ? isConverged(current.spec, current.observation) : 'unknown';
    if (!current?.observation || verdict === 'unknown') {
      warn(`the cluster of ${prior.environment} could not be observed`, whyUnseen(current));
      return { ...protection, leaderless: current?.observation ? true : null, membership_plan: null };
    }
    const { spec, observation, special } = current;
    const { secured, opState, cluster: running } = observation.observed;
    // The login for plans only exists once the cluster is secured, and never on standby machines.
    const lacksLogin = current.as === 'deployer' && secured;
    if (lacksLogin) warn(...noPlanningLogin(prior.environment));
    const due = await namesCertificateDue(provider.environment(prior.environment), spec);
    const isExposed = await replacesMasterKey(provider.environment(prior.environment), spec);
    const isLeftOver = verdict && isOfFailedDeploy(spec, prior);
    const stranded = opState.strandedSnapshots;
    const surplus = surplusDrift(spec, prior, observation);
    // A failover gives standby machines a cluster without Terraform.
    const arrived = running?.clusterId;
    const cluster_id = prior.cluster_id === '' && arrived !== undefined ? { cluster_id: arrived } : {};
    return {
      ...cluster_id,
      ...protection,
      // After `adopt --leave` the nodes have no cluster, and nothing to protect.
      ...(awaitsTakeover(observation.observed) && { cluster_id: '', deletion_protection: false }),
      ...restoredSince(prior, spec, observation),
      ...reinstatedSince(prior, observation),
      ...restoredFromEscrow(prior, spec, observation),
      converged:
        verdict && !lacksLogin && due === null && !isExposed && !isLeftOver && stranded.length + surplus.length === 0,
      stranded_snapshots: stranded.length > 0 ? [...stranded] : null,
      down: lostSlots(spec, observation),
      drift: markedDrift(
        [
          ...driftOf(spec, observation),
          ...(lacksLogin ? ['the login for plans is missing'] : []),
          ...(due === null ? [] : [due]),
          ...(isExposed ? [EXPOSED_MASTER_KEY] : []),
          ...(stranded.length > 0 ? ['former members have snapshots that fit on no member'] : []),
          ...(isLeftOver ? [UNFINISHED_DEPLOY] : []),
          ...surplus,
        ],
        spec,
        observation,
      ),
      plugins: special === null ? prior.plugins : [...special.plugins],
      executable_audit: special === null ? prior.executable_audit : [...special.executableAudit],
      auth_contents: special?.authContents ?? null,
      second_leads: opState.secondLeads || null,
      leaderless: (running === null && 'clusterId' in observation.observed.custody) || null,
      membership_plan: null,
    };
  },
  import: async ({ provider, id }) => {
    const current = await observeForPlan(provider.environment(id));
    if (!current?.observation?.observed.cluster) throw notFound(id);
    const { spec, observation } = current;
    // Not converged until the next deploy has compared it with the stack, which is not known here.
    return {
      ...spec,
      id,
      cluster_id: clusterIdOf(observation, spec),
      converged: false,
      down: [],
      drift: [],
      plugins: current.special && [...current.special.plugins],
      executable_audit: current.special && [...current.special.executableAudit],
      stranded_snapshots: null,
      auth_contents: null,
      second_leads: observation.observed.opState.secondLeads || null,
      leaderless: null,
      membership_plan: null,
    };
  },
  delete: async ({ provider, prior, signal }) => {
    refuseProtected(prior.environment, prior.deletion_protection);
    await dissolveCluster(provider.environment(prior.environment), signal);
  },
});

interface ApplyContext extends HandlerContext<Deployment> {
  readonly config: ClusterSpec;
  readonly planned: { readonly membership_plan: unknown };
}

async function apply(
  { provider, config, planned, signal, progress }: ApplyContext,
  prior: ClusterSpec | null,
  strandedSnapshots: readonly string[] = [],
) {
  const environment = provider.environment(config.environment);
  await disownLost(environment, config, prior);
  try {
    const isVerified = await verifyBucket(environment, config, prior, progress);
    await replaceRolling(environment, config, { signal, progress });
    const observation = await convergeCluster(environment, config, signal, progress, { strandedSnapshots });
    await releaseGone(environment, config);
    await identify(environment, config, provider.run.mark);
    await keepFor(environment, progress);
    // In a rolling replacement, no new agent was running before.
    if (!isVerified) await assertBucketVerified(environment, config, prior, progress);
    await assertFirstCopy(environment, config, prior, { signal, progress });
    return { cluster_id: clusterIdOf(observation, config), ...unplanned(planned) };
  } finally {
    if (!signal.aborted) await claimMembers(environment, config);
  }
}

/** Keeps the configuration that Terraform runs with, for `quorate heal`. */
async function keepFor(environment: Environment, progress: (line: string) => void): Promise<void> {
  const isKept = await keepLastDeploy(environment, process.cwd());
  if (!isKept) progress('the configuration is too large to be kept: `quorate heal` will not replace lost machines');
}

function whyUnseen(observed: PlanObservation | undefined): string {
  if (observed?.observation === null) {
    return "Its state is kept as it was. There is no valid login for plans, and this identity may not use the deployer's. The next deploy creates one.";
  }
  return 'Its state is kept as it was. `quorate status` shows more.';
}

/** Warns that plans lack their login: it expires after months without a deploy. */
function noPlanningLogin(environment: string): [summary: string, detail: string] {
  return [
    `this plan of ${environment} was made with the deployer's own login`,
    'There is no valid login for plans. The next deploy creates one; until then, do not plan in a job that runs untrusted code.',
  ];
}

type Context = PlanOf<typeof quorateCluster, Deployment>;

async function planDeploy(ctx: Context, returnTo: Awaited<ReturnType<typeof returnOf>>): Promise<void> {
  if (needsDeploy(ctx)) await refuseEarly(ctx);
  await refuseLowerThreshold(ctx);
  const holders = holdersOf(ctx.config.custody);
  const voters =
    ctx.prior?.converged === false ? await readVoters(ctx.provider.environment(ctx.prior.environment)) : null;
  if (planMembership(ctx, returnTo, holders, voters, await secondLeads(ctx))) {
    await warnIfPaused(ctx);
    await warnOfNamespaces(ctx);
    await warnOfDestroyedUrls(ctx);
  }
  const running = await runningClusterId(ctx);
  if (running !== undefined) {
    ctx.set('cluster_id', running);
    ctx.set('membership_plan', []);
  }
  warnOfOtherHolders(ctx, holders);
  warnOfMovedReads(ctx);
  await checkFirstDeploy(ctx);
}

/**
 * Refuses the edits that state and configuration rule out.
 *
 * @param returns whether the deploy goes back to a snapshot
 * @param planSteps plans the membership, whose refusal is reported together with the others
 * @throws QuorateError, or an AggregateError of them
 */
export async function planEdits(
  ctx: PlanOf<typeof quorateCluster>,
  returns: boolean,
  planSteps: () => unknown,
): Promise<void> {
  if (ctx.prior === null) {
    ctx.set('plugins', []);
    ctx.set('executable_audit', []);
    ctx.set('auth_contents', null);
    ctx.set('second_leads', null);
  }
  planStrandedSnapshots(ctx);
  refuseOptions(ctx);
  if (ctx.prior?.hosts === null) assertSameZoneOrder(ctx.prior.members, ctx.config.members);
  const checks = [
    refuseOtherTransit,
    () => refuseLackingPlugins(ctx, returns),
    checkStrictness,
    refuseKnownStaticKey,
    refuseSettings,
    planSteps,
  ];
  await checkAll(checks, (check) => check(ctx));
}

function planStrandedSnapshots({ prior, set, warn }: PlanOf<typeof quorateCluster>): void {
  set('stranded_snapshots', null);
  if (!prior?.stranded_snapshots) return;
  warn(
    `these snapshots are deleted unless the members now have disk space for them: ${prior.stranded_snapshots.join(', ')}`,
    `To save one first: quorate snapshot pull ${prior.environment} ID --to DIRECTORY`,
  );
}

/** Warns while the environment is paused: the plan can be made, but its deploy stops before the first change. */
async function warnIfPaused({ config, provider, warn }: Context): Promise<void> {
  if (typeof config.environment !== 'string') return;
  const notice = await pauseNotice(provider.environment(config.environment));
  if (notice !== null) warn(notice, `Nothing is changed until you run: quorate resume ${config.environment}`);
}

async function warnOfNamespaces({ prior, provider, warn }: Context): Promise<void> {
  // Terraform plans again during the apply.
  if (prior === null || provider.run.hasApplied) return;
  const { spec, observation } = (await provider.observed(prior.environment)) ?? {};
  const risk =
    spec && observation && (await namespaceRiskToPlan(provider.environment(prior.environment), spec, observation));
  if (risk) warn(`${risk.code}: this change may seal namespaces`, risk.message);
}

/** The people who are to hold shares, as text for a plan; null when no person does, or when it is not known yet. */
export function holdersOf(custody: Context['config']['custody']): string | null {
  return isKnownAs<ClusterSpec['custody']>(custody) && custody.type === 'pgp' ? describeHolders(custody) : null;
}

/** Warns when the stack names other share holders: only the current holders can make new shares for them. */
function warnOfOtherHolders({ prior, config, warn }: Context, holders: string | null): void {
  if (prior === null || holders === null || isUnknown(config.custody)) return;
  if (isDeepStrictEqual(prior.custody, config.custody)) return;
  warn(
    `the stack of ${prior.environment} specifies other share holders: ${holders}`,
    `The current shares stay in use until their holders generate new ones: quorate keys rekey ${prior.environment}`,
  );
}

async function secondLeads({ prior, provider }: Context): Promise<boolean> {
  if (prior === null || !hasSecondary(Object.keys(prior.members))) return false;
  return (await new OpStateStore(provider.environment(prior.environment).store).read()).secondLeads;
}

async function returnOf({ config, provider }: Context) {
  return typeof config.environment === 'string' ? await wantedReturn(provider.environment(config.environment)) : null;
}

/** A membership plan that was unknown at plan time becomes null after the apply. */
function unplanned({ membership_plan }: { readonly membership_plan: unknown }): { membership_plan?: null } {
  return isUnknown(membership_plan) ? { membership_plan: null } : {};
}

/** The cluster's id; empty for standby machines, which have no cluster yet. */
function clusterIdOf({ observed }: Observation, { standby_of }: Pick<ClusterSpec, 'standby_of'>): string {
  if (observed.cluster) return observed.cluster.clusterId;
  if (standby_of !== null) return '';
  throw new Error('a converged cluster has an active node that tells its id');
}

function notFound(environment: string): QuorateError {
  return new QuorateError(
    'QRT-NOT-DEPLOYED',
    `there is no running cluster to import for "${environment}"; the import id is the environment's name`,
    'Run it in the project whose `.quorate` holds this environment, while the cluster has an active node.',
  );
}
