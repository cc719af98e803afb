import { setTimeout as delay } from 'node:timers/promises';
import { AgentUnreachable } from '../../channel/index.js';
import { describeStep, QuorateError, reasonOf, type Step, slownessOf } from '../../schema/index.js';
import { headOf, isMutating, type OperationState, type PlannedStep, problemError } from '../model/index.js';
import { leaderOf, type Observation, observeToPlan } from '../observe/observe.js';
import { OpStateStore } from '../op-state-store.js';
import {
  beginOperation,
  noteAfterStep,
  noteBeforeStep,
  noteObservation,
  type PlanContext,
  planContextOf,
  planned,
  possibleLeaders,
  Repetition,
  type StepOutcome,
} from '../plan/index.js';
import { isRollout } from '../plan/rollout.js';
import { SettingsCheck } from '../settings/check.js';
import { membersOf } from '../spec/cluster-spec.js';
import { capabilitiesNow, desiredOf } from '../spec/desired.js';
import { type Convergence, isInterruptedWrite, isLeaderless } from '../steps/context.js';
import { runStep } from '../steps/run-step.js';
import { SecretsCheck } from '../steps/unsaved-secrets.js';
import { GateFinding } from '../steps/verify-write.js';
import { HookRun } from './hook-run.js';
import { PluginCheck } from './plugin-check.js';
import { WaitNotice } from './wait-notice.js';

const SHORTEST_PAUSE_MS = 50;
/** The pause in a long wait, such as for a hook. Every observation adds requests to the audit log. */
const CALM_PAUSE_MS = 500;
const LONGEST_PAUSE_MS = 3_000;
const USUAL_OBSERVATION_MS = 200;

/**
 * The pause before the next observation, in milliseconds. It is a tenth of the wait so far, so that a short wait ends
 * promptly and a long one costs little. A slow observation lengthens it, because constant polling starves slow nodes.
 */
export function pauseAfter(observationMs: number, waitedMs: number): number {
  const byWait = Math.min(waitedMs / 10, CALM_PAUSE_MS);
  return Math.min(Math.max(SHORTEST_PAUSE_MS, byWait, observationMs - USUAL_OBSERVATION_MS), LONGEST_PAUSE_MS);
}

/** For how long the plan is made again when a step finds no leader: under load an unplanned election takes seconds. */
const LEADERLESS_MS = 20_000;

/** Steps that only write settings. They can be repeated even if the engine still carries out the unanswered request. */
const SETTINGS_STEPS: readonly Step['type'][] = ['secure', 'keep-settings', 'hold', 'release', 'settle'];
/** How many of them may time out, or meet an election, in one convergence. */
const TOLERATED_INTERRUPTIONS = 3;

/** After these steps the engine's settings are compared again: a snapshot, for example, brings older ones back. */
const REWRITES: readonly Step['type'][] = ['keep-settings', 'restore'];

/** A convergence in progress. */
type Running = Convergence & {
  readonly hook: HookRun;
  readonly plugins: PluginCheck;
  readonly repetition: Repetition;
  readonly secrets: SecretsCheck;
  readonly settings: SettingsCheck;
  readonly waits: WaitNotice;
};

/**
 * Brings the cluster to what the stack asks for: observe, plan, run the head of the plan, observe again, until nothing
 * is left to do. It can be killed anywhere and run again, because it relies on the cluster itself, not on the journal.
 *
 * @throws QuorateError with the planner's own code when the plan is held or refused, `QRT-STEP-REPEATED` when a step
 * has no effect.
 */
export async function converge(convergence: Convergence): Promise<Observation> {
  const hook = new HookRun();
  try {
    const { access, spec, isRepair } = convergence;
    const plugins = new PluginCheck(access, spec.image_plugins);
    const settings = new SettingsCheck(access, spec, 'configure', isRepair);
    return await untilConverged({
      ...convergence,
      hook,
      plugins,
      settings,
      secrets: new SecretsCheck(),
      repetition: new Repetition(),
      waits: new WaitNotice((line) => convergence.progress(line)),
    });
  } finally {
    hook.stop();
  }
}

async function untilConverged(convergence: Running): Promise<Observation> {
  const { access, spec, lock, signal } = convergence;
  const memory = new OpStateStore(access.store, () => lock.assertHeld());
  const desired = desiredOf(spec);
  let opState = beginOperation(await memory.read());
  let leaderlessSince: number | null = null;
  let interruptions = 0;
  let engine: string | undefined;
  for (;;) {
    signal.throwIfAborted();
    const began = performance.now();
    const observation = await observeAgain(convergence, opState);
    const observationMs = performance.now() - began;
    const leading = leaderOf(observation)?.observed.report?.release?.name;
    // The cluster has moved to another engine, which has audit devices of its own.
    if (engine !== undefined && leading !== undefined && leading !== engine) convergence.settings.forget();
    engine = leading ?? engine;
    const now = Date.now();
    const capabilities = capabilitiesNow(spec, observation.observed);
    const { plan: next, opState: noted } = planned(desired, observation.observed, capabilities, now);
    opState = noted;
    if (next.kind === 'held' || next.kind === 'refused') {
      await memory.write(opState);
      throw problemError(next.problem);
    }
    const head = headOf(next);
    if (head.some(({ step }) => convergence.until?.(observation, step))) {
      await memory.write(opState);
      return observation;
    }
    if (head.some(({ step }) => step.type === 'join') && convergence.plugins.delaysJoin()) {
      convergence.waits.waiting('the plugins of the new nodes have not been compared with the mounts yet');
      await delay(CALM_PAUSE_MS, undefined, { signal });
      continue;
    }
    const repeated = convergence.repetition.judge(
      observation.observed,
      head.map(({ step }) => step),
      { desired, capabilities },
    );
    if (repeated !== null) throw problemError(repeated);
    if (head.some(({ step }) => isMutating(step))) {
      opState = head.reduce((noted, { step }) => noteBeforeStep(noted, step, now), opState);
      await lock.assertHeld();
    }
    await memory.write(opState);
    if (next.kind === 'nothing') return observation;
    const pauseMs = pauseAfter(observationMs, now - (opState.waiting?.since ?? now));
    try {
      opState = await runHead({ ...convergence, pauseMs }, head, opState, memory);
      leaderlessSince = null;
    } catch (error) {
      if (isLeaderless(error)) {
        // Not since the step began: a step-down may have drained clients for longer than the limit.
        leaderlessSince ??= Date.now();
        if (Date.now() - leaderlessSince > LEADERLESS_MS * slownessOf(spec.settings)) throw error;
      } else if (isInterruptedSetting(error, head) && interruptions < TOLERATED_INTERRUPTIONS) {
        interruptions += 1;
        convergence.progress(`${reasonOf(error)}; trying again`);
      } else {
        await repairBeforeFailing(convergence, head, planContextOf(desired, observation.observed, capabilities, now));
        throw error;
      }
      opState = await memory.read();
      await delay(pauseMs, undefined, { signal });
    }
    await memory.write(opState);
  }
}

function isInterruptedSetting(error: unknown, head: readonly PlannedStep[]): boolean {
  return isInterruptedWrite(error) && head.some(({ step }) => SETTINGS_STEPS.includes(step.type));
}

/** A setting that cannot be corrected fails the deploy, but only after lost voters are replaced. */
async function repairBeforeFailing(
  convergence: Running,
  failed: readonly PlannedStep[],
  ctx: PlanContext,
): Promise<void> {
  if (convergence.isRepair || failed[0]?.step.type !== 'keep-settings' || ctx.bootstrapping || isRollout(ctx)) return;
  if (ctx.members.size === 0 || ctx.established.every((id) => ctx.live.has(id))) return;
  convergence.progress('a setting could not be applied: repairing the members first');
  await converge({ ...convergence, isRepair: true });
}

async function observeAgain(
  { access, spec, hook, plugins, settings }: Running,
  opState: OperationState,
): Promise<Observation> {
  const observation = await observeToPlan(access, spec, opState, hook.state);
  assertMayAsk(observation);
  const wanted = membersOf(spec).map(({ machine_id }) => machine_id);
  const [missingPlugins, differences] = await Promise.all([
    plugins.missing(observation, wanted),
    settings.differences(observation),
  ]);
  const noted = noteObservation(observation.observed, Date.now());
  return { ...observation, observed: { ...observation.observed, missingPlugins, differences, opState: noted } };
}

/** If sudo hides every node that could be the leader, waiting for an answer does not help. */
function assertMayAsk({ nodes, observed }: Observation): void {
  const silent = possibleLeaders(observed);
  const refusals = nodes.filter(({ machine }) => silent.includes(machine.id)).map(({ machine }) => machine.refusal);
  const [first] = refusals;
  if (first && refusals.every((one) => one?.code === 'QRT-HOST-SUDO')) {
    throw new QuorateError('QRT-HOST-SUDO', first.message, first.fix);
  }
}

/** With the milliseconds that a wait pauses. */
type Paced = Running & { readonly pauseMs: number };

async function runHead(
  convergence: Paced,
  head: readonly PlannedStep[],
  before: OperationState,
  memory: OpStateStore,
): Promise<OperationState> {
  const outcomes = await Promise.all(head.map((one) => runOne(convergence, one)));
  if (head.some(({ step }) => REWRITES.includes(step.type))) convergence.settings.forget();
  if (head[0]?.step.type === 'keep-settings' && outcomes[0]?.outcome.ok) convergence.settings.noteCorrected();
  const opState = head.reduce(
    (noted, { step }, index) => noteAfterStep(noted, step, outcomes[index]?.outcome ?? { ok: true }, Date.now()),
    before,
  );
  const failed = outcomes.find(({ error }) => error !== undefined);
  if (failed) {
    await memory.write(opState);
    throw failed.error;
  }
  return opState;
}

/** A finding about a node is for the planner to judge; any other failure ends the convergence. */
async function runOne(
  convergence: Paced,
  { step, phase, reason, voters, quorum, tolerance }: PlannedStep,
): Promise<{ outcome: StepOutcome; error?: unknown }> {
  if (step.type === 'wait') {
    const { pauseMs, signal } = convergence;
    convergence.waits.waiting(reason);
    await delay(Math.max(pauseMs, step.until === 'hook' ? CALM_PAUSE_MS : 0), undefined, { signal });
    return { outcome: { ok: true } };
  }
  const entry = { step, reason, voters, quorum, tolerance: Math.max(0, tolerance) };
  convergence.waits.ended();
  convergence.follow?.(step);
  convergence.progress(convergence.isBrief ? describeStep(step) : `${describeStep(step)}: ${reason}`, phase);
  await convergence.journal.record({ ...entry, state: 'started' });
  try {
    await runStep(convergence, step);
    convergence.repetition.done(step);
    await convergence.journal.record({ ...entry, state: 'done' });
    return { outcome: { ok: true } };
  } catch (error) {
    await convergence.journal.record({ ...entry, state: 'failed', result: reasonOf(error) });
    if (error instanceof GateFinding) return { outcome: { ok: false, finding: error.message } };
    return { outcome: { ok: false, finding: null }, error: explained(error, step) };
  }
}

function explained(error: unknown, step: Step): unknown {
  if (!(error instanceof AgentUnreachable)) return error;
  return new QuorateError(
    'QRT-UNREACHABLE',
    `could not ${describeStep(step)}: ${error.message}`,
    'Run the command again: it continues where it stopped. If the machines are slow, raise `performanceMultiplier`.',
    { cause: error },
  );
}
