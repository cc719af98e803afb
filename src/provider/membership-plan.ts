import { isDeepStrictEqual } from 'node:util';
import {
  type ClusterSpec,
  type PlannedMember,
  type PlanProblem,
  type PlanTimeSettings,
  type PriorMember,
  planAtPlanTime,
  problemAtPlanTime,
  problemError,
  quorumLost,
  quorumOf,
  runtimeConfigurationOf,
  votingOf,
} from '../cluster/index.js';
import { engineCapabilities, isUnknownRelease } from '../engine/index.js';
import { readAtStart, runOptions, withShortfall } from '../schema/index.js';
import type { quorateCluster, StateOf } from '../schema/resources/index.js';
import { isOnlyDrift } from './convergence.js';
import type { PlanOf } from './framework/index.js';
import { hostsWarning, planRolling } from './hosts-plan.js';
import { isQuorumLost, type Voters } from './outage.js';
import { isUnknown, isWhollyKnown } from './protocol/index.js';
import { excludesHolders } from './seal-threshold.js';

type ClusterAttributes = (typeof quorateCluster)['attributes'];
type Context = PlanOf<typeof quorateCluster>;
type Members = StateOf<ClusterAttributes>['members'];

interface Request {
  readonly members: readonly PlannedMember[];
  readonly settings: PlanTimeSettings;
  /** False if a part is only known after apply. The request then shows what is refused, but not the steps. */
  readonly isComplete: boolean;
}

/**
 * Plans the cluster: an update if the configuration changed or the cluster differs from it, with the steps of that
 * update. It may only depend on refreshed state and configuration, because Terraform plans twice.
 *
 * @param returnTo the return to an older version that an operator asked for; the apply carries it out
 * @param holders the people who get the shares of a new cluster; null when no person does
 * @param voters null while the cluster is converged, or does not exist
 * @param secondLeads whether the non-voters have taken the cluster over
 *
 * @returns whether there is anything to do
 */
export function planMembership(
  ctx: Context,
  returnTo: PlanTimeSettings['returnTo'],
  holders: string | null,
  voters: Voters | null,
  secondLeads = false,
): boolean {
  const { prior, config } = ctx;
  if (!needsDeploy(ctx)) return false;
  ctx.set('converged', true);
  ctx.set('down', []);
  ctx.set('leaderless', null);
  ctx.set('drift', []);
  // Machines that waited for the cluster of another site get one of their own.
  if (prior?.cluster_id === '' && config.standby_of === null) ctx.unknown('cluster_id');
  if (prior && voters && isQuorumLost(voters)) {
    planNoQuorum(ctx, prior, voters);
    return true;
  }
  const request = requestOf(ctx, returnTo, secondLeads);
  const before = priorMembers(prior, request?.members ?? [], voters, secondLeads).map((member) => {
    // The old and the new node share a server that was renamed, too.
    const [host, address = ''] = [hostsOf(config)?.[member.slot], prior?.members[member.slot]?.address];
    return host?.node_addresses.includes(address) ? { ...member, host: host.address } : member;
  });
  // The engine that runs now decides how membership can change, not the new one.
  const capabilities = request && engineCapabilities(prior?.engine ?? request.settings.engine);
  const problem = request && capabilities && problemAtPlanTime(before, request.members, request.settings, capabilities);
  if (problem) refuse(ctx, problem);
  const hosts = hostsOf(config);
  const rolling =
    hosts && prior && request && planRolling({ hosts, members: prior.members, before, wanted: request.members });
  // In a rolling replacement no node leaves while its successor runs on the same server.
  const leaving = rolling ? before.map((member) => ({ ...member, host: undefined })) : before;
  const usual =
    request?.isComplete && capabilities
      ? planAtPlanTime(
          leaving,
          request.members,
          request.settings,
          capabilities,
          holders,
          rolling ? 'last-removal' : 'start',
        )
      : 'unknown';
  const foreseen = rolling && usual !== 'unknown' ? [...rolling, ...usual] : usual;
  const steps = foreseen.length === 0 ? starting(before, secondLeads) : foreseen;
  // `quorate deploy` says it in the review, and would show this warning only when that moment has passed.
  const isReviewed = runOptions(process.env).deploying && !rolling;
  const weakest = hosts && steps !== 'unknown' && !isReviewed ? hostsWarning(steps, Boolean(rolling)) : null;
  if (weakest) ctx.warn(...weakest);
  // Neither members nor settings explain why the cluster differs.
  const isUnexplained = prior?.converged === false && steps.length === 0 && !isOnlyDrift(prior.drift);
  if (steps === 'unknown' || isUnexplained) giveUp(ctx);
  else
    ctx.set(
      'membership_plan',
      steps.map((step) => withShortfall(step)),
    );
  return true;
}

/** The planner takes stopped machines that are kept for running, because the platform starts them before it runs. */
function starting(before: readonly PriorMember[], secondLeads: boolean) {
  const stopped = before.filter(({ machine }) => machine === 'stopped').map(({ slot }) => slot);
  if (stopped.length === 0) return [];
  const slots = before.map(({ slot }) => slot);
  const voters = votingOf(slots, { secondLeads }).length;
  const quorum = quorumOf(voters);
  const step = `start ${stopped.join(', ')}`;
  return [{ step, reason: 'a stopped machine returns with its data', voters, quorum, tolerance: voters - quorum }];
}

/** The desired members and settings for the planner; undefined while engine or seal type is only known after apply. */
function requestOf(
  { prior, config }: Context,
  returnTo: PlanTimeSettings['returnTo'],
  secondLeads: boolean,
): Request | undefined {
  const { engine, seal, former_seal: former, custody, members } = config;
  if (isUnknown(engine) || isUnknown(seal) || isUnknown(former)) return undefined;
  const { name, version } = engine;
  if (isUnknown(name) || isUnknown(version) || isUnknown(seal.type) || isUnknown(former?.type)) {
    return undefined;
  }
  const slots = Object.keys(isUnknown(members) ? (prior?.members ?? {}) : members);
  if (isUnknown(members) && slots.length === 0) return undefined;
  const known = isUnknown(members)
    ? []
    : Object.entries(members).flatMap(([slot, member]) => plannedMember(prior?.members ?? {}, slot, member) ?? []);
  const wanted = slots.map((slot) => known.find((one) => one.slot === slot) ?? { slot, image: '', replaced: true });
  const custodyType = isUnknown(custody) ? custody : custody.type;
  const restarts = prior !== null && prior.seal.type === seal.type && restartsFor(prior, config);
  const isComplete = known.length === slots.length && restarts !== undefined && !isUnknown(custodyType);
  const settings: PlanTimeSettings = {
    environment: prior?.environment ?? 'ENV',
    engine: { name, version },
    engineBefore: prior?.engine.name ?? name,
    seal: seal.type,
    formerSeal: former?.type ?? null,
    sealBefore: prior?.seal.type ?? null,
    unattendedUnseal: custodyType === 'lab',
    allowUnknownVersionPair: config.allow_unknown_version_pair === true,
    unknownRelease: isUnknownRelease({ name, version }),
    hook: config.hook !== null,
    standby: config.standby_of !== null,
    balancer: config.balancer_address !== null,
    returnTo,
    restarts: restarts ?? false,
    secondLeads,
  };
  const hosts = hostsOf(config);
  return { members: wanted.map((one) => ({ ...one, host: hosts?.[one.slot]?.address })), settings, isComplete };
}

function hostsOf({ hosts }: Context['config']): ClusterSpec['hosts'] {
  return isWhollyKnown(hosts) ? (hosts as ClusterSpec['hosts']) : null;
}

/** Whether running engines have to restart for this configuration; undefined when that is only known after apply. */
function restartsFor(prior: StateOf<ClusterAttributes>, config: Context['config']): boolean | undefined {
  // The master key is replaced.
  if (prior.seal.type === 'peers' && excludesHolders({ prior, config })) return true;
  const { seal, settings, names_certificate, standby_reads, max_entry_size, engine_options } = config;
  const network = { proxy: config.proxy, ca_certificates: config.ca_certificates };
  const changed = { seal, settings, ...network, names_certificate, standby_reads, max_entry_size, engine_options };
  // Only non-voters restart for their reads, which `quorate plan` shows.
  if (!isWhollyKnown(changed) || (prior.follower_reads ?? null) !== config.follower_reads) return undefined;
  const [before, after] = [prior, { ...prior, ...changed } as ClusterSpec].map((spec) =>
    readAtStart(runtimeConfigurationOf(spec)),
  );
  return !isDeepStrictEqual(before, after);
}

/**
 * Plans one step without a quorum, which reviews block. It is not an error, because that would refuse a
 * destroy as well. A deploy that starts a stopped survivor may run: the recovery needs that machine.
 */
function planNoQuorum(
  ctx: Context,
  { environment, members, down }: StateOf<ClusterAttributes>,
  { all, left }: Voters,
): void {
  const { code, message, fix } = quorumLost(environment, left.length, all.length);
  ctx.warn(`${code}: ${message}`, fix);
  const quorum = quorumOf(all.length);
  const step = { step: 'stop', reason: message, voters: all.length, quorum, tolerance: left.length - quorum };
  if (down.some((slot) => left.includes(members[slot]?.machine_id ?? ''))) ctx.unknown('membership_plan');
  else ctx.set('membership_plan', [withShortfall(step)]);
}

/** Whether the configuration has changed, or the cluster differs from it. */
export function needsDeploy({ prior, config }: Context): boolean {
  if (!prior?.converged) return true;
  return Object.entries(config).some(([name, value]) => !isDeepStrictEqual(value, prior[name as keyof typeof prior]));
}

/** After a total loss only warns: a restore begins with new machines, so this deploy creates them and ends there. */
function refuse(ctx: Context, problem: PlanProblem): void {
  if (problem.code !== 'QRT-KEYS-WITHOUT-CLUSTER') throw problemError(problem);
  ctx.warn(`${problem.code}: ${problem.message}`, `The machines are created. ${problem.fix}`);
}

function giveUp(ctx: Context): void {
  ctx.unknown('membership_plan');
  ctx.warn(
    'the membership plan cannot be known yet',
    'It depends on values that are known only after apply, or on drift in the cluster. `quorate plan` shows what a deploy would do now.',
  );
}

/** A machine id that is unknown or has changed means a new machine, so both plans of Terraform get the same answer. */
function plannedMember(
  prior: Members,
  slot: string,
  member: Context['config']['members'][keyof Context['config']['members']],
) {
  if (isUnknown(member)) return undefined;
  const { image, machine_id } = member as { image: unknown; machine_id: unknown };
  if (typeof image !== 'string') return undefined;
  return { slot, image, replaced: prior[slot] !== undefined && prior[slot].machine_id !== machine_id };
}

/**
 * A stopped machine counts as gone if this plan replaces it; if not, it will be started again with its data. Machines
 * that wait for a cluster are members of none.
 */
function priorMembers(
  prior: StateOf<ClusterAttributes> | null,
  wanted: readonly PlannedMember[],
  voters: Voters | null,
  secondLeads: boolean,
): PriorMember[] {
  if (!prior || prior.cluster_id === '') return [];
  const kept = new Set(wanted.filter(({ replaced }) => !replaced).map(({ slot }) => slot));
  const members = Object.values(prior.members).filter(({ machine_id }) => !voters?.givenUp.includes(machine_id));
  // When most have stopped, the deploy starts them first, even those that it replaces.
  const count = (slots: readonly string[]) => votingOf(slots, { secondLeads }).length;
  const restarted = count(prior.down) > count(members.map(({ slot }) => slot)) / 2 ? (voters?.left ?? []) : [];
  return members.map(({ machine_id, slot, image, version }) => ({
    slot,
    image,
    version,
    host: prior.hosts?.[slot]?.address,
    machine:
      !prior.down.includes(slot) || restarted.includes(machine_id) ? 'running' : kept.has(slot) ? 'stopped' : 'gone',
  }));
}
