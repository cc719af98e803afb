import { type Convergence, type JobContext, namespaceWarning } from '../../cluster/index.js';
import { type AnyStep, describeStep, reasonOf, type StepRecord } from '../../schema/index.js';

/** One step of an operator's command, announced before it is run. */
export interface JobStep {
  readonly step: AnyStep;
  readonly reason: string;
  /** Further lines that only a plan shows, and that may take seconds to find. @default none */
  details?(context: JobContext & Pick<Convergence, 'progress'>): Promise<readonly string[]>;
  run(ctx: Convergence): Promise<void>;
}

/** The steps that a command is going to run, and the result that it reports after them. */
export interface Job<R> {
  readonly steps: readonly JobStep[];
  conclude(ctx: Convergence): Promise<R>;
}

/**
 * Observes the cluster and decides on the steps, or refuses with a `QuorateError`. Called once to show the steps, and
 * again under the lock to run them. So a command that is repeated after an interruption finds what is left to do.
 *
 * @param interrupted steps that an interrupted run of the same command had started, if nothing else was done since. The
 * last of them may have succeeded, so a cluster that is already as it should be is no reason to refuse
 */
export type Preparation<R> = (context: JobContext, interrupted: readonly StepRecord[]) => Promise<Job<R>>;

/** A job whose result is what its last step returns. */
export function jobEndingWith<R>(
  last: Omit<JobStep, 'run'> & { run(ctx: Convergence): Promise<R> },
  earlier: readonly JobStep[] = [],
): Job<R> {
  let ended: { readonly result: R } | undefined;
  const run = async (ctx: Convergence) => {
    ended = { result: await last.run(ctx) };
  };
  return {
    steps: [...earlier, { ...last, run }],
    conclude: async () => {
      if (ended) return ended.result;
      throw new Error('a job has a result once its last step has run');
    },
  };
}

/** Prepares under the lock, then runs step after step, each with its entries in the journal. */
export async function runJob<R>(
  ctx: Convergence,
  prepare: Preparation<R>,
  interrupted: readonly StepRecord[] = [],
): Promise<R> {
  const job = await prepare(ctx, interrupted);
  const warning = await warningOf(ctx, job.steps);
  if (warning !== null) ctx.progress(warning);
  for (const one of job.steps) await runStep(ctx, one);
  return await job.conclude(ctx);
}

/** Steps after which another process may be the active one. */
const ENDS_LEADERSHIP: readonly AnyStep['type'][] = [
  'step-down',
  'restart',
  'restart-where-needed',
  'restore-into',
  'restore-cluster',
  'start-recovery-mode',
  'cut-power',
  'reboot',
  'cut-zone-off',
];

/** What these steps may do to clients besides their purpose; null for nothing. */
export async function warningOf(context: JobContext, steps: readonly JobStep[]): Promise<string | null> {
  return steps.some(({ step }) => ENDS_LEADERSHIP.includes(step.type)) ? await namespaceWarning(context) : null;
}

async function runStep(ctx: Convergence, { step, reason, run }: JobStep): Promise<void> {
  const { signal, lock, journal, progress } = ctx;
  signal.throwIfAborted();
  await lock.assertHeld();
  progress(`${describeStep(step)}: ${reason}`);
  await journal.record({ step, reason, state: 'started' });
  try {
    await run(ctx);
  } catch (error) {
    await journal.record({ step, reason, state: 'failed', result: reasonOf(error) });
    throw error;
  }
  await journal.record({ step, reason, state: 'done' });
}
