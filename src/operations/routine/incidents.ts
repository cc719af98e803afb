// One cause, one announcement: decides which problems an outage or another problem explains.

import { keyOf, type OpenProblem, type Topic } from './events.js';
import { CHECK_FAILED, explained } from './topics.js';

/** Durations in milliseconds. */
export interface IncidentTiming {
  /** How long the remains of an outage belong to it, once the cluster serves again. */
  readonly recoveryMs: number;
  /** How far the watcher's and the worker's observations of the same trouble may be apart. */
  readonly intervalMs: number;
}

export class Incidents {
  /** When the cluster was first seen to serve after the announced outage. */
  #servesSince: number | undefined;
  #troubleAt = Number.NEGATIVE_INFINITY;

  constructor(private readonly timing: IncidentTiming) {}

  /** The topics of one round, without what would announce the same cause twice. */
  combine(
    [outage, ...ofCluster]: readonly [Topic, ...Topic[]],
    ofWork: readonly Topic[],
    open: readonly OpenProblem[],
    now: number,
  ): Topic[] {
    const troubles = ofCluster.filter(({ name, verdict }) => name !== 'advice' && verdict !== 'good');
    if (outage.verdict !== 'good' || troubles.length > 0) this.#troubleAt = now;
    const lasting = this.#lasting(outage, troubles, open, now);
    if (lasting) return [lasting, ...[...ofCluster, ...ofWork].map((topic) => explained(topic))];
    const isOfTrouble = ({ at }: Topic) => at <= this.#troubleAt + this.timing.intervalMs;
    const rest = ofWork.map((topic) => explained(topic, ({ code }) => code === CHECK_FAILED && isOfTrouble(topic)));
    return [outage, ...ofCluster, ...rest];
  }

  /** The outage, while it lasts. It does not end before the other nodes are back, or have had time for that. */
  #lasting(outage: Topic, troubles: readonly Topic[], open: readonly OpenProblem[], now: number): Topic | undefined {
    const announced = open.filter((one) => one.announced);
    const known = announced.find(({ check }) => check === outage.name);
    if (outage.verdict !== 'good' || known === undefined) {
      this.#servesSince = undefined;
      return outage.verdict === 'good' ? undefined : outage;
    }
    this.#servesSince ??= now;
    const keys = announced.map(keyOf);
    const hasNews = (topic: Topic) =>
      topic.problems.some(({ code }) => !keys.includes(keyOf({ check: topic.name, code })));
    if (!troubles.some(hasNews) || now - this.#servesSince >= this.timing.recoveryMs) return undefined;
    return { ...outage, verdict: 'bad', problems: [{ ...known, graceMs: null }] };
  }
}
