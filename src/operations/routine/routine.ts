// The service: a watcher and a worker that never wait for each other, and the notifications about what they find.
import { setTimeout as delay } from 'node:timers/promises';
import type { Environment } from '../../environment/index.js';
import { type CommandIO, promptly } from '../../lib/index.js';
import { reasonOf } from '../../schema/index.js';
import type { Healing } from '../heal/heal.js';
import { type LastCheck, readLastCheck } from '../health/last-check.js';
import type { RoutineRules } from './duties.js';
import { INCIDENTS, type ProblemEvent, type Topic, track } from './events.js';
import { Incidents } from './incidents.js';
import { RoutineMemory } from './memory.js';
import { ping, post, publish } from './notify.js';
import { type Recipients, testRecipients } from './test-recipients.js';
import { ANSWER_MS, Watcher } from './watcher.js';
import { Worker } from './worker.js';

const MINUTE_MS = 60_000;
const MOST_UNSENT = 100;
/** A check does not wait longer for its state to be saved. */
const SAVE_MS = 3_000;
/** How long a scheduled job watches a new problem before it reports it, and how long it watches in all. */
const JOB = { graceMs: MINUTE_MS, deadlineMs: 3 * MINUTE_MS };
const RECOVERY_MS = 2 * MINUTE_MS;
const LONGEST_BACKOFF_MS = 5 * MINUTE_MS;

interface Parts {
  readonly watcher: Watcher;
  readonly worker: Worker;
  readonly incidents: Incidents;
}

/** One round of checks. `dueAt` is when a problem that it found has lasted long enough. */
interface Round {
  readonly outage: Topic;
  readonly dueAt: number;
}

/** Repairs, duties and notifications. */
export class Routine {
  readonly #memory: RoutineMemory;
  readonly #watchLog: Log;
  readonly #workLog: Log;
  /** An event stays unsent until every recipient has it. After a restart, one of them may get it again. */
  readonly #delivered = { topic: new WeakSet<ProblemEvent>(), webhook: new WeakSet<ProblemEvent>() };
  #tested: LastCheck['tested'];

  /** @param testId names the recipients' settings, if a deploy waits for their test */
  constructor(
    private readonly io: Pick<CommandIO, 'cwd' | 'note'>,
    private readonly environment: Environment,
    private readonly rules: RoutineRules,
    private readonly recipients: Recipients,
    private readonly testId?: string,
  ) {
    [this.#watchLog, this.#workLog] = [new Log(io.note), new Log(io.note)];
    this.#memory = new RoutineMemory(environment.store, this.#watchLog.note);
  }

  /** Runs until the signal fires. */
  async watch(intervalMs: number, signal: AbortSignal): Promise<void> {
    const { patienceMs } = this.rules;
    // A problem may have lasted for an interval when it is first seen.
    const graceMs = Math.max(patienceMs - intervalMs, patienceMs / 2);
    const statusEveryMs = Math.min(10 * intervalMs, 5 * MINUTE_MS);
    const parts = {
      watcher: new Watcher(this.environment, this.rules, { graceMs, statusEveryMs }),
      worker: this.#worker(patienceMs),
      incidents: new Incidents({ recoveryMs: RECOVERY_MS, intervalMs }),
    };
    const keepWatching = async () => {
      while (!signal.aborted) {
        const { outage, dueAt } = await this.#round(parts, signal);
        if (!signal.aborted) await this.#beat(outage);
        await this.#recordCheck(outage, intervalMs);
        this.#watchLog.endPass();
        await sleep(Math.min(Math.min(outage.at + intervalMs, dueAt) - Date.now(), intervalMs), signal);
      }
    };
    const keepWorking = async () => {
      for (let failures = 0; !signal.aborted; ) {
        const began = performance.now();
        const result = await parts.worker.pass(signal);
        this.#workLog.endPass();
        // An attempt may hold locks. If it fails again and again, operators have to get their turn.
        failures = result === 'failed' || result === 'refused' ? failures + 1 : 0;
        const backoffMs = failures > 1 ? 2 * (performance.now() - began) : 0;
        await sleep(Math.max(intervalMs, Math.min(backoffMs, LONGEST_BACKOFF_MS)), signal);
      }
    };
    await Promise.all([keepWatching(), keepWorking()]);
  }

  /** Works once, then watches new problems until they pass or are reported. `refused`: a problem needs a person. */
  async runOnce(signal: AbortSignal): Promise<Healing> {
    const graceMs = Math.min(this.rules.patienceMs, JOB.graceMs);
    const parts = {
      watcher: new Watcher(this.environment, this.rules, { graceMs, statusEveryMs: 0 }),
      worker: this.#worker(0),
      incidents: new Incidents({ recoveryMs: 0, intervalMs: 0 }),
    };
    const result = await parts.worker.pass(signal);
    // The next job may be hours away.
    parts.worker.mayRepair = false;
    const deadline = Date.now() + JOB.deadlineMs;
    let round = await this.#round(parts, signal);
    while (round.dueAt < deadline && !signal.aborted) {
      await sleep(round.dueAt - Date.now(), signal);
      round = await this.#round(parts, signal);
    }
    if (signal.aborted) return result;
    await this.#memory.save();
    await this.#beat(round.outage);
    await this.#recordCheck(round.outage, null);
    const isAwaited = (check: string) => result === 'waiting' && check === 'nodes';
    const needsPerson = this.#memory.open.some(({ announced, check }) => announced && !isAwaited(check));
    return needsPerson && result !== 'failed' ? 'refused' : result;
  }

  #worker(graceMs: number): Worker {
    const io = { cwd: this.io.cwd, note: this.#workLog.note, progress: this.io.note };
    return new Worker(io, this.environment, this.rules, this.#memory, graceMs);
  }

  /** Checks, and posts what is due. A store that hangs delays neither. */
  async #round({ watcher, worker, incidents }: Parts, signal: AbortSignal): Promise<Round> {
    const memory = this.#memory;
    const [observed] = await Promise.all([
      watcher.check({ open: () => memory.open, mayRepair: worker.mayRepair }, signal),
      within(ANSWER_MS, memory.load()),
    ]);
    const [outage] = observed;
    if (signal.aborted) return { outage, dueAt: Number.POSITIVE_INFINITY };
    const now = Date.now();
    const topics = incidents.combine(observed, worker.takeTopics(now), memory.open, now);
    const { open, events, dueAt } = track(memory.open, topics, now);
    for (const { event, code, message, fix } of events)
      this.io.note(`${this.environment.name}: ${code}${event === 'problem' ? `: ${message}. ${fix}` : ' is resolved'}`);
    memory.open = open;
    memory.unsent = [...memory.unsent, ...events].slice(-MOST_UNSENT);
    await this.#notify();
    await within(SAVE_MS, memory.save());
    return { outage, dueAt };
  }

  /** Sends events in order. Without a recipient, only open problems wait for one. */
  async #notify(): Promise<void> {
    const { webhook, alerts } = this.recipients;
    const { name } = this.environment;
    const memory = this.#memory;
    if (webhook === undefined && alerts === undefined) {
      memory.unsent = memory.unsent.filter(({ code, since }) =>
        memory.open.some((one) => one.code === code && one.since === since),
      );
      return;
    }
    const { unsent } = memory;
    const waiting = await Promise.all([
      alerts ? this.#send('topic', unsent, (event) => publish(alerts, name, event)) : [],
      webhook ? this.#send('webhook', unsent, (event) => post(webhook, name, event)) : [],
    ]).then((events) => events.flat());
    memory.unsent = memory.unsent.filter((event) => waiting.includes(event) || !unsent.includes(event));
  }

  /** Sends the events that this recipient lacks, up to the first failure. Returns those that it still lacks. */
  async #send(
    to: 'topic' | 'webhook',
    events: readonly ProblemEvent[],
    send: (event: ProblemEvent) => Promise<string | null>,
  ): Promise<ProblemEvent[]> {
    const lacking = () => events.filter((event) => !this.#delivered[to].has(event));
    for (const event of lacking()) {
      const failure = await send(event);
      if (failure !== null) {
        this.#watchLog.note(`the ${to} failed, and is tried again at the next check: ${failure}`);
        break;
      }
      this.#delivered[to].add(event);
    }
    return lacking();
  }

  /** A service that cannot see the cluster has not checked it. */
  async #recordCheck({ verdict }: Topic, intervalMs: number | null): Promise<void> {
    const { webhook, heartbeat, alerts } = this.recipients;
    const recipients = async () => {
      const hasSubscriber = (await alerts?.reachesSomebody().catch(() => false)) ?? false;
      this.#tested ??= await this.#test();
      return {
        webhook: hasSubscriber || webhook !== undefined,
        heartbeat: hasSubscriber || heartbeat !== undefined,
        tested: this.#tested,
      };
    };
    if (verdict !== 'unknown') await within(SAVE_MS, this.#memory.recordCheck(intervalMs, recipients));
  }

  /** Tests the recipients, unless an earlier process has done that successfully. */
  async #test(): Promise<LastCheck['tested']> {
    const { environment, testId: id } = this;
    if (id === undefined) return undefined;
    const earlier = (await readLastCheck(environment.store))?.tested;
    if (earlier?.id === id && earlier.failure === null) return earlier;
    const failure = await testRecipients(environment.name, this.recipients, this.io.note).then(() => null, String);
    return { id, failure };
  }

  /** The heartbeat says that no news is good news. So it needs an observation, and that people know what is wrong. */
  async #beat(outage: Topic): Promise<void> {
    const { heartbeat, webhook, alerts } = this.recipients;
    const { note } = this.#watchLog;
    if (heartbeat === undefined && alerts === undefined) return;
    if (outage.verdict === 'unknown') return note('no heartbeat is sent: it is unknown whether the cluster serves');
    const { open, unsent } = this.#memory;
    const hasIncident = open.some(({ announced, check }) => announced && INCIDENTS.includes(check));
    if (webhook || alerts ? unsent.length > 0 : hasIncident)
      return note('no heartbeat is sent: no webhook has got the news');
    const metric = alerts && promptly(AbortSignal.timeout(ANSWER_MS), () => alerts.beat()).then(() => null, reasonOf);
    for (const failure of await Promise.all([heartbeat && ping(heartbeat), metric]))
      if (failure) note(`the heartbeat failed: ${failure}`);
  }
}

/** A log that does not repeat the lines of the previous pass. */
class Log {
  #previous = new Set<string>();
  #current = new Set<string>();

  constructor(private readonly write: (line: string) => void) {}

  readonly note = (line: string): void => {
    if (!this.#previous.has(line)) this.write(line);
    this.#current.add(line);
  };

  endPass(): void {
    [this.#previous, this.#current] = [this.#current, new Set()];
  }
}

function sleep(ms: number, signal: AbortSignal): Promise<void> {
  return delay(Math.max(0, ms), undefined, { signal }).catch(() => undefined);
}

/** Waits for the work, but not longer than this. The work continues. */
function within(ms: number, work: Promise<void>): Promise<void> {
  return promptly(AbortSignal.timeout(ms), () => work).catch(() => undefined);
}
