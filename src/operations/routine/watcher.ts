// The half of the service that only observes. It takes no lock, and no pause, operation or repair holds it up.
import { lostSlots, votersOf } from '../../cluster/index.js';
import { type Environment, notDeployed } from '../../environment/index.js';
import { promptly } from '../../lib/index.js';
import { currentHolder } from '../../state/index.js';
import { operationOn } from '../heal/busy.js';
import { readLosses } from '../heal/losses.js';
import { problemsOf } from '../health/explain.js';
import { isError } from '../health/finding.js';
import { observeQuickly } from '../health/observe.js';
import { checkEnvironment, runChecks } from '../health/run.js';
import { readProgress } from '../reboot/progress.js';
import type { RoutineRules } from './duties.js';
import type { OpenProblem, Topic } from './events.js';
import {
  adviceTopic,
  type ClusterState,
  failedTopic,
  type Health,
  nodesTopic,
  outageTopic,
  statusTopic,
  unobservedTopic,
} from './topics.js';

/**
 * An outage is announced when it has outlasted an election. With a check every 30 s that takes at most
 * {@link ANSWER_MS}, that is 85 s after its start at the latest.
 */
const OUTAGE_MS = 30_000;
export const ANSWER_MS = 25_000;
/** An observation that began longer ago is no evidence, and is made again. */
const STALE_MS = 120_000;
/** A lost machine that is not replaced this long after `--patience` is announced. */
const REPLACEMENT_MS = 30 * 60_000;

/** Durations in milliseconds. */
export interface WatchTiming {
  /** How long a problem other than an outage has to be seen. */
  readonly graceMs: number;
  /** How often the whole status of a healthy cluster is read, which adds many lines to the audit log. */
  readonly statusEveryMs: number;
}

/** What the watcher needs to know of the rest of the service. */
interface Service {
  readonly open: () => readonly OpenProblem[];
  /** Whether it would replace a lost machine. */
  readonly mayRepair: boolean;
}

export class Watcher {
  readonly #state = new SlowObservation<ClusterState>();
  readonly #status = new SlowObservation<Health>();
  /** When the whole status was last seen healthy. */
  #healthyAt = Number.NEGATIVE_INFINITY;

  constructor(
    private readonly environment: Environment,
    private readonly rules: RoutineRules,
    private readonly timing: WatchTiming,
  ) {}

  /** Observes the cluster for at most {@link ANSWER_MS}. While it does not serve, `outage` is the only topic. */
  async check(service: Service, signal: AbortSignal): Promise<[outage: Topic, ...others: Topic[]]> {
    const { graceMs, statusEveryMs } = this.timing;
    const timeout = AbortSignal.timeout(ANSWER_MS);
    const deadline = AbortSignal.any([signal, timeout]);
    const seen = await this.#state.poll(() => this.#observe(service.mayRepair), deadline);
    const outageMs = timeout.aborted ? OUTAGE_MS : Math.min(graceMs, OUTAGE_MS);
    if (!('value' in seen) || seen.value.problems.some(isError)) this.#healthyAt = Number.NEGATIVE_INFINITY;
    if (!('value' in seen)) return [unobservedTopic(this.environment.name, seen.at, seen.error, outageMs)];
    const outage = outageTopic(seen.value, seen.at, outageMs);
    if (outage.verdict !== 'good') return [outage];
    const nodes = nodesTopic(seen.value, seen.at, graceMs);
    if (performance.now() - this.#healthyAt < statusEveryMs) return [outage, nodes];
    return [outage, nodes, ...(await this.#checkStatus(seen.value, service, deadline))];
  }

  async #checkStatus({ isChanging }: ClusterState, service: Service, deadline: AbortSignal): Promise<Topic[]> {
    const { graceMs } = this.timing;
    const seen = await this.#status.poll(() => this.#observeFully(), deadline);
    const failed = (error: unknown) => [failedTopic('status', seen.at, error, Math.max(graceMs, 2 * OUTAGE_MS))];
    if (!('value' in seen)) return failed(seen.error);
    // Only a leader reports on snapshots and background work.
    if (seen.value.report.leader === null) return failed(new Error('the status was read while there was no leader'));
    if (!seen.value.problems.some(isError)) this.#healthyAt = performance.now();
    const open = service.open();
    return [
      statusTopic(seen.value, { isChanging, open }, seen.at, graceMs),
      adviceTopic(seen.value, { reboots: this.rules.reboot, open }, seen.at, graceMs),
    ];
  }

  async #observeFully(): Promise<Health> {
    const checked = await checkEnvironment(this.environment);
    if (!checked) throw notDeployed(this.environment);
    const { details, results } = checked;
    const isPartial = results.some(({ hasFailed }) => hasFailed);
    return { report: details.report, problems: problemsOf(results), isPartial };
  }

  async #observe(mayRepair: boolean): Promise<ClusterState> {
    const { environment } = this;
    // What cannot be read here explains no problem. The repairs report why.
    const [observed, operation, rebooting, losses] = await Promise.all([
      observeQuickly(environment),
      operationOn(environment).catch(() => null),
      rebootingNodes(environment).catch(() => []),
      readLosses(environment.store).catch(() => undefined),
    ]);
    if (!observed) throw notDeployed(environment);
    const { spec, observation, report } = observed;
    const { cluster } = observation.observed;
    const lost = [
      ...lostSlots(spec, observation).flatMap((slot) => spec.members[slot]?.machine_id ?? []),
      ...Object.keys(losses?.lost ?? {}),
    ];
    const isOverdue = (since?: string) =>
      since !== undefined && Date.now() - Date.parse(since) > this.rules.patienceMs + REPLACEMENT_MS;
    const replaced = mayRepair && losses ? lost.filter((id) => !isOverdue(losses.lost[id])) : [];
    return {
      report,
      problems: problemsOf(await runChecks({ cluster: observed })),
      unanswered: cluster?.loginFailure?.kind === 'failed' ? `the leader ${cluster.active} fails a login` : null,
      voters: votersOf(observation),
      isChanging: operation !== null,
      expectedAway: [...rebooting, ...replaced],
    };
  }
}

async function rebootingNodes({ store }: Environment): Promise<readonly string[]> {
  const node = (await readProgress(store))?.current?.node;
  return node !== undefined && (await currentHolder(store))?.operation.startsWith('reboot-') ? [node] : [];
}

type Polled<T> = { readonly at: number } & ({ readonly value: T } | { readonly error: unknown });

/** An observation that may take longer than a check. The next check then waits for the same one. */
class SlowObservation<T> {
  #running: { readonly at: number; readonly result: Promise<Polled<T>> } | undefined;

  async poll(observe: () => Promise<T>, deadline: AbortSignal): Promise<Polled<T>> {
    const now = Date.now();
    if (this.#running === undefined || Math.abs(now - this.#running.at) > STALE_MS) {
      const result = observe().then(
        (value) => ({ at: now, value }),
        (error: unknown) => ({ at: now, error }),
      );
      this.#running = { at: now, result };
    }
    const { at, result } = this.#running;
    try {
      const polled = await promptly(deadline, () => result);
      this.#running = undefined;
      return polled;
    } catch {
      return { at, error: new Error('the cluster or its store does not answer in time') };
    }
  }
}
