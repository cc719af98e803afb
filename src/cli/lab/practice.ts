import { readSpec } from '../../cluster/index.js';
import { type EngineClient, EngineError, EngineUnreachable } from '../../engine/index.js';
import { type Environment, entryOf, environmentOf, withCluster } from '../../environment/index.js';
import { waitUntil } from '../../lib/index.js';
import type { Preparation } from '../../operations/job/job.js';
import { runOperation } from '../../operations/job/run.js';
import { readStatus } from '../../operations/status/status.js';
import { QuorateError, reasonOf, type StatusReport } from '../../schema/index.js';
import { applyPlan, LinesView } from '../../terraform/apply.js';
import { planStack } from '../../terraform/stack-plan.js';
import { type Deployed, deployed } from '../day-two.js';

/** Mount for the secrets that the exercises write; disabled when they are over. */
const MOUNT = 'quorate-exercise';
const HEALTHY_MS = 120_000;
const ANSWER_MS = 30_000;

/** The operations that the exercises run on a lab. */
export class Practice {
  constructor(
    private readonly cwd: string,
    readonly name: string,
    private readonly signal: AbortSignal,
  ) {}

  get environment(): Environment {
    return environmentOf(this.cwd, this.name);
  }

  /** Deploys as `quorate deploy` does. */
  async deploy(): Promise<void> {
    const said: string[] = [];
    const view = new LinesView((line) => void said.push(line));
    const plan = await planStack(this.name, { cwd: this.cwd, note: (line) => void said.push(line) });
    try {
      if (plan.complaint !== null) throw undeployed(this.name, plan.complaint);
      const { succeeded, problems } = await applyPlan(plan, view, () => undefined);
      if (!succeeded) throw undeployed(this.name, [...said.slice(-15), ...problems].join('\n'));
    } finally {
      plan.dispose();
    }
  }

  /** Waits until the status report meets a condition, and returns that report. */
  async once(what: string, holds: (report: StatusReport) => boolean): Promise<StatusReport> {
    let last = 'nothing is deployed';
    const observe = async () => {
      const report = await readStatus(this.environment);
      if (report) last = report.problems.map(({ message }) => message).join('; ') || `${report.leader} leads`;
      return report && holds(report) ? report : undefined;
    };
    const found = await waitUntil(observe, { deadlineMs: HEALTHY_MS, intervalMs: 300, signal: this.signal });
    if (found) return found;
    throw new QuorateError(
      'QRT-EXERCISE',
      `${this.name} was expected to ${what} within ${HEALTHY_MS / 1000} s; last seen: ${last}`,
      `\`quorate status ${this.name}\` shows more.`,
    );
  }

  /** Runs an operation as its command would: under the lock, and recorded in the journal. */
  async runOperation<R>(kind: string, preparation: Preparation<R>): Promise<R> {
    const { environment, spec } = await this.deployed();
    const { signal } = this;
    return await runOperation(environment, spec, kind, preparation, { signal, progress: () => undefined });
  }

  async write(secret: string, value: string): Promise<void> {
    await this.asAdmin(async (admin) => {
      await prepareMount(admin);
      await admin.kv2(MOUNT).put(secret, { value });
    });
  }

  async read(secret: string): Promise<string> {
    return await this.asAdmin(async (admin) => {
      const found = (await admin.kv2(MOUNT).get(secret))?.data['value'];
      return typeof found === 'string' ? found : 'nothing';
    });
  }

  async delete(secret: string): Promise<void> {
    await this.asAdmin((admin) => admin.remove(`${MOUNT}/metadata/${secret}`));
  }

  /** Removes everything that the exercises wrote. */
  async tidy(): Promise<void> {
    await this.asAdmin((admin) => admin.mounts.disable(MOUNT));
  }

  /** Uses the cluster as admin, through the load balancer; retries during an election. */
  async asAdmin<T>(use: (admin: EngineClient) => Promise<T>): Promise<T> {
    const { environment, spec } = await this.deployed();
    const { host, ...through } = await entryOf(environment, spec);
    return await withCluster(environment, spec, async ({ logins }) => {
      let last: unknown;
      const attempt = async () => {
        try {
          return { result: await use(await logins.as('admin', host, through)) };
        } catch (error) {
          if (!(error instanceof EngineError || error instanceof EngineUnreachable)) throw error;
          last = error;
          logins.forget();
          return undefined;
        }
      };
      const found = await waitUntil(attempt, { deadlineMs: ANSWER_MS, intervalMs: 200, signal: this.signal });
      if (found) return found.result;
      throw new QuorateError('QRT-EXERCISE', `the cluster did not answer: ${reasonOf(last)}`, 'Check its status.');
    });
  }

  /** @throws QuorateError `QRT-EXERCISE` when this is not a lab: the exercises stop machines and delete data. */
  async assertLab(): Promise<void> {
    const spec = await readSpec(this.environment.store);
    if (spec === undefined || spec.custody.type === 'lab') return;
    throw new QuorateError(
      'QRT-EXERCISE',
      `${this.name} is not a lab: people hold its shares. Exercises stop machines and discard data`,
      'Deploy a lab and exercise there.',
    );
  }

  private async deployed(): Promise<Deployed> {
    await this.assertLab();
    return await deployed(this.cwd, this.name);
  }
}

function undeployed(name: string, why: string): QuorateError {
  return new QuorateError(
    'QRT-EXERCISE',
    `the deploy of ${name} failed: ${why}`,
    'Fix the error, then start the exercise again.',
  );
}

async function prepareMount(admin: EngineClient): Promise<void> {
  if ((await admin.mounts.list())[`${MOUNT}/`]) return;
  await admin.mounts.enable(MOUNT, { type: 'kv', options: { version: '2' } });
}
