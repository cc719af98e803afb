import { list } from '../../cluster/index.js';
import { deployCommand, type Problem, type SnapshotManifest, type StatusReport } from '../../schema/index.js';
import { isInFuture } from '../../snapshots/index.js';

const CODE = 'QRT-FUTURE-DATE';

/**
 * Records that were written while a clock was ahead. They stay after it is corrected, so they are notes.
 *
 * @param stored the snapshots in the environment's directory
 * @param now milliseconds since the epoch
 */
export function futureDates(
  { environment, snapshots, restore_drill: drill }: Pick<StatusReport, 'environment' | 'snapshots' | 'restore_drill'>,
  stored: readonly Pick<SnapshotManifest, 'id' | 'taken'>[],
  now: number,
): Problem[] {
  const found: Problem[] = [];
  const local = stored.filter(({ taken }) => isInFuture(taken, now)).map(({ id }) => id);
  const ids = [...new Set([...(snapshots?.future ?? []), ...local])];
  if (ids.length > 0)
    found.push({
      code: CODE,
      message: `${ids.length === 1 ? 'a snapshot is' : `${ids.length} snapshots are`} dated in the future: ${list(ids.slice(0, 3))}`,
      fix: 'Check the clocks. The schedule continues, and `latest` prefers the snapshots that were taken since.',
    });
  if (snapshots?.newest && isInFuture(snapshots.newest, now))
    found.push({
      code: CODE,
      message: `the leader dates its newest snapshot in the future, at ${snapshots.newest}`,
      fix: `Check the clocks. Nodes of an earlier version take no snapshot until then: replace them with \`${deployCommand(environment)}\`.`,
    });
  if (drill && isInFuture(drill.when, now))
    found.push({
      code: CODE,
      message: `the last restore drill is dated in the future, at ${drill.when}`,
      fix: 'Check the clocks, and repeat the drill.',
    });
  return found;
}
