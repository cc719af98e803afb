import { open } from 'node:fs/promises';
import { mapLimited } from '../../lib/map-limited.js';
import type { SnapshotList } from '../../protocol/index.js';
import { copyAll, forgetLostCopies } from '../../snapshots/copies/copy-all.js';
import { SnapshotDir } from '../../snapshots/directory.js';
import type { Node } from '../node.js';
import { copiesIn } from './copies.js';

/** Archives are sent in pieces, because a whole one may not fit into the agent's memory. */
const PIECE_BYTES = 1024 * 1024;

/** Answers requests for the snapshots on this node's disk, whichever node took them. */
export function servedSnapshots(node: Node) {
  const dir = new SnapshotDir(node.home.snapshots);
  return {
    list: async (): Promise<SnapshotList> => {
      const { snapshots, damaged, newer } = await dir.inventory();
      const used = await mapLimited(snapshots, ({ id }) => isInUse(node, id, Date.now()));
      const in_use = snapshots.filter((_, index) => used[index]).map(({ id }) => id);
      return { snapshots: [...snapshots], in_use, damaged: [...damaged], newer: [...newer] };
    },

    /** Reads the whole archive and compares every checksum. @throws QuorateError whose code shows what is wrong */
    verify: async (id: string) => dir.verify(await dir.find(id)),

    /** Keeps a snapshot from being deleted while a client reads it. @throws QuorateError `QRT-SNAPSHOT-MISSING` */
    hold: (id: string) => dir.hold({ id }),

    /** The piece of an archive that begins at this offset in bytes. The client has to compare the checksums. */
    piece: async (id: string, offset: number) => {
      const archive = await open(dir.archiveOf(id));
      try {
        const { buffer, bytesRead } = await archive.read(Buffer.allocUnsafe(PIECE_BYTES), 0, PIECE_BYTES, offset);
        return { data: buffer.toString('base64', 0, bytesRead) };
      } finally {
        await archive.close();
      }
    },
  };
}

/** Whether somebody reads the snapshot, or this node took it and has not copied it to object storage yet. */
export async function isInUse({ replicas: { dir }, memory }: Node, id: string, now: number): Promise<boolean> {
  if (await dir.isHeld(id, now)) return true;
  if (!memory.get().configuration?.snapshots?.storage) return false;
  return !(await dir.hasCopy(id)) && !(await dir.isReplica(id));
}

/**
 * Copies every snapshot that has no copy yet, whichever node took it, before the machine and its disk are destroyed.
 *
 * @throws QuorateError `QRT-SNAPSHOT-STORAGE`
 */
export async function drainSnapshots({ home, identity, memory }: Node): Promise<void> {
  const schedule = memory.get().configuration?.snapshots;
  if (!schedule?.storage) return;
  const { storage, keep } = schedule;
  const dir = new SnapshotDir(home.snapshots);
  const clusters = new Set((await dir.list()).map(({ cluster_id }) => cluster_id));
  for (const cluster of clusters) {
    const copies = copiesIn({ home, identity }, storage, cluster);
    try {
      await forgetLostCopies(dir, copies, cluster, keep);
      await copyAll(dir, copies, cluster);
    } finally {
      await copies.close();
    }
  }
}
