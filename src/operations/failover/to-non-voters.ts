import type { PlanContext } from '../../cluster/index.js';
import {
  addressOf,
  aloneAfterTakeover,
  awaitActive,
  configure,
  isNonVoter,
  isTakingOver,
  type JobContext,
  listAs,
  type OperationState,
  OpStateStore,
  observeNodes,
  readPlanContext,
  remember,
  type StepContext,
  type TakeoverRecord,
  verifyEveryVoter,
} from '../../cluster/index.js';
import { waitUntil } from '../../lib/index.js';
import {
  type AgentStatus,
  isStep,
  QuorateError,
  RAFT_KEYS_PATH,
  reasonOf,
  type StepRecord,
} from '../../schema/index.js';
import { who } from '../../state/index.js';
import { type Job, type JobStep, type Preparation, runJob } from '../job/job.js';
import { joinRemaining } from '../job/join-remaining.js';
import { awaitUnsealed } from '../recover/single-node.js';
import { HEARD_MS, hearingALeader, type LostSite, lossInWords, lostSite } from './lost-site.js';

/** What a failover to the non-voters did. */
export interface TakenOver {
  /** The non-voter whose data the cluster continues with. */
  readonly node: string;
  readonly cluster_id: string | null;
  readonly leader: string | null;
  readonly voters: readonly string[];
  /** Nodes that still have data from before the failover. A deploy wipes them when they are back. */
  readonly stale: readonly string[];
  /** Entries of the log that the lost leader was heard to have, and the non-voter had not. There may be more. */
  readonly lost_entries_at_least: number;
  /** Writes that were acknowledged after this time (ISO 8601) may be lost; null when it is not known. */
  readonly complete_at: string | null;
  /** The same in words, with what to look for. */
  readonly loss: string;
  /** Milliseconds from the first step until the non-voter took traffic; null when an interrupted run had got that far. */
  readonly serving_ms: number | null;
}

/** A failover that is about to begin, or one that an earlier run has begun. */
type FailoverStart =
  | { readonly begun: TakeoverRecord; readonly planContext: PlanContext }
  | { readonly begun: null; readonly site: LostSite };

async function courseOf(context: JobContext, lost: readonly string[], interrupted: readonly StepRecord[]) {
  const planContext = await readPlanContext(context);
  const { opState } = planContext;
  const isEnding = interrupted.some((step) => isStep(step, { type: 'lead-alone', node: opState.takeover?.node ?? '' }));
  if (opState.takeover && (isTakingOver(opState) || (isEnding && opState.takeover.state === 'done')))
    return { begun: opState.takeover, planContext } satisfies FailoverStart;
  return {
    begun: null,
    site: lostSite(planContext, await statusesOf(context, planContext), lost),
  } satisfies FailoverStart;
}

/** The non-voters' word on a leader counts only a few seconds after it fell silent. */
async function statusesOf({ access, spec, signal }: JobContext, { leader, opState }: PlanContext) {
  let statuses = new Map<string, AgentStatus>();
  const isQuiet = async () => {
    const nodes = await observeNodes(access.platform, spec, opState);
    const heard = nodes.filter(({ machine }) => !opState.stale.includes(machine.id));
    statuses = new Map(heard.flatMap(({ machine, status }) => (status ? [[machine.id, status] as const] : [])));
    return leader !== null || hearingALeader(statuses).length === 0 || undefined;
  };
  await waitUntil(isQuiet, { deadlineMs: HEARD_MS + 1_000, intervalMs: 300, signal });
  return statuses;
}

/** What a failover would lose, in words; null when an earlier run has begun it. @throws as {@link lostSite} */
export async function nonVotersLoss(
  context: JobContext,
  lost: readonly string[],
  interrupted: readonly StepRecord[],
): Promise<string | null> {
  const course = await courseOf(context, lost, interrupted);
  return course.begun ? null : lossInWords(course.site);
}

/**
 * Makes the non-voter with the newest log the cluster, and the other non-voters its voters. A later run continues where an
 * interrupted one stopped, with the same non-voter unless that is lost, too.
 *
 * @param lost nodes that do not run any more, as the operator says (law 9)
 * @throws QuorateError as {@link lostSite}, and `QRT-SEAL-DOWN`, before anything is changed; `QRT-UNSEAL-NEEDED` when
 * people have to unseal the non-voter
 */
export function toNonVotersJob(lost: readonly string[]): Preparation<TakenOver> {
  return async (context, interrupted): Promise<Job<TakenOver>> => {
    const course = await courseOf(context, lost, interrupted);
    if (course.begun && course.begun.state !== 'done' && isSurvivorLost(course.planContext, course.begun, lost)) {
      const steps = [abandon(course.planContext.opState, course.begun)];
      return { steps, conclude: (ctx) => runJob(ctx, toNonVotersJob(lost)) };
    }
    const takeover = course.begun ?? course.site;
    const { node, number, loss } = takeover;
    const state = course.begun?.state ?? 'chosen';
    const began = performance.now();
    let serving: number | null = null;
    const serve: JobStep = {
      step: { type: 'lead-alone', node },
      reason: 'it restarts with a new key for the cluster port, which refuses the former members, and takes traffic',
      run: async (ctx) => {
        await leadAlone(ctx, node);
        serving = Math.round(performance.now() - began);
      },
    };
    return {
      steps: [
        ...(course.begun ? [] : [announce(course.site)]),
        ...(state === 'chosen' ? [goApart(node, number)] : []),
        ...(state === 'done' ? [] : [serve]),
        joinRemaining,
      ],
      conclude: async (ctx) => {
        const { leader, voters, opState, observed } = await readPlanContext(ctx);
        return {
          node,
          cluster_id: observed.cluster?.clusterId ?? null,
          leader,
          voters,
          stale: opState.stale,
          lost_entries_at_least: loss.entries,
          complete_at: loss.completeAt,
          loss: lossInWords(takeover),
          serving_ms: serving,
        };
      },
    };
  };
}

function announce({ stale, ...takeover }: LostSite): JobStep {
  return {
    step: { type: 'note-survivor', node: takeover.node },
    reason: 'it is the non-voter with the newest log, and an interrupted failover has to continue with the same one',
    run: async (ctx) => {
      await assertSealAnswers(ctx, takeover.node);
      await change(ctx, (opState) => ({
        ...opState,
        secondLeads: !opState.secondLeads,
        stale: [...new Set([...opState.stale, ...stale])],
        takeover: { ...takeover, by: who(), since: new Date().toISOString(), state: 'chosen' },
      }));
    },
  };
}

/** Of all seals only Quorate's own transit server can be asked from here. */
async function assertSealAnswers({ access, spec }: StepContext, node: string): Promise<void> {
  if (spec.seal.type !== 'transit') return;
  await access.platform.sealToken(node).catch((cause: unknown) => {
    throw new QuorateError(
      'QRT-SEAL-DOWN',
      `${node} has to restart, and would stay sealed: the seal server does not answer (${reasonOf(cause)})`,
      'Bring the seal server back, then run the command again. Nothing was changed.',
      { cause },
    );
  });
}

/**
 * A former leader that reached this node would replace its log: Raft takes entries from anybody who has the cluster's
 * key and a higher term. So the node leads without a cluster port until that key is deleted.
 */
function goApart(node: string, number: number): JobStep {
  return {
    step: { type: 'go-on-alone', node },
    reason: 'it removes all other members, and their agents stop every engine that still has the old data',
    run: async (ctx) => {
      const agent = await ctx.access.platform.agent(node);
      const { recovery, engine } = await agent.status();
      // Another restart of a sealed node would lose the shares that were given since.
      if (recovery !== 'apart' || engine.sealed !== true) {
        await configure(ctx, node);
        await agent.recover('apart', number);
      }
      const leader = await ctx.access.logins.as('operator', await awaitLeading(ctx, node));
      // The list of non-voters is part of the data: autopilot would take the vote from this node once others have one.
      await listAs(leader, node, 'voter');
      await leader.remove(RAFT_KEYS_PATH);
      await change(ctx, (opState) => ({
        ...opState,
        takeover: opState.takeover && { ...opState.takeover, state: 'apart' },
      }));
    },
  };
}

/** An engine that finds no key for its cluster port makes a new one. */
async function leadAlone(ctx: StepContext, node: string): Promise<void> {
  const agent = await ctx.access.platform.agent(node);
  const { recovery, engine } = await agent.status();
  if (recovery === 'apart' || engine.process !== 'running') await agent.recover('off');
  await awaitLeading(ctx, node);
  await verifyEveryVoter(ctx, [node]);
  await agent.setAdmitted(true);
  await change(ctx, (opState) => aloneAfterTakeover(opState, node));
}

/** @returns its address */
async function awaitLeading(ctx: StepContext, node: string): Promise<string> {
  const { logins } = ctx.access;
  await awaitUnsealed(ctx, node);
  logins.forget();
  const address = await addressOf(ctx, node);
  const why = { purpose: 'with the log that it has', command: 'failover' };
  await awaitActive(ctx, node, await logins.connect('operator', address), why);
  return address;
}

async function change({ access, lock }: StepContext, to: (opState: OperationState) => OperationState): Promise<void> {
  await new OpStateStore(access.store, () => lock.assertHeld()).update(to);
}

/** Whether the non-voter that an unfinished failover had chosen is lost as well. One that is only off can go on later. */
function isSurvivorLost({ observed }: PlanContext, { node }: TakeoverRecord, declaredLost: readonly string[]) {
  const found = observed.nodes.find(({ id }) => id === node);
  return found === undefined || found.machine === 'gone' || (found.report === null && declaredLost.includes(node));
}

/**
 * Takes back a failover whose non-voter never served, so that another one can be chosen. No node is wiped before that
 * non-voter serves: the others still have their data.
 */
export function abandon(opState: OperationState, takeover: TakeoverRecord): JobStep {
  const members = opState.lastServers.map(({ id }) => id).filter((id) => id !== takeover.node);
  const before = {
    secondLeads: !opState.secondLeads,
    stale: [...opState.stale.filter((id) => !members.includes(id)), takeover.node],
    takeover: { ...takeover, state: 'abandoned' },
  } as const;
  return {
    step: { type: 'declare-lost', node: takeover.node },
    reason: 'it was to take the cluster over; the other followers start again, and the failover begins again',
    run: async (ctx) => {
      const answering = (await observeNodes(ctx.access.platform, ctx.spec)).filter(({ status }) => status !== null);
      const others = answering.filter(({ machine: { id } }) => members.includes(id) && isNonVoter(id, before));
      for (const { machine } of others) await resume(ctx, machine.id);
      await remember(ctx, (present) => ({ ...present, ...before }));
    },
  };
}

/** Starts and unseals the engine that a takeover has halted. One that runs is not restarted: it may have shares. */
async function resume(ctx: StepContext, node: string): Promise<void> {
  // An engine that is still stopping counts as running. The agent makes this change only after that stop.
  await configure(ctx, node);
  const agent = await ctx.access.platform.agent(node);
  if ((await agent.status()).engine.process !== 'running') await agent.recover('off');
  await awaitUnsealed(ctx, node);
}
