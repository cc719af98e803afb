import { compareVersions } from '../../../schema/index.js';
import { type Stage, step } from '../decision.js';
import { isReturning } from '../downgrade.js';
import { moveFrom } from './leadership.js';
import { mayRestart } from './open-joined.js';

/** Restores the snapshot of the older version once no node of the newer version is left. */
export const putSnapshotBack: Stage = (ctx) => {
  const { opState, rollingBack, retirees } = ctx;
  const { returnTo } = opState;
  if (returnTo === null || returnTo.done || rollingBack || retirees.length > 0 || !isReturning(ctx)) return null;
  return step(
    'confirm',
    { type: 'restore', snapshot: returnTo.snapshot },
    `${returnTo.by} rolls back to ${returnTo.version}: what the newer version wrote is lost, and nothing of it is left in the store`,
  );
};

/**
 * Makes the leader forget that a newer version has been the leader. An engine reads the version history only when it begins to
 * lead, so that leadership has to move after the restore; a single node restarts instead. Otherwise a deploy of another
 * image of the older version would be taken for a downgrade.
 */
export const forgetNewerVersion: Stage = (ctx) => {
  const { opState, leader, voters, live, desired, observed } = ctx;
  if (opState.returnTo?.done !== true || leader === null) return null;
  const history = observed.cluster?.membership?.versionHistory ?? [];
  const newer = history.find((version) => compareVersions(version, desired.engine.version) > 0);
  if (newer === undefined || !isReturning(ctx)) return null;
  const reason = `${leader} still has a record that ${newer} has been the leader`;
  if (voters.length === 1) {
    if (!mayRestart(ctx, leader)) return null;
    return step('restart', { type: 'restart', node: leader }, `${reason}; after a restart it reads the restored data`);
  }
  if (!voters.some((id) => id !== leader && live.has(id))) return null;
  return moveFrom(ctx, leader, `${reason}; the next leader reads what was restored`);
};
