import type { ClusterSpec, JobContext } from '../../cluster/index.js';
import { assertCurrentStore, type Environment, withCluster } from '../../environment/index.js';
import { describeStep } from '../../schema/index.js';
import { interruptedSteps } from '../../state/index.js';
import { type Preparation, runJob, warningOf } from './job.js';
import { assertAgentsFit, type Operation, operate } from './operate.js';
import { trialWithAuditLog } from './version-trial.js';

/** A step as `--plan` shows it. */
export interface ForeseenStep {
  readonly step: string;
  readonly reason: string;
  readonly details?: readonly string[];
}

/** The steps that an operator's command would run now, in order. Takes no lock and changes nothing. */
export async function foresee(
  environment: Environment,
  spec: ClusterSpec,
  kind: string,
  prepare: Preparation<unknown>,
  signal: AbortSignal,
  progress: (line: string) => void = () => undefined,
): Promise<readonly ForeseenStep[]> {
  await assertCurrentStore(environment);
  await assertAgentsFit(environment, kind);
  const interrupted = await interruptedSteps(environment.store, kind);
  return await withCluster(environment, spec, async (access) => {
    const { steps } = await prepare({ access, spec, signal }, interrupted);
    const warning = await warningOf({ access, spec, signal }, steps);
    const details = await Promise.all(steps.map((step) => step.details?.({ access, spec, signal, progress })));
    signal.throwIfAborted();
    return steps.map(({ step, reason }, index) => ({
      step: describeStep(step),
      reason: warning !== null && index === steps.length - 1 ? `${reason}. ${warning}` : reason,
      ...(details[index] && { details: details[index] }),
    }));
  });
}

/** Reads from the cluster for an operator's command. Takes no lock and changes nothing. */
export async function readCluster<T>(
  environment: Environment,
  spec: ClusterSpec,
  read: (context: JobContext) => Promise<T>,
  signal: AbortSignal,
): Promise<T> {
  return await withCluster(environment, spec, (access) => read({ access, spec, signal }));
}

/**
 * Runs an operator's command under the environment's lock, and records every step in the journal.
 *
 * @param kind name of the command in the journal
 * @throws QuorateError `QRT-LOCKED` while another operation holds the lock, and the errors of the command itself.
 */
export async function runOperation<R>(
  environment: Environment,
  spec: ClusterSpec,
  kind: string,
  prepare: Preparation<R>,
  { signal, progress }: { readonly signal: AbortSignal; readonly progress: (line: string) => void },
): Promise<R> {
  const tryVersion = trialWithAuditLog(environment);
  const work = async ({ lock, journal, signal: aborted }: Operation) => {
    const interrupted = await interruptedSteps(environment.store, kind, lock.token);
    return await withCluster(environment, spec, (access) =>
      runJob({ access, spec, lock, journal, signal: aborted, progress, tryVersion }, prepare, interrupted),
    );
  };
  return await operate(environment, kind, signal, work, { wait: 0 });
}
