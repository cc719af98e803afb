import type { ClusterSpec } from '../../cluster/index.js';
import type { Environment } from '../../environment/index.js';
import { lookClosely } from '../../environment/index.js';
import { deployCommand, QuorateError } from '../../schema/index.js';
import { carryOut, foresee } from '../job/run.js';
import { repairJob } from '../members/repair.js';

/**
 * Repairs members whose machines run and that take no part in the cluster. Takes the environment's lock only if there is
 * something to do.
 *
 * @returns what was repaired; null when nothing had to be
 * @throws QuorateError `QRT-HEAL-MORE` when a deploy would also do something else, and why a repair is held
 */
export async function repairMembers(
  environment: Environment,
  spec: ClusterSpec,
  run: { readonly signal: AbortSignal; readonly progress: (line: string) => void },
): Promise<string | null> {
  const steps = await foresee(environment, spec, 'heal', repairJob, run.signal);
  if (steps.length === 0) return null;
  const differences = (await lookClosely(environment))?.look.observed.differences ?? [];
  if (differences.length > 0) {
    throw new QuorateError(
      'QRT-HEAL-MORE',
      `settings of the engine were changed by hand, and a repair would put them back: ${differences.join('; ')}`,
      `Deploy from the project, where you see the whole plan: ${deployCommand(environment.name)}.`,
    );
  }
  return (await carryOut(environment, spec, 'heal', repairJob, run)).repaired;
}
