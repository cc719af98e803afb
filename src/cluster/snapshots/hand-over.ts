import { hasCode, type Retention, reasonOf, type SnapshotManifest } from '../../schema/index.js';
import { DAMAGE_CODES, retained, vetted } from '../../snapshots/index.js';
import type { ClusterAccess } from '../access.js';
import { list } from '../plan/context.js';
import { holdersAmong, type SnapshotDisk, Transfers } from './disks.js';
import { copyStored } from './stored.js';

/** Which machines stay, and which snapshots they must have. */
export interface HandOver {
  readonly access: Pick<ClusterAccess, 'platform' | 'snapshots'>;
  readonly disks: readonly SnapshotDisk[];
  /** Ids of the Raft members. No member is destroyed (law 2), so a replica on one is safe from every step. */
  readonly members: readonly string[];
  /** Null keeps all. */
  readonly keep: Retention | null;
  readonly signal?: AbortSignal | undefined;
  readonly progress?: ((line: string) => void) | undefined;
}

/** An intact, retained snapshot that only machines outside the cluster have. */
export interface StrandedSnapshot {
  readonly id: string;
  /** Whether every member refused it for lack of disk space. */
  readonly needsSpace: boolean;
  readonly reason: string;
}

/**
 * Copies the retained snapshots of all other machines to the members (law 18). Where no member stays, as
 * in a destroy, they go to the environment's directory.
 *
 * @returns those that would still be lost with their machines
 */
export async function handOverSnapshots(handOver: HandOver): Promise<readonly StrandedSnapshot[]> {
  const { access, disks, members, keep, signal, progress } = handOver;
  const staying = disks.filter(({ machine }) => members.includes(machine.id));
  const leaving = disks.filter((disk) => !staying.includes(disk));
  const isSafe = (id: string) => holdersAmong(staying, id).length > 0;
  const transfers = new Transfers(disks, access.snapshots, signal);
  const errors = new Map<string, readonly unknown[]>();
  const save = async (manifest: SnapshotManifest): Promise<void> => {
    if (staying.length === 0) return await download(manifest);
    progress?.(`copy snapshot ${manifest.id} to ${list(staying.map(({ machine }) => machine.id))}`);
    errors.set(manifest.id, await transfers.copy(manifest, staying));
  };
  const download = async (manifest: SnapshotManifest): Promise<void> => {
    if (await access.snapshots.has(manifest.id)) return;
    signal?.throwIfAborted();
    progress?.(`save snapshot ${manifest.id} as ${access.snapshots.archiveOf(manifest.id)}`);
    const machines = holdersAmong(leaving, manifest.id).map(({ machine }) => machine.id);
    const stored = { manifest, machine: machines[0] ?? null, machines };
    await copyStored(access, stored, access.snapshots).catch((error: unknown) => errors.set(manifest.id, [error]));
  };
  let pending = retained(vettedOn(disks), keep, Date.now()).filter(({ id }) => !isSafe(id));
  do {
    for (const manifest of pending) await save(manifest);
    pending = pending.filter(({ id }) => !isSafe(id) && errors.has(id));
  } while (pending.some(({ id }) => errors.get(id)?.some(isFull)) && (await deleteFrom(leaving, isSafe)));

  const stranded: StrandedSnapshot[] = [];
  for (const { id } of pending) {
    const [holders, found = []] = [holdersAmong(leaving, id), errors.get(id)];
    const reason = reasonOf(found.find((error) => !isFull(error)) ?? found[0]);
    if (await isBeyondSaving(holders, id)) progress?.(`snapshot ${id} is damaged or deleted, and is not copied`);
    else stranded.push({ id, needsSpace: found.every(isFull), reason });
  }
  return stranded;
}

/** The snapshots on these disks, each once. What a single node claims makes no other snapshot expire. */
export function vettedOn(disks: readonly SnapshotDisk[]): SnapshotManifest[] {
  return vetted({ lists: disks.map(({ snapshots }) => [...snapshots.values()]), now: Date.now() });
}

function isFull(error: unknown): boolean {
  return hasCode(error, 'QRT-SNAPSHOT-NO-SPACE');
}

/**
 * Deletes snapshots on these disks. Where the old and the new node share a server, that makes space for the next ones.
 *
 * @returns whether there were any
 */
export async function deleteFrom(disks: readonly SnapshotDisk[], isChosen: (id: string) => boolean): Promise<boolean> {
  let hasDeleted = false;
  for (const { agent, snapshots } of disks) {
    for (const id of [...snapshots.keys()].filter(isChosen)) {
      await agent.deleteSnapshot(id);
      hasDeleted = snapshots.delete(id);
    }
  }
  return hasDeleted;
}

async function isBeyondSaving(holders: readonly SnapshotDisk[], id: string): Promise<boolean> {
  const isLost = (error: unknown) => hasCode(error, 'QRT-SNAPSHOT-UNKNOWN', ...DAMAGE_CODES);
  return (await Promise.all(holders.map(({ agent }) => agent.verifySnapshot(id).then(() => false, isLost)))).every(
    Boolean,
  );
}
