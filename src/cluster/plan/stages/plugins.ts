import { PLUGIN_FIX } from '../../../schema/index.js';
import { refused, type Stage } from '../decision.js';
import { isReturning } from '../downgrade.js';

/** Refuses an engine that lacks the plugin of a mount: once it is the leader, that mount would answer nothing. */
export const checkPlugins: Stage = (ctx) => {
  const { observed, wanted, members, desired, rollingBack } = ctx;
  const { missingPlugins } = observed;
  if (rollingBack || missingPlugins.length === 0 || wanted.every((id) => members.has(id))) return null;
  // The way back ends with a snapshot, whose mounts are those that the former image served.
  if (isReturning(ctx) && observed.opState.returnTo?.done === false) return null;
  const { name, version } = desired.engine;
  return refused(
    'QRT-PLUGIN-MISSING',
    `${name} ${version} of the new image lacks plugins that mounts of this cluster use: ${missingPlugins.join(', ')}.`,
    PLUGIN_FIX,
  );
};
