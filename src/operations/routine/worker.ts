// The half of the service that changes things: repairs and duties. A pause or anybody else's operation suspends it.
import { readSpec } from '../../cluster/index.js';
import { type Environment, notDeployed } from '../../environment/index.js';
import type { CommandIO } from '../../lib/index.js';
import { hasCode, reasonOf } from '../../schema/index.js';
import { withServiceLock } from '../heal/busy.js';
import { type Healing, heal } from '../heal/heal.js';
import { type Duty, type DutyContext, dutiesOf, type RoutineRules } from './duties.js';
import { type Topic, topicOf } from './events.js';
import type { RoutineMemory } from './memory.js';
import { CHECK_FAILED, failedTopic, ownProblem, problemOf } from './topics.js';

const DAY_MS = 86_400_000;
/** No repair, reboot or drill should take longer. */
const LONGEST_PASS_MS = 2 * 3_600_000;

/** `progress` gets the steps of duties, and `note` what a pass may repeat. */
type IO = Pick<CommandIO, 'cwd' | 'note'> & Pick<DutyContext, 'progress'>;

export class Worker {
  /** Whether a machine that is lost now is going to be replaced without a person. */
  mayRepair = true;
  readonly #duties: readonly Duty[];
  readonly #topics = new Map<string, Topic>();
  #passSince: number | undefined;

  /** @param graceMs how long repairs and duties may fail to observe, in milliseconds */
  constructor(
    private readonly io: IO,
    private readonly environment: Environment,
    private readonly rules: RoutineRules,
    private readonly memory: RoutineMemory,
    private readonly graceMs: number,
  ) {
    this.#duties = dutiesOf(rules);
  }

  /** Repairs, then does the duties that are due. It never throws. */
  async pass(signal: AbortSignal): Promise<Healing> {
    const at = Date.now();
    this.#passSince = at;
    await this.memory.load();
    let result: Healing;
    try {
      result = await this.#repair(at);
      if (result !== 'suspended') await this.#doDuties(result === 'done', signal);
    } catch (error) {
      this.io.note(reasonOf(error));
      this.#report(failedTopic('repairs', at, error, this.graceMs));
      result = 'failed';
    }
    this.#passSince = undefined;
    this.mayRepair = result === 'done' || result === 'waiting';
    return result;
  }

  /** The topics that were observed since the last call, and the duties whose last attempts failed. */
  takeTopics(now: number): Topic[] {
    if (this.#passSince !== undefined && now - this.#passSince > LONGEST_PASS_MS) {
      const error = new Error('a repair or a duty has been running for over two hours');
      this.#report(failedTopic('repairs', this.#passSince, error, 0));
    }
    const topics = [...this.#topics.values()];
    this.#topics.clear();
    const failures = this.memory.failed
      .filter(({ code, count }) => this.#duties.some((duty) => duty.code === code && count > duty.tolerated))
      .map((failure) => ownProblem(failure, 0));
    return [...topics, topicOf('duties', now, failures)];
  }

  #report(topic: Topic): void {
    this.#topics.set(topic.name, topic);
  }

  async #repair(at: number): Promise<Healing> {
    const { io, environment, rules, graceMs } = this;
    const { name } = environment;
    let message = '';
    const note = (text: string) => {
      message = text;
      io.note(text);
    };
    const result = await heal({ ...io, note }, environment, rules);
    if (result === 'suspended') {
      const fix = `Nothing is repaired or renewed meanwhile. End the operation, or run \`quorate resume ${name}\`.`;
      const problems = [ownProblem({ code: 'QRT-PAUSED', message, fix }, DAY_MS)];
      this.#report({ name: 'repairs', at, verdict: 'unknown', problems });
    } else {
      const failure = ownProblem({ code: CHECK_FAILED, message, fix: `Run \`quorate heal ${name}\`.` }, graceMs);
      this.#report(topicOf('repairs', at, result === 'done' || result === 'waiting' ? [] : [failure]));
    }
    return result;
  }

  async #doDuties(isRepaired: boolean, signal: AbortSignal): Promise<void> {
    const { environment, io } = this;
    const spec = await readSpec(environment.store);
    if (!spec) throw notDeployed(environment);
    const context = { environment, spec, signal, progress: io.progress };
    const errors: unknown[] = [];
    const at = Date.now();
    for (const duty of this.#duties) {
      if (!signal.aborted) await this.#attempt(duty, context, isRepaired).catch((error: unknown) => errors.push(error));
    }
    for (const error of errors) io.note(reasonOf(error));
    if (errors.length > 0) this.#report(failedTopic('schedule', at, errors[0], this.graceMs));
    else if (isRepaired) this.#report(topicOf('schedule', at, []));
  }

  /** @throws why it is unknown whether the duty is due */
  async #attempt(duty: Duty, context: DutyContext, isRepaired: boolean): Promise<void> {
    const { memory } = this;
    const last = memory.failed.find(({ code }) => code === duty.code);
    const others = () => memory.failed.filter(({ code }) => code !== duty.code);
    const mayRun =
      duty.allows(Date.now(), isRepaired) && (!last || Math.abs(Date.now() - last.at) >= duty.retryMs(last.count));
    if (!mayRun && !last) return;
    const work = await duty.due(context);
    // While nodes are silent, to find nothing due does not show that a failure is over.
    if (work === null && isRepaired) memory.failed = others();
    if (work === null || !mayRun) return;
    this.mayRepair = false;
    try {
      await withServiceLock(this.environment, work);
      memory.failed = others();
    } catch (error) {
      if (context.signal.aborted || hasCode(error, 'QRT-LOCKED')) return;
      this.io.note(reasonOf(error));
      memory.failed = [...others(), { ...problemOf(duty.code, error), count: (last?.count ?? 0) + 1, at: Date.now() }];
    }
    await memory.save();
  }
}
