import * as z from 'zod';
import { readSpec } from '../../cluster/index.js';
import { type Environment, notDeployed } from '../../environment/index.js';
import type { CommandIO } from '../../lib/index.js';
import { commandForGap, hasCode, type Problem, problem, QuorateError, reasonOf } from '../../schema/index.js';
import { encodeJson, readDocument } from '../../state/index.js';
import { heal } from '../heal/heal.js';
import { readLosses } from '../heal/losses.js';
import { busyWith, type Replaced } from '../heal/replace.js';
import { readStatus, type Status } from '../status/status.js';
import { systemAdvice } from '../status/system-advice.js';
import { type Duty, type DutyContext, dutiesOf, type RoutineRules } from './duties.js';
import { openProblem, problemEvent, type Sighting, track } from './events.js';
import { ping, post, type Webhook } from './notify.js';

const KEY = 'cluster/routine';
const DAY_MS = 86_400_000;
/** While all is well, every tenth pass reads the whole status, which adds many lines to the audit log. */
const STATUS_EVERY = 10;
const MOST_UNSENT = 100;
/** What `status` reports of a lost machine that is going to be replaced. */
const OF_A_LOSS = ['QRT-DOWN', 'QRT-TOLERANCE', 'QRT-GHOST-VOTER'];

const routineState = z.object({
  schema: z.literal(1),
  open: z.array(openProblem),
  unsent: z.array(problemEvent),
  /** Duties whose last attempt failed. `at` is in milliseconds since the epoch. */
  failed: z.array(problem.extend({ count: z.number(), at: z.number() })),
});
type RoutineState = z.infer<typeof routineState>;

/** Whom the service tells. */
export interface Recipients {
  readonly webhook?: Webhook | undefined;
  readonly heartbeat?: string | undefined;
}

interface Check {
  readonly result: Replaced;
  readonly sightings: readonly Sighting[];
  readonly isComplete: boolean;
}

/** Repairs, duties and notifications. Its state is in the store for the next process, and in memory in case that fails. */
export class Routine {
  #state: RoutineState = { schema: 1, open: [], unsent: [], failed: [] };
  /** The state as the store has it; undefined until it was read. */
  #saved: string | undefined;
  #status: { readonly report: Status; age: number } | undefined;
  readonly #duties: readonly Duty[];

  constructor(
    /** `progress` gets the steps of duties, and `note` what a pass may repeat. */
    private readonly io: Pick<CommandIO, 'cwd' | 'note'> & Pick<DutyContext, 'progress'>,
    private readonly environment: Environment,
    private readonly rules: RoutineRules,
    private readonly recipients: Recipients,
  ) {
    this.#duties = dutiesOf(rules);
  }

  /** One pass. It never throws: `refused` means that a problem needs a person. */
  async pass(signal: AbortSignal): Promise<Replaced> {
    const { io, environment, recipients } = this;
    const check = await this.#check(signal).catch((error: unknown): Check => {
      io.note(reasonOf(error));
      const sighting = { ...problemOf('QRT-CHECK-FAILED', error), graceMs: this.rules.patienceMs };
      return { result: 'failed', sightings: [sighting], isComplete: false };
    });
    if (signal.aborted) return check.result;
    const { open, events } = track(
      this.#state.open,
      [...check.sightings, ...this.#failures()],
      check.isComplete,
      Date.now(),
    );
    for (const { event, code, message, fix } of events)
      io.note(`${environment.name}: ${code}${event === 'problem' ? `: ${message}. ${fix}` : ' is resolved'}`);
    this.#state = { ...this.#state, open, unsent: [...this.#state.unsent, ...events].slice(-MOST_UNSENT) };
    await this.#notify();
    await this.#save().catch((error: unknown) => io.note(`the service's state was not saved: ${reasonOf(error)}`));
    const failure = recipients.heartbeat === undefined ? null : await ping(recipients.heartbeat);
    if (failure !== null) io.note(`the heartbeat failed: ${failure}`);
    return check.result === 'done' && open.some(({ announced }) => announced) ? 'refused' : check.result;
  }

  async #check(signal: AbortSignal): Promise<Check> {
    const { io, environment, rules } = this;
    await this.#load().catch((error: unknown) => io.note(`the service's state was not read: ${reasonOf(error)}`));
    let said = '';
    const note = (text: string) => {
      said = text;
      io.note(text);
    };
    const result = await heal({ ...io, note }, environment, rules);
    const busy = await busyWith(environment);
    if (busy !== null) {
      this.#status = undefined;
      const fix = `Nothing is repaired or renewed meanwhile. End the operation, or run \`quorate resume ${environment.name}\`.`;
      return { result, sightings: [{ code: 'QRT-PAUSED', message: busy, fix, graceMs: DAY_MS }], isComplete: false };
    }
    const spec = await readSpec(environment.store);
    if (!spec) throw notDeployed(environment);
    const isWaiting = result === 'done' && Object.keys((await readLosses(environment.store)).lost).length > 0;
    const isRepaired = result === 'done' && !isWaiting;
    for (const duty of this.#duties)
      await this.#attempt(duty, { environment, spec, signal, progress: io.progress }, isRepaired);
    const status = await this.#readStatus(isRepaired);
    const problems = status.problems.filter(({ code }) => !(isWaiting && OF_A_LOSS.includes(code)));
    if (result !== 'done' && problems.length === 0)
      problems.push({ code: 'QRT-CHECK-FAILED', message: said, fix: `Run \`quorate heal ${environment.name}\`.` });
    const graceMs = status.leader === null ? Math.min(rules.patienceMs, 60_000) : rules.patienceMs;
    const sightings = [...problems.map((one) => ({ ...one, graceMs })), ...adviceOf(status, rules)];
    // Only a leader reports on snapshots and background work.
    return { result, sightings, isComplete: status.leader !== null };
  }

  async #attempt(duty: Duty, context: DutyContext, isRepaired: boolean): Promise<void> {
    const last = this.#state.failed.find(({ code }) => code === duty.code);
    const others = this.#state.failed.filter((one) => one !== last);
    const mayRun = duty.allows(Date.now(), isRepaired) && (!last || Date.now() >= last.at + duty.retryMs(last.count));
    if (!mayRun && !last) return;
    // `status` reports what keeps this from being read.
    const work = await duty.due(context).catch((error: unknown) => void this.io.note(reasonOf(error)));
    if (work === undefined || (work !== null && !mayRun)) return;
    if (work) this.#status = undefined;
    try {
      await work?.();
      this.#state.failed = others;
    } catch (error) {
      context.signal.throwIfAborted();
      if (hasCode(error, 'QRT-LOCKED')) return;
      this.io.note(reasonOf(error));
      this.#state.failed = [
        ...others,
        { ...problemOf(duty.code, error), count: (last?.count ?? 0) + 1, at: Date.now() },
      ];
    }
  }

  #failures(): Sighting[] {
    return this.#state.failed
      .filter(({ code, count }) => this.#duties.some((duty) => duty.code === code && count > duty.tolerated))
      .map(({ code, message, fix }) => ({ code, message, fix, graceMs: 0 }));
  }

  async #readStatus(isRepaired: boolean): Promise<Status> {
    if (isRepaired && this.#status?.report.healthy && ++this.#status.age < STATUS_EVERY) return this.#status.report;
    const report = await readStatus(this.environment);
    if (!report) throw notDeployed(this.environment);
    this.#status = { report, age: 0 };
    return report;
  }

  /** Sends events in order. Without a webhook, only open problems wait for one. */
  async #notify(): Promise<void> {
    const { webhook } = this.recipients;
    const { open, unsent } = this.#state;
    if (webhook === undefined) {
      this.#state.unsent = unsent.filter(({ code, since }) =>
        open.some((one) => one.code === code && one.since === since),
      );
      return;
    }
    for (const event of [...unsent]) {
      const failure = await post(webhook, this.environment.name, event);
      if (failure !== null) return this.io.note(`the webhook failed, and is tried again at the next check: ${failure}`);
      unsent.shift();
    }
  }

  async #load(): Promise<void> {
    if (this.#saved !== undefined) return;
    const stored = await readDocument(this.environment.store, KEY, routineState);
    this.#saved = JSON.stringify(stored ?? null);
    if (!stored) return;
    // What happened while the store could not be read is newer.
    const merged = <T extends Problem>(old: T[], own: T[]) => [
      ...new Map([...old, ...own].map((one) => [one.code, one])).values(),
    ];
    const { open, unsent, failed } = this.#state;
    this.#state = {
      schema: 1,
      open: merged(stored.open, open),
      unsent: [...stored.unsent, ...unsent],
      failed: merged(stored.failed, failed),
    };
  }

  async #save(): Promise<void> {
    const text = JSON.stringify(this.#state);
    // A write would bring back the store of an environment that was destroyed.
    if (this.#saved === undefined || text === this.#saved || !(await readSpec(this.environment.store))) return;
    await this.environment.store.put(KEY, encodeJson(this.#state));
    this.#saved = text;
  }
}

/** What a person has to do although the cluster is healthy. */
function adviceOf(
  { environment, nodes, engine, engine_support: gap }: Status,
  { reboot, patienceMs }: RoutineRules,
): Sighting[] {
  const advice = systemAdvice(environment, nodes, Date.now());
  if (gap && engine)
    advice.push({
      code: 'QRT-ENGINE-UNSAFE',
      message: gap.reason,
      fix: `Run \`${commandForGap(environment, engine, gap)}\`.`,
    });
  return advice.map((one) => ({
    ...one,
    graceMs: reboot && one.code === 'QRT-REBOOT-PENDING' ? 3 * DAY_MS : patienceMs,
  }));
}

function problemOf(code: string, error: unknown): Problem {
  if (error instanceof QuorateError) return { code, message: `${error.code}: ${error.message}`, fix: error.fix };
  return { code, message: reasonOf(error), fix: "Read the service's log." };
}
