import { type Stage, step } from '../decision.js';

/** How many differences a reason names; `cdktf diff` shows all. */
const NAMED = 3;

/**
 * Corrects the engine's settings before anything else is done to the cluster. Audit has to come first, and if somebody
 * changed the operator's policy manually, the members could not be read.
 */
export const keepSettings: Stage = ({ observed: { cluster, differences } }) => {
  if (cluster === null || differences.length === 0) return null;
  const more = differences.length > NAMED ? [`${differences.length - NAMED} more`] : [];
  const named = [...differences.slice(0, NAMED), ...more].join('; ');
  return step('secure', { type: 'keep-settings', differences }, named);
};
