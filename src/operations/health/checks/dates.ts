import { list } from '../../../cluster/index.js';
import { isInFuture } from '../../../snapshots/index.js';
import { lastDrill } from '../../drills/restore-record.js';
import type { Check } from '../check.js';
import { BACKUP, okUnless, type Problem } from '../finding.js';

const FUTURE = { code: 'QRT-FUTURE-DATE', severity: 'notice', subject: BACKUP } as const;

/** Records that were written while a clock was ahead. They stay after it is corrected. */
export const dates: Check<'details'> = {
  name: 'dates',
  observes: 'details',
  async run({ environment, report, now }) {
    const [stored, drill] = await Promise.all([environment.snapshots.list(), lastDrill(environment.store)]);
    const local = stored.filter(({ taken }) => isInFuture(taken, now)).map(({ id }) => id);
    const ids = [...new Set([...(report.snapshots?.future ?? []), ...local])];
    const found: Problem[] = [];
    if (ids.length > 0)
      found.push({
        ...FUTURE,
        message: `${ids.length === 1 ? 'a snapshot is' : `${ids.length} snapshots are`} dated in the future: ${list(ids.slice(0, 3))}`,
        fix: 'Check the clocks. The schedule continues, and `latest` prefers the snapshots that were taken since.',
      });
    if (drill && isInFuture(drill.when, now))
      found.push({
        ...FUTURE,
        message: `the last restore drill is dated in the future, at ${drill.when}`,
        fix: 'Check the clocks, and repeat the drill.',
      });
    return okUnless(found);
  },
};

export const CHECKS = [dates];
