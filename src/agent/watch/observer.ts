import { type AgentCheck, agentCheck, type Observations } from '../../protocol/index.js';
import { droppedAuditOf } from '../audit/server-files.js';
import type { Node } from '../node.js';
import { Incidents } from './incidents.js';
import { PathWatch } from './path-watch.js';

const MINUTE_MS = 60_000;
/** A result counts for this long. */
const FRESH_MS = MINUTE_MS;
/** After a longer pause, nobody knows what the engine did in between. */
const GAP_MS = 20_000;
/** For how long a serving node may go without a result. A large snapshot, or a survey of many mounts, takes its time. */
const OVERDUE_MS: Readonly<Record<AgentCheck, number>> = {
  replication: 2 * MINUTE_MS,
  audit: 5 * MINUTE_MS,
  snapshots: 35 * MINUTE_MS,
  background: 15 * MINUTE_MS,
};

/** Collects what an agent's watches have observed, and when. One that hangs or keeps failing reports no fault. */
export class Observer {
  readonly paths: PathWatch;
  readonly incidents: Incidents;
  auditDeviceFailure: string | undefined;
  readonly #checkedAt = new Map<AgentCheck, number>();
  #unsealed: { readonly since: number; readonly last: number } | null = null;
  #droppedAudit: Observations['dropped_audit'] = [];

  constructor(
    private readonly node: Node,
    private readonly clock = () => performance.now(),
    paths = new PathWatch(node),
  ) {
    this.paths = paths;
    this.incidents = new Incidents(node);
  }

  /** Notes that a check has a result, good or bad, or was found not to apply. */
  checked(check: AgentCheck): void {
    this.#checkedAt.set(check, this.clock());
  }

  /** Notes whether the engine has answered as an unsealed one, on the connection that the agent keeps open. */
  noteUnsealed(isUnsealed: boolean): void {
    const now = this.clock();
    const since = this.#unsealed && now - this.#unsealed.last < GAP_MS ? this.#unsealed.since : now;
    this.#unsealed = isUnsealed ? { since, last: now } : null;
  }

  report(): Observations {
    if (!this.node.faults.has('disk')) this.#droppedAudit = droppedAuditOf(this.node.identity);
    return {
      paths: this.paths.paths,
      unsealed_ms: this.#unsealed ? Math.round(this.#unsealed.last - this.#unsealed.since) : 0,
      unknown: agentCheck.options.flatMap((check) => this.#ifUnknown(check)),
      ...this.incidents.report(Date.now()),
      audit_device_failure: this.auditDeviceFailure,
      dropped_audit: this.#droppedAudit,
    };
  }

  #ifUnknown(check: AgentCheck): Observations['unknown'] {
    const age = this.clock() - (this.#checkedAt.get(check) ?? Number.NEGATIVE_INFINITY);
    if (age < FRESH_MS) return [];
    const missed = Math.round(Math.min(age, this.paths.servingMs));
    return [{ check, for_ms: missed, overdue: missed > OVERDUE_MS[check] }];
  }
}

const observers = new WeakMap<Node, Observer>();

export function observerOf(node: Node): Observer {
  const observer = observers.get(node) ?? new Observer(node);
  observers.set(node, observer);
  return observer;
}
