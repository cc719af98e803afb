import type { JobContext } from '../../cluster/index.js';
import { capabilitiesNow, contextOnceLed, converge, isMutating, plan, problemError } from '../../cluster/index.js';
import { deployCommand, describeStep, QuorateError, type StepType } from '../../schema/index.js';
import type { Job, Preparation } from '../job/job.js';

/** Steps that make a member of the last deploy what it was. They change neither versions, seal nor leader. */
const REPAIRS: readonly StepType[] = [
  'start',
  'wake',
  'restart',
  'configure',
  'unseal',
  'reset',
  'hold',
  'release',
  'join',
  'open',
  'prove',
  'admit',
  'follow',
  'promote',
  'settle',
];

/** The members after a repair. */
export interface Repaired {
  /** What was done, in a few words; null when every member was as it should be. */
  readonly repaired: string | null;
}

/**
 * Repairs members whose machines run: engines that stopped, get no log, or cannot use their data.
 *
 * @throws QuorateError `QRT-HEAL-MORE` when a deploy would also do something else: that is for a person to start
 */
export const repairJob: Preparation<Repaired> = async (context): Promise<Job<Repaired>> => {
  const needed = await neededRepair(context);
  if (needed === null) return { steps: [], conclude: async () => ({ repaired: null }) };
  const run = async (ctx: Parameters<typeof converge>[0]) => void (await converge({ ...ctx, isRepair: true }));
  return { steps: [{ step: { type: 'repair' }, reason: needed, run }], conclude: async () => ({ repaired: needed }) };
};

/** Why a repair is needed; null when it is not. */
async function neededRepair(context: JobContext): Promise<string | null> {
  const { desired, observed, now } = await contextOnceLed(context);
  const next = plan(desired, observed, capabilitiesNow(context.spec, observed), now);
  if (next.kind === 'nothing') return null;
  if (next.kind !== 'steps') throw problemError(next.problem);
  const changes = next.steps.filter(({ step }) => isMutating(step));
  // A repair resets autopilot, but other settings of autopilot alone are nothing to repair.
  const isOnlyDrift = changes.every(({ step }) => step.type === 'settle');
  const other = changes.find(({ step }) => isOnlyDrift || !REPAIRS.includes(step.type));
  if (other === undefined) return next.steps[0]?.reason ?? null;
  throw new QuorateError(
    'QRT-HEAL-MORE',
    `a deploy of ${desired.environment} would do more than repair: ${describeStep(other.step)}, because ${other.reason}`,
    `Deploy from the project, where you see the full plan: ${deployCommand(desired.environment)}.`,
  );
}
