import type { EngineClient } from '../../engine/index.js';
import { waitUntil } from '../../lib/index.js';
import { deployCommand, QuorateError, REMOVED_CODE, reasonOf, slownessOf } from '../../schema/index.js';
import { NO_NODE_RECORD, NO_OP_STATE, type OperationState, problemError } from '../model/index.js';
import { OpStateStore } from '../op-state-store.js';
import { leaderProblem, noteObservation, type PlanContext, planContextOf, possibleLeaders } from '../plan/index.js';
import { capabilitiesNow, desiredOf } from '../spec/desired.js';
import { activeAddress, type JobContext, type StepContext } from '../steps/context.js';
import { observe } from './observe.js';

/** Elections take two to five seconds, and the next leader may call its standbys unhealthy for up to eight. */
const SETTLING_MS = 6_000;
const WEIGHING_MS = 10_000;

/** Observes the cluster once, as planning does. Changes nothing, not even the saved operation state. */
export async function readPlanContext({ access, spec }: JobContext): Promise<PlanContext> {
  const { observed } = await observe(access, spec, await new OpStateStore(access.store).read());
  const now = Date.now();
  const opState = noteObservation(observed, now);
  return planContextOf(desiredOf(spec), { ...observed, opState }, capabilitiesNow(spec, observed), now);
}

/**
 * Like {@link readPlanContext}, for a command that is about to begin: while leadership moves, or an engine is too busy to
 * answer, it observes again for a few seconds. There may still be no leader then: the caller has to check.
 */
export function contextOnceLed(context: JobContext): Promise<PlanContext> {
  return contextOnce(context, SETTLING_MS, isLed);
}

/**
 * The same for a command that counts the voters: they count as lost only if they run and still do not serve after ten
 * seconds.
 *
 * @param node from which the command takes a vote: it is not waited for if its agent is silent
 */
export function contextOnceSettled(context: JobContext, node?: string): Promise<PlanContext> {
  return contextOnce(context, WEIGHING_MS, (observed) => isLed(observed) && isWeighed(observed, node));
}

async function contextOnce(
  context: JobContext,
  deadlineMs: number,
  isSettled: (observed: PlanContext) => boolean,
): Promise<PlanContext> {
  let observed = await readPlanContext(context);
  const settled = async () => {
    if (isSettled(observed)) return true;
    observed = await readPlanContext(context);
    return undefined;
  };
  await waitUntil(settled, {
    deadlineMs: deadlineMs * slownessOf(context.spec.settings),
    intervalMs: 300,
    signal: context.signal,
  });
  return observed;
}

function isLed({ observed }: PlanContext): boolean {
  const { cluster, nodes } = observed;
  if (possibleLeaders(observed).length > 0) return false;
  return cluster?.membership != null || !nodes.some(({ report }) => report?.hasData === true);
}

/**
 * Whether all voters serve, or are known not to. For some seconds after an election autopilot calls sound ones
 * unhealthy: a command that believed it would take the vote of a live voter.
 */
export function isWeighed({ observed, voters, live }: PlanContext, node?: string): boolean {
  const silent = observed.nodes.filter(({ id }) => voters.includes(id) && !live.has(id));
  return !silent.some(
    ({ id, machine, report }) =>
      machine === 'running' && (report === null ? id !== node : report.process === 'running' && report.sealed !== true),
  );
}

/** Changes the saved operation state. */
export async function remember(
  { access }: JobContext,
  change: (opState: OperationState) => OperationState,
): Promise<void> {
  await new OpStateStore(access.store).update(change);
}

const INTERVAL_MS = 100;

/** A state of the cluster that is waited for. */
interface Awaited<T> {
  /** Names the state in the error when the wait fails: "was expected to …". */
  readonly what: string;
  readonly deadlineMs: number;
  /** The result, or undefined while it does not exist. */
  readonly seen: (planContext: PlanContext) => T | undefined | Promise<T | undefined>;
  /** Describes the last observation in that error. */
  readonly last: (planContext: PlanContext) => string;
}

/** @throws QuorateError `QRT-NOT-REACHED` with the last state seen. */
export async function awaitContext<T>(context: JobContext, { what, deadlineMs, seen, last }: Awaited<T>): Promise<T> {
  let lastSeen = 'nothing';
  const observe = async () => {
    const planContext = await readPlanContext(context);
    lastSeen = last(planContext);
    return await seen(planContext);
  };
  const found = await waitUntil(observe, { deadlineMs, intervalMs: INTERVAL_MS, signal: context.signal });
  if (found !== undefined) return found;
  const { environment } = context.spec;
  throw new QuorateError(
    'QRT-NOT-REACHED',
    `the cluster was expected to ${what} within ${deadlineMs / 1000} s; last seen: ${lastSeen}`,
    `\`quorate status ${environment}\` shows what is missing; the same command can be run again.`,
  );
}

/** The leader, and how many voters serve, in a few words. */
export function whoServes({ leader, live, voters }: PlanContext): string {
  const serving = voters.filter((id) => live.has(id));
  return `${leader === null ? 'no leader seen' : `${leader} leads`}, ${serving.length} of ${voters.length} voters live`;
}

const ACTIVE_MS = 60_000;

/**
 * Waits until a node without other members is the leader.
 *
 * @param why for the error: the purpose, and the command that can be run again
 * @throws QuorateError `QRT-NOT-REACHED`
 */
export async function awaitActive(
  { access, signal }: Pick<StepContext, 'access' | 'signal'>,
  node: string,
  engine: EngineClient,
  why: { readonly purpose: string; readonly command: string },
): Promise<void> {
  let last = 'no answer';
  const active = async () => {
    try {
      const { code } = await engine.health({ deadlineMs: 1_000, signal });
      last = `health ${code}`;
      if (code === REMOVED_CODE) return false;
      return code === 200 ? true : undefined;
    } catch (error) {
      last = reasonOf(error);
      return undefined;
    }
  };
  if (await waitUntil(active, { deadlineMs: ACTIVE_MS, intervalMs: 100, signal })) return;
  const agent = await access.platform.agent(node).catch(() => null);
  const said = (await agent?.status().catch(() => null))?.engine.last_error ?? null;
  throw new QuorateError(
    'QRT-NOT-REACHED',
    `${node} was expected to become active as a single node within ${ACTIVE_MS / 1000} s, ${why.purpose}; last seen: ${last}${said === null ? '' : `; its engine reports: ${said}`}`,
    said?.includes('audit')
      ? 'An engine that can open none of its audit devices does not become active. Enable one on the original that can be opened everywhere (`vault audit enable -path=everywhere file file_path=stdout`) and take another snapshot.'
      : `Check \`quorate logs ENV ${node}\`, and that the node reaches its seal. Then run the ${why.command} again: it continues here.`,
  );
}

/** Time for an election, or for an engine that reads its certificates again on a busy machine. */
const LEADER_MS = 20_000;

/** Address of the active node, for a command that is about to begin. @throws QuorateError `QRT-NO-LEADER` */
export async function leaderAddress(context: Pick<StepContext, 'access' | 'spec' | 'signal'>): Promise<string> {
  const observe = () => activeAddress(context).catch(() => undefined);
  // Without a running machine there is nothing to wait for.
  const isRunning = (await context.access.platform.machines()).some(
    ({ state }) => state === 'running' || state === 'unknown',
  );
  const found =
    isRunning &&
    (await waitUntil(observe, {
      deadlineMs: LEADER_MS * slownessOf(context.spec.settings),
      intervalMs: 300,
      signal: context.signal,
    }));
  return found || (await activeAddress(context));
}

/** Whether a node is fully back: it is live and admitted, and votes unless it is a non-voter. */
export function isBack({ observed, voters, following, live }: PlanContext, id: string): boolean {
  const report = observed.nodes.find((node) => node.id === id)?.report;
  return report?.admitted === true && (voters.includes(id) || following.includes(id)) && live.has(id);
}

/**
 * Deletes the records of a lost cluster, which would only mislead. The ids of its nodes are kept, so that their
 * absence can be read twice and Terraform may then destroy their machines.
 *
 * @param given nodes that are given up permanently: none of them may ever be started again with its data
 */
export async function forgetLostNodes(
  { access, lock }: Pick<StepContext, 'access' | 'lock'>,
  given: readonly string[] = [],
): Promise<void> {
  const memory = new OpStateStore(access.store, () => lock.assertHeld());
  const { nodes, lastServers, declaredLost, secondLeads, stale, inPlace } = await memory.read();
  const ids = [...Object.keys(nodes), ...lastServers.map(({ id }) => id)];
  await memory.write({
    ...NO_OP_STATE,
    secondLeads,
    stale,
    inPlace,
    nodes: Object.fromEntries(ids.map((id) => [id, NO_NODE_RECORD])),
    declaredLost: [...new Set([...declaredLost, ...given])],
  });
}

/**
 * Refuses while the voters run two versions: then the next leader decides whether a rollback is still possible.
 *
 * @throws QuorateError `QRT-ROLLOUT-UNDERWAY`
 */
export function assertOneVersion({ observed, voters, desired }: PlanContext): void {
  const reports = observed.nodes.filter(({ id }) => voters.includes(id)).map(({ report }) => report?.version ?? null);
  const versions = [...new Set(reports.filter((version) => version !== null))];
  if (versions.length < 2) return;
  throw new QuorateError(
    'QRT-ROLLOUT-UNDERWAY',
    `the voters run ${versions.join(' and ')}: an upgrade is in progress, and moving votes or leadership now could make it final`,
    `Finish it first: ${deployCommand(desired.environment)}.`,
  );
}

/** @throws QuorateError `QRT-NO-LEADER`, `QRT-LEADER-UNKNOWN` or `QRT-MEMBERSHIP-UNREADABLE` */
export function assertLed({ leader, observed, desired }: PlanContext): string {
  if (leader !== null && observed.cluster?.membership != null) return leader;
  throw problemError(
    leaderProblem(observed, desired.environment, 'only an active one can change membership or leadership'),
  );
}
