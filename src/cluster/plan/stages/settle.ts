import { isInForce } from '../../model/index.js';
import { list } from '../context.js';
import { held, type Stage, step } from '../decision.js';

/** Resets limits that are stricter than the stack's before any node is judged by them. A hold on joiners stays. */
export const relaxAutopilot: Stage = ({ observed, desired: { autopilot: wanted }, bootstrapping }) => {
  const current = observed.cluster?.membership?.autopilot;
  if (current === undefined || bootstrapping) return null;
  const { lastContactThreshold, maxTrailingLogs, serverStabilizationTime } = current;
  if (lastContactThreshold >= wanted.lastContactThreshold && maxTrailingLogs >= wanted.maxTrailingLogs) return null;
  return step(
    'secure',
    { type: 'settle', settings: { ...wanted, serverStabilizationTime } },
    'autopilot has stricter limits than the stack, and may report healthy nodes as unhealthy',
  );
};

/** Sets autopilot back to the settings for the time between operations. */
export const settle: Stage = ({ observed, desired }) => {
  const settings = observed.cluster?.membership?.autopilot;
  if (settings === undefined || isInForce(desired.autopilot, settings)) return null;
  return step(
    'settle',
    { type: 'settle', settings: desired.autopilot },
    'the operation is over: the normal autopilot settings are restored',
  );
};

/** Makes the deploy fail after a finished rollback, because the cluster is not what the stack asked for. */
export const reportRollback: Stage = ({ opState, rollingBack }) => {
  const { rollback } = opState;
  if (!rollingBack || rollback === null) return null;
  return held(
    'QRT-ROLLED-BACK',
    `The new nodes ${list(rollback.nodes)} were removed again: ${rollback.reason}. The old ones keep serving.`,
    rollback.by === 'gate'
      ? 'Correct what was found and deploy again, or deploy the old image.'
      : 'Deploy the old image to get rid of the new machines.',
  );
};
