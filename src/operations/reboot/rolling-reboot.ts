import { setTimeout as delay } from 'node:timers/promises';
import { type Convergence, drainWithdrawn, nodeOf, type PlanContext } from '../../cluster/index.js';
import type { ServerSystem } from '../../drivers/index.js';
import type { Environment } from '../../environment/index.js';
import { maskSecrets } from '../../lib/index.js';
import type { Hosting } from '../../platforms/index.js';
import { type CanaryRecord, reportCanary } from '../../rollout-report/index.js';
import { hasCode, QuorateError } from '../../schema/index.js';
import type { ObservedWrites } from '../drills/drill.js';
import type { JobStep } from '../job/job.js';
import { WriteMeasurement } from '../measure/write-measurement.js';
import { leadershipMove } from '../members/step-down.js';
import { assertDispensable } from './guard.js';
import { type RebootProgress, writeProgress } from './progress.js';
import { awaitBoot, awaitNode, type Server } from './return.js';

/** For open requests, for clients that were redirected during a leadership move, and for health checks. */
const DRAIN_MS = 5_000;

/** What `quorate reboot` is asked to do. */
export interface RebootRequest {
  /** A node, or the address of its server; null for all. */
  readonly node: string | null;
  /** Shell command for each drained server. */
  readonly command: string | null;
  readonly ifNeeded: boolean;
  /** How long a server, and then its node, may take to return. */
  readonly timeoutMs: number;
}

/** What one run of `quorate reboot` did. */
export interface RebootReport {
  readonly servers: readonly (Server & { readonly rebooted: boolean })[];
  readonly leadership_moves: number;
  /** Null if nothing was measured. */
  readonly writes: ObservedWrites | null;
}

type Current = NonNullable<RebootProgress['current']>;

/** The steps for each server. Every change is recorded before it is made, so that none is made twice. */
export class RollingReboot {
  readonly #finished: RebootReport['servers'][number][] = [];
  readonly #records: CanaryRecord[] = [];
  #writes: WriteMeasurement | null = null;
  #moves = 0;

  constructor(
    private readonly environment: Environment,
    private readonly hosting: Hosting,
    private readonly request: RebootRequest,
    private progress: RebootProgress,
  ) {}

  stepsFor(target: Server, leads: boolean): JobStep[] {
    const { node, server } = target;
    const { command, ifNeeded } = this.request;
    const { ran, boot } = this.#of(node);
    const steps: JobStep[] = [];
    const add = (step: JobStep['step'], reason: string, run: (ctx: Convergence) => Promise<unknown>) =>
      steps.push(this.#step(target, step, reason, run));
    if (boot === null) {
      if (leads) add({ type: 'step-down', node }, 'its server is next', (ctx) => this.#vacate(ctx, node));
      add({ type: 'withdraw', node }, `clients move from ${server} to the others`, (ctx) => this.#drain(ctx, node));
      if (command !== null && !ran)
        add({ type: 'run-on-server', server }, `as root: ${maskSecrets(command)}`, (ctx) =>
          this.#run(ctx, target, command),
        );
    }
    const condition = ifNeeded ? 'if an update waits for it' : 'the other voters keep the quorum';
    const reason = boot === null ? condition : 'unless the interrupted run has done it';
    add({ type: 'reboot-server', server }, reason, (ctx) => this.#reboot(ctx, target));
    return [...steps, this.admission(target)];
  }

  /** The last step for a server. */
  admission(target: Server): JobStep {
    const { node } = target;
    return this.#step(target, { type: 'admit', node }, 'once it is unsealed and in sync', async (ctx) => {
      const { drained, boot } = this.#of(node);
      await awaitNode(ctx, target, this.request.timeoutMs);
      if (drained) await (await ctx.access.platform.agent(node)).setAdmitted(true);
      await this.#save(ctx, { current: null, done: [...this.progress.done, node] });
      this.#finished.push({ ...target, rebooted: boot !== null });
      await this.#endMeasurement();
    });
  }

  async conclude(): Promise<RebootReport> {
    await writeProgress(this.environment.store, null);
    return { servers: this.#finished, leadership_moves: this.#moves, writes: totalOf(this.#records) };
  }

  /** A step during which a client writes to another server. */
  #step(
    { node }: Server,
    step: JobStep['step'],
    reason: string,
    work: (ctx: Convergence) => Promise<unknown>,
  ): JobStep {
    const run = async (ctx: Convergence) => {
      if (this.#writes === null) {
        const others = Object.entries(ctx.spec.members).filter(([, { machine_id }]) => machine_id !== node);
        this.#writes = WriteMeasurement.of(
          this.environment,
          { ...ctx.spec, members: Object.fromEntries(others) },
          ctx.signal,
        );
        await this.#writes?.start();
      }
      try {
        await work(ctx);
      } catch (error) {
        await this.#undrain(ctx, node).catch(() => undefined);
        await this.#endMeasurement();
        throw error;
      }
    };
    return { step, reason, run };
  }

  /** Checks that the cluster can do without the node, and takes leadership from it, also after an unplanned election. */
  async #vacate(ctx: Convergence, node: string): Promise<PlanContext> {
    const now = await assertDispensable(ctx, [node]);
    if (now.leader !== node) return now;
    this.#writes?.follow({ type: 'step-down', node });
    for (const { run } of leadershipMove(now, node, '', ({ to }) => ctx.progress(`${to} is the leader`)))
      await run(ctx);
    this.#moves += 1;
    const after = await assertDispensable(ctx, [node]);
    this.#writes?.follow({ type: 'withdraw', node });
    return after;
  }

  async #drain(ctx: Convergence, node: string): Promise<void> {
    const now = await this.#vacate(ctx, node);
    if (nodeOf(now, node).report?.admitted !== true || now.following.includes(node)) return;
    await this.#note(ctx, node, { drained: true });
    await (await ctx.access.platform.agent(node)).setAdmitted(false);
    await delay(DRAIN_MS, undefined, { signal: ctx.signal });
    await drainWithdrawn(ctx, [node]);
  }

  /** A failure before the reboot must not leave a working node without clients. */
  async #undrain(ctx: Convergence, node: string): Promise<void> {
    const { drained, boot } = this.#of(node);
    if (!drained || boot !== null) return;
    await ctx.lock.assertHeld();
    await (await ctx.access.platform.agent(node)).setAdmitted(true);
  }

  async #run(ctx: Convergence, { node, server }: Server, command: string): Promise<void> {
    const { signal, progress } = ctx;
    const onLine = (line: string) => progress(`  ${server}: ${line}`);
    const code = await this.hosting.onServer(node, (system) => system.run(command, onLine, signal), signal);
    if (code === 0) return await this.#note(ctx, node, { ran: true });
    throw new QuorateError(
      'QRT-REBOOT',
      code === null
        ? `the connection to ${server} broke during the command`
        : `the command exited with ${code} on ${server}`,
      'That server was not rebooted, and no further one was touched. Fix the cause, then repeat the command: it continues here.',
    );
  }

  async #reboot(ctx: Convergence, target: Server): Promise<void> {
    const { node, server } = target;
    const { hosting, request } = this;
    const asked = this.#of(node).boot;
    const boot = await awaitBoot(ctx, hosting, target, { ended: null, deadlineMs: request.timeoutMs });
    if (asked !== null && boot !== asked) return ctx.progress(`${server} has rebooted already`);
    const isNeeded = async (system: ServerSystem) => {
      await system.awaitCommand();
      return !request.ifNeeded || (await system.needsReboot());
    };
    if (asked === null && !(await hosting.onServer(node, isNeeded, ctx.signal)))
      return ctx.progress(`${server} needs no reboot`);
    // The user's command may have taken minutes.
    await this.#drain(ctx, node);
    await this.#note(ctx, node, { boot });
    await hosting
      .onServer(node, (system) => system.reboot(boot), ctx.signal)
      .catch((error: unknown) => {
        if (!hasCode(error, 'QRT-HOST-UNREACHABLE', 'QRT-HOST-LOGIN')) throw error;
      });
    ctx.progress(`waiting for ${server} to boot`);
    await awaitBoot(ctx, hosting, target, { ended: boot, deadlineMs: request.timeoutMs });
  }

  #of(node: string): Current {
    const { current } = this.progress;
    return current?.node === node ? current : { node, drained: false, ran: false, boot: null };
  }

  async #note(ctx: Convergence, node: string, change: Partial<Current>): Promise<void> {
    await this.#save(ctx, { current: { ...this.#of(node), ...change } });
  }

  async #save({ lock }: Convergence, change: Partial<RebootProgress>): Promise<void> {
    await lock.assertHeld();
    this.progress = { ...this.progress, ...change };
    await writeProgress(this.environment.store, this.progress);
  }

  async #endMeasurement(): Promise<void> {
    if (this.#writes) this.#records.push(await this.#writes.stop());
    this.#writes = null;
  }
}

function totalOf(records: readonly CanaryRecord[]): ObservedWrites | null {
  if (records.length === 0) return null;
  const reports = records.map((record) => reportCanary(record));
  const sum = (name: 'writes' | 'failed' | 'lost') => reports.reduce((total, one) => total + one[name], 0);
  const gaps = reports.flatMap(({ gap }) => gap?.ms ?? []);
  return {
    ...{ writes: sum('writes'), failed: sum('failed'), lost: sum('lost') },
    gap_ms: gaps.length === 0 ? null : Math.round(Math.max(...gaps)),
    problem: reports.find(({ problem }) => problem !== null)?.problem ?? null,
  };
}
