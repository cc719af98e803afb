import { deleteFrom, holdersAmong, snapshotDisks } from '../../cluster/index.js';
import { mapLimited } from '../../lib/index.js';
import { DEFAULT_RETENTION, type Retention, type SnapshotManifest } from '../../schema/index.js';
import { isOrdinary, superfluous, vetted } from '../../snapshots/index.js';
import type { Job, JobStep, Preparation } from '../job/job.js';

/**
 * Deletes the snapshots that the stack's retention does not keep, here and on the nodes; with object storage, only
 * those that have a copy there. All of them are listed before the first one is deleted.
 *
 * @param asked counts that replace those of the stack
 */
export function pruneSnapshotsJob(
  asked: Partial<Retention> = {},
): Preparation<{ readonly deleted: readonly string[] }> {
  return async ({ access: { snapshots, platform }, spec }): Promise<Job<{ readonly deleted: readonly string[] }>> => {
    const declared = spec.snapshots?.keep ?? DEFAULT_RETENTION;
    const retention = { ...declared, ...asked };
    const now = Date.now();
    const { disks } = await snapshotDisks(platform);
    const lists = disks.map((disk) => [...disk.snapshots.values()]);
    const onNodes = vetted({ lists, every: spec.snapshots?.every, now });
    const all = new Map([...onNodes, ...(await snapshots.list())].map((one) => [one.id, one]));
    const found = superfluous([...all.values()], retention, now);
    const isFree = async (one: SnapshotManifest) => {
      const holders = holdersAmong(disks, one.id);
      if (holders.some(({ inUse }) => inUse.includes(one.id))) return false;
      // A node reports a snapshot of its own as in use until it is copied.
      const needsNoCopy =
        !spec.snapshots?.storage || !isOrdinary(one) || (one.kind === 'scheduled' && holders.length > 0);
      return !(await snapshots.isHeld(one.id, now)) && (needsNoCopy || (await snapshots.hasCopy(one.id)));
    };
    const free = await mapLimited(found, isFree);
    const old = found.filter((_, index) => free[index]);
    const deletions = old.map(
      (one): JobStep => ({
        step: { type: 'delete-snapshot', snapshot: one.id },
        reason: isOrdinary(one) ? 'newer snapshots cover its hour, day and week' : 'a newer one is in escrow',
        run: async () => {
          await deleteFrom(disks, (id) => id === one.id);
          await snapshots.remove(one.id);
        },
      }),
    );
    const announcement: JobStep = {
      step: { type: 'thin-out', snapshots: old.length },
      reason: reasonFor(retention, declared),
      run: async ({ progress }) => {
        for (const one of old) progress(`  ${describe(one)}`);
      },
    };
    return {
      steps: old.length === 0 ? [] : [announcement, ...deletions],
      conclude: async () => ({ deleted: old.map(({ id }) => id) }),
    };
  };
}

function reasonFor(retention: Retention, declared: Retention): string {
  const isDeclared = say(retention) === say(declared);
  return `kept are ${say(retention)}, ${isDeclared ? 'as the stack says' : `as asked; the stack keeps ${say(declared)}`}`;
}

function say({ hourly, daily, weekly }: Retention): string {
  return `${hourly} hourly, ${daily} daily, ${weekly} weekly`;
}

function describe({ id, kind, taken, reason }: SnapshotManifest): string {
  return `${id} (${kind}, taken ${taken}: ${reason})`;
}
