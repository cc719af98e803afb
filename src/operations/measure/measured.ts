import { setMaxListeners } from 'node:events';
import { type ClusterAccess, type ClusterSpec, OpStateStore } from '../../cluster/index.js';
import type { Environment } from '../../environment/index.js';
import { promptly } from '../../lib/index.js';
import {
  type MembershipSighting,
  type Release,
  renderReport,
  rolloutReport,
  rolloutReportSchema,
  summaryLine,
} from '../../rollout-report/index.js';
import { QuorateError, reasonOf, type Step } from '../../schema/index.js';
import { DiskStore, encodeJson, readDocument, readLatestOperation } from '../../state/index.js';
import type { Operation } from '../job/operate.js';
import { type MembershipChange, MembershipWatch, membershipChange } from './membership-watch.js';
import { WriteMeasurement } from './write-measurement.js';

/** A convergence that may be measured. */
interface MeasureContext {
  readonly environment: Environment;
  readonly access: ClusterAccess;
  readonly spec: ClusterSpec;
  readonly operation: Operation;
  readonly progress: (line: string) => void;
}

/** Called with every step that begins. */
type Follow = (step: Step) => void;

/**
 * Runs a convergence. If it changes the members of an existing cluster, it is measured from its first step on, and a
 * report is written to the environment store. A failure of the measurement or the report does not make it fail. When
 * the caller aborts, both are dropped at once: the deploy that continues is measured again.
 */
export async function measured<T>(ctx: MeasureContext, convergence: (follow: Follow) => Promise<T>): Promise<T> {
  const change = membershipChange(await new OpStateStore(ctx.environment.store).read(), ctx.spec);
  if (change === null) return await convergence(() => undefined);
  const measurement = new Measurement(ctx, change);
  const report = async (failure: string | null) => {
    await promptly(ctx.operation.signal, () => measurement.report(failure)).catch((error: unknown) => {
      if (!ctx.operation.signal.aborted)
        ctx.progress(`Warning: the report of this rollout was not written: ${reasonOf(error)}`);
    });
  };
  try {
    const result = await convergence((step) => measurement.follow(step));
    await report(null);
    return result;
  } catch (error) {
    await report(error instanceof QuorateError ? `${error.code}: ${error.message}` : reasonOf(error));
    throw error;
  } finally {
    measurement.end();
  }
}

class Measurement {
  readonly #over = new AbortController();
  readonly #watch: MembershipWatch;
  readonly #writes: WriteMeasurement | null;
  readonly #keptWrites: WriteMeasurement | null;
  #begun = false;

  constructor(
    private readonly ctx: MeasureContext,
    private readonly change: MembershipChange,
  ) {
    const signal = AbortSignal.any([ctx.operation.signal, this.#over.signal]);
    // Every pending request adds a listener.
    setMaxListeners(0, signal);
    this.#watch = new MembershipWatch(ctx.access, signal);
    this.#writes = WriteMeasurement.of(ctx.environment, ctx.spec, signal, { outlastsHold: true });
    this.#keptWrites = WriteMeasurement.of(ctx.environment, ctx.spec, signal, {
      outlastsHold: true,
      connection: 'kept',
    });
  }

  /** Starts the measurement with the first step. */
  follow(step: Step): void {
    if (!this.#begun) {
      this.#begun = true;
      this.#watch.start();
      void this.#writes?.start();
      void this.#keptWrites?.start();
    }
    for (const one of [this.#watch, this.#writes, this.#keptWrites]) one?.follow(step);
  }

  /** Ends whatever still runs. */
  end(): void {
    this.#over.abort();
  }

  async report(failure: string | null): Promise<void> {
    if (!this.#begun) return;
    const { environment, spec, operation, progress } = this.ctx;
    const ended = Date.now();
    const [canary, keptCanary] = await Promise.all([
      this.#writes?.stop() ?? null,
      this.#keptWrites?.stop(),
      this.#watch.stop(),
    ]);
    const entries = (await readLatestOperation(environment.store)).map(({ entry }) => entry);
    const report = rolloutReport({
      environment: environment.name,
      cluster: spec.name,
      operation: operation.id,
      entries,
      membership: this.#watch.moments,
      ...releasesOf(this.change, spec, this.#watch.moments),
      ended,
      failure,
      canary,
      keptCanary,
    });
    const key = `reports/${operation.id}`;
    await environment.store.put(`${key}.json`, encodeJson(report));
    await environment.store.put(`${key}.html`, Buffer.from(renderReport(report)));
    if (failure === null) progress(summaryLine(report));
    progress(await reportLine(environment, key));
  }
}

/** A browser cannot open a shared store, so this workstation gets a copy of the page. */
async function reportLine({ store, paths }: Environment, key: string): Promise<string> {
  const page = store instanceof DiskStore ? undefined : await store.get(`${key}.html`);
  const local = page ? new DiskStore(paths.home) : store;
  if (page) await local.put(`${key}.html`, page.body);
  return `report: ${key}.html in ${local.location}`;
}

/** What the latest operation cost clients, and where its report is; empty when it was not measured. */
export async function latestMeasurement(environment: Environment): Promise<readonly string[]> {
  const [first] = await readLatestOperation(environment.store);
  if (first === undefined) return [];
  const key = `reports/${first.entry.operation}`;
  const report = await readDocument(environment.store, `${key}.json`, rolloutReportSchema);
  return report ? [summaryLine(report), await reportLine(environment, key)] : [];
}

/**
 * The releases before and after the change. The old version is what the old members report: the record of the last
 * deploy is useless if that deploy was killed half-way.
 */
export function releasesOf(
  { established, leaving, desired }: MembershipChange,
  { engine }: Pick<ClusterSpec, 'engine'>,
  moments: readonly MembershipSighting[],
): { readonly before: Release; readonly after: Release } {
  const reported = moments.flatMap(({ nodes }) => nodes).filter((node) => node.version !== null);
  const of = (ids: readonly string[]) => reported.find(({ id }) => ids.includes(id))?.version ?? null;
  return {
    before: { engine: engine.name, version: of(leaving) ?? of(established), nodes: [...established] },
    after: { engine: engine.name, version: engine.version, nodes: [...desired] },
  };
}
