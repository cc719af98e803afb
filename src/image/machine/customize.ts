import { type ProvisioningStep, QuorateError, reasonOf, unixLineEnds } from '../../schema/index.js';
import { type Runner, runOn } from './remote.js';

/**
 * Runs one of the user's own steps on the builder.
 *
 * @throws QuorateError `QRT-IMAGE-STEP` with its output when it does not exit with 0.
 */
export async function customize(session: Runner, step: ProvisioningStep, signal?: AbortSignal): Promise<void> {
  await runOn(session, `do the step "${step.name}"`, unixLineEnds(step.script), signal).catch((error: unknown) => {
    signal?.throwIfAborted();
    throw new QuorateError(
      'QRT-IMAGE-STEP',
      reasonOf(error),
      'It is a provisioning step of your stack: correct it. The builder is gone, and nothing of the bake is left.',
    );
  });
}
