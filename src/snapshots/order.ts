import type { SnapshotManifest } from '../protocol/index.js';

type Listed = Pick<SnapshotManifest, 'id' | 'kind' | 'taken'> & Partial<Pick<SnapshotManifest, 'cluster_id'>>;

/** Clocks may differ by this much. */
const SKEW_MS = 60_000;

/** Whether one of two clocks is wrong: the one that wrote this time (ISO 8601), or ours. */
export function isInFuture(time: string, now: number): boolean {
  return Date.parse(time) > now + SKEW_MS;
}

/**
 * Sorts snapshots by their time. One that is dated in the future is placed by its Raft index instead: it comes after
 * those that were taken since, and stays first if it is our own clock that is behind.
 *
 * @param now milliseconds since the epoch
 */
export function newestFirst<T extends Listed>(snapshots: readonly T[], now = Date.now()): T[] {
  const byTime = snapshots.toSorted((a, b) => (a.id < b.id ? 1 : -1));
  const sorted = byTime.filter(({ taken }) => !isInFuture(taken, now));
  for (const future of byTime.filter(({ taken }) => isInFuture(taken, now))) {
    const older = sorted.findIndex((one) => isOlder(one, future));
    sorted.splice(older === -1 ? sorted.length : older, 0, future);
  }
  return sorted;
}

/** The indexes of escrow snapshots, and of different clusters, cannot be compared. */
function isOlder(one: Listed, future: Listed): boolean {
  if (one.kind === 'escrow' || future.kind === 'escrow') return false;
  return one.cluster_id !== future.cluster_id || indexOf(one) < indexOf(future);
}

const indexOf = ({ id }: Listed) => Number(id.split('-')[1]);
