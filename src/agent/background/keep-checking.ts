import { join } from 'node:path';
import { AUDIT_DEVICE } from '../../engine/audit-device.js';
import { reasonOf } from '../../protocol/index.js';
import { LogFollower } from '../engine/log-follower.js';
import { keepPolling, type Node, ownLeader } from '../node.js';
import { observerOf } from '../watch/observer.js';
import { LoggedFailures } from './logged-failures.js';
import { Logins } from './logins.js';
import { Survey } from './survey.js';

const POLL_MS = 5_000;
/** Surveys are audited, so their interval grows with the time since the election or the last change of a mount. */
const SURVEY_MS = { least: 10_000, perMount: 1_000, most: 10 * 60_000 };
const RECHECK_MS = 30_000;
const MOUNT_CHANGED = /^\S+ \[INFO\] +\S+: (successful mount|successfully unmounted|mount tuning of description)/;

/** Keeps `node.background` and `node.logins` up to date while this node is the leader, so that `status` and metrics cost no request. */
export function keepCheckingBackground(node: Node): void {
  let term: Term | undefined;
  keepPolling(node, POLL_MS, 'background work was not checked', async () => {
    if (!node.memory.get().admitted || node.faults.has('disk')) return;
    const own = await ownLeader(node);
    if (own === null) return;
    const since = own.is_self ? Date.parse(own.active_time ?? '') || 0 : undefined;
    if (since !== term?.since) {
      term = since === undefined ? undefined : new Term(node, since);
      [node.background, node.logins] = [undefined, undefined];
    }
    await term?.check(Date.now());
    if (!node.background?.unchecked) observerOf(node).checked('background');
  });
}

/** One term as the leader. Nothing carries over, because a new leader retries all overdue work at once. */
class Term {
  readonly #logged = new LoggedFailures();
  readonly #survey = new Survey();
  readonly #log: LogFollower;
  readonly #logins: Logins;
  #changedAt = Date.now();
  #fullSurveyAt = 0;
  #surveyAt = 0;
  #failedSurveys = 0;
  #unchecked: string | null = null;

  /** @param since when the node became the leader, in milliseconds since the epoch */
  constructor(
    private readonly node: Node,
    readonly since: number,
  ) {
    this.#log = new LogFollower(node.home.engineLog);
    this.#logins = new Logins(join(node.home.root, AUDIT_DEVICE.file));
  }

  async check(now: number): Promise<void> {
    await this.#logins.read(performance.now());
    this.node.logins = this.#logins.report(performance.now());
    await this.#readLog(now);
    const least = Math.max(SURVEY_MS.least, SURVEY_MS.perMount * this.#survey.mountCount);
    const interval = Math.min(SURVEY_MS.most, Math.max(least, (now - this.#changedAt) / 4));
    // The clock may have been set back.
    const isFull = Math.abs(now - this.#fullSurveyAt) >= interval;
    const logged = this.#logged.current(now);
    const isFailing = this.#failedSurveys > 0 || logged.length > 0 || this.#survey.needsRecheck(now);
    if (isFull || (isFailing && now - this.#surveyAt >= RECHECK_MS)) await this.#ask(isFull, now);
    this.node.background = { failures: this.#survey.report(logged), unchecked: this.#unchecked };
  }

  async #readLog(now: number): Promise<void> {
    await this.#log.read((entry, at) => {
      if (at < this.since) return;
      if (MOUNT_CHANGED.test(entry)) this.#changedAt = now;
      this.#logged.note(entry);
    });
  }

  async #ask(isFull: boolean, now: number): Promise<void> {
    this.#surveyAt = now;
    if (isFull) this.#fullSurveyAt = now;
    const member = this.node.engine.asMember();
    try {
      await this.#survey.refresh(member, isFull || this.#failedSurveys > 0, now);
      [this.#failedSurveys, this.#unchecked] = [0, null];
    } catch (error) {
      // One failure may be an election or a restore.
      this.#failedSurveys += 1;
      if (this.#failedSurveys > 1) this.#unchecked = reasonOf(error);
    } finally {
      await member.close();
    }
  }
}
