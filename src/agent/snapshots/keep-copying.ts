import { reasonOf } from '../../protocol/index.js';
import { copyAll, thinOut, thinOutCopies, uncopied } from '../../snapshots/copies/copy-all.js';
import { SnapshotDir } from '../../snapshots/directory.js';
import type { Node } from '../node.js';
import { jobOf, note, type SnapshotJob } from './schedule.js';

const POLL_MS = 2_000;
/** Milliseconds between attempts while copying fails, so that storage that is down is not flooded. */
const RETRY_MS = 15_000;

/**
 * Copies snapshots to object storage, and deletes expired ones on the disk and in the storage. This runs beside the
 * taking of snapshots: slow or unreachable storage delays none, and missing copies are made later. Without a copy none
 * expires; where the disk lacks room, the next one makes it.
 */
export function keepCopying(node: Node, find: typeof jobOf = jobOf): void {
  const dir = new SnapshotDir(node.home.snapshots);
  const poll = async (): Promise<void> => {
    const job = await find(node).catch(() => null);
    const isDone = job === null || (await copy(node, dir, job).finally(() => job.copies?.close()));
    setTimeout(() => void poll(), isDone ? POLL_MS : RETRY_MS).unref();
  };
  void poll();
}

async function copy(node: Node, dir: SnapshotDir, { copies, cluster, schedule }: SnapshotJob): Promise<boolean> {
  try {
    const missing = copies === null ? null : (await uncopied(dir, copies, cluster)).length;
    note(node, { uncopied: missing });
    if (copies !== null && missing !== 0) {
      await node.copying.run(() => copyAll(dir, copies, cluster));
      note(node, { uncopied: 0, copy_failure: null });
      if (schedule.storage?.thinned_by === 'agent') await thinOutCopies(dir, copies, schedule.keep, Date.now());
    }
    return true;
  } catch (error) {
    const reason = reasonOf(error);
    node.log.warn({ reason }, 'snapshots were not copied');
    note(node, { copy_failure: { at: new Date().toISOString(), reason } });
    return false;
  } finally {
    await thinOut(dir, copies, schedule.keep, Date.now()).catch((error: unknown) =>
      node.log.warn({ reason: reasonOf(error) }, 'expired snapshots were not deleted'),
    );
  }
}
