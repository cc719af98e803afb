import { createReadStream } from 'node:fs';
import { Readable } from 'node:stream';
import type { AgentClient } from '../../channel/index.js';
import { hasCode, QuorateError, type SnapshotManifest } from '../../schema/index.js';
import { isOrdinary, newestFirst, refuseNewer, type SnapshotDir } from '../../snapshots/index.js';
import type { ClusterAccess } from '../access.js';
import { list } from '../plan/context.js';
import { holdersAmong, manifestsOn, snapshotDisks } from './disks.js';

type Access = Pick<ClusterAccess, 'platform' | 'snapshots'>;

/** A snapshot, and where it is. */
export interface StoredSnapshot {
  readonly manifest: SnapshotManifest;
  /** A machine that has it on its own disk; null when it is in the environment's directory. */
  readonly machine: string | null;
  /** All machines that have it, the one that took it first. */
  readonly machines: readonly string[];
}

/** All snapshots that are known of. */
export interface KeptSnapshots {
  /** Newest first, each listed once; as in the environment's directory if it is both there and on a machine. */
  readonly kept: readonly StoredSnapshot[];
  /** Machines with their own disks that do not answer and may have more snapshots. */
  readonly silent: readonly string[];
  /** Ids of snapshots whose manifest is damaged wherever they are. */
  readonly damaged: readonly string[];
  /** Ids of snapshots whose manifest has the format of a newer Quorate. */
  readonly newer: readonly string[];
}

/** Looks into the environment's directory and asks every machine that has a disk of its own. */
export async function storedSnapshots({ platform, snapshots }: Access): Promise<KeptSnapshots> {
  const [local, { disks, silent }] = await Promise.all([snapshots.inventory(), snapshotDisks(platform)]);
  const here = new Set(local.snapshots);
  const distinct = new Map([...manifestsOn(disks), ...here].map((manifest) => [manifest.id, manifest]));
  const kept = newestFirst([...distinct.values()]).map((manifest): StoredSnapshot => {
    const machines = holdersAmong(disks, manifest.id)
      .map(({ machine }) => machine.id)
      .sort((a, b) => Number(b === manifest.taken_by) - Number(a === manifest.taken_by));
    return { manifest, machine: here.has(manifest) ? null : (machines[0] ?? null), machines };
  });
  const idsOf = (state: 'damaged' | 'newer') => {
    const ids = new Set([local, ...disks].flatMap((one) => one[state]));
    return [...ids].filter((id) => !distinct.has(id)).sort();
  };
  return { kept, silent, damaged: idsOf('damaged'), newer: idsOf('newer') };
}

/**
 * The snapshot of this id, or for `latest` the newest that is not in escrow, wherever it is kept.
 *
 * @throws QuorateError `QRT-SNAPSHOT-UNKNOWN`, naming the machines that could not be asked; `QRT-SNAPSHOT-BROKEN`;
 *   `QRT-OLDER-QUORATE`
 */
export async function findStored(access: Access, id: string): Promise<StoredSnapshot> {
  const { kept, silent, damaged, newer } = await storedSnapshots(access);
  const latest = kept.find(({ manifest }) => isOrdinary(manifest));
  const found = id === 'latest' ? latest : kept.find(({ manifest }) => manifest.id === id);
  refuseNewer(id, found?.manifest, newer);
  // Ids begin with the time.
  const meant = damaged.findLast((one) => (id === 'latest' ? one > (latest?.manifest.id ?? '') : one === id));
  if (meant !== undefined) {
    throw new QuorateError(
      'QRT-SNAPSHOT-BROKEN',
      `the manifest of snapshot ${meant} is damaged or cannot be read`,
      latest
        ? `Specify another snapshot by its id. The newest intact one is ${latest.manifest.id}.`
        : 'Take another one.',
    );
  }
  if (found) return found;
  const newest = latest === undefined ? 'none was taken' : `newest is ${latest.manifest.id}`;
  const unasked = silent.length === 0 ? '' : `; ${list(silent)} did not answer`;
  throw new QuorateError(
    'QRT-SNAPSHOT-UNKNOWN',
    `there is no snapshot ${id} here: ${newest}${unasked}`,
    '`quorate snapshot list` shows them all.',
  );
}

/** The newest snapshot of a cluster with this type of seal that is not in escrow, wherever it is kept. */
export async function newestStored(
  access: Access,
  clusterId: string,
  seal: string,
): Promise<SnapshotManifest | undefined> {
  const { kept } = await storedSnapshots(access);
  return kept
    .map(({ manifest }) => manifest)
    .find((one) => isOrdinary(one) && one.cluster_id === clusterId && one.seal.type === seal);
}

/** Whether a snapshot has been deleted since it was listed. False if its machine does not answer. */
export async function isDeleted(access: Access, { manifest, machine }: StoredSnapshot): Promise<boolean> {
  const { kept, silent } = await storedSnapshots(access);
  return !kept.some((one) => one.manifest.id === manifest.id) && !silent.some((id) => id === machine);
}

/**
 * Finds a snapshot and reads it. If retention deletes it meanwhile, `id` is looked up again, so `latest` moves on to
 * the snapshot that replaced it.
 *
 * @throws QuorateError see {@link findStored}, and whatever `read` throws
 */
export async function readStored(
  access: Access,
  id: string,
  read: (found: StoredSnapshot) => Promise<void>,
): Promise<StoredSnapshot> {
  const found = await findStored(access, id);
  try {
    await read(found);
    return found;
  } catch (error) {
    if (!(await isDeleted(access, found))) throw error;
    return await readStored(access, id, read);
  }
}

/** Reads a snapshot to its end where it is kept. @throws QuorateError whose code shows what is wrong with it */
export async function verifyStored(
  { platform, snapshots }: Access,
  { manifest, machine, machines }: StoredSnapshot,
): Promise<void> {
  if (machine === null) await snapshots.verify(manifest);
  else await onAnyOf(platform, machines, (agent) => agent.verifySnapshot(manifest.id));
}

/** Tries one replica after the other: one that is damaged must not stop a restore. */
async function onAnyOf(
  platform: Access['platform'],
  machines: readonly string[],
  read: (agent: AgentClient) => Promise<void>,
): Promise<void> {
  const errors: unknown[] = [];
  for (const id of machines) {
    try {
      return await read(await platform.agent(id));
    } catch (error) {
      errors.push(error);
    }
  }
  throw errors[0];
}

/** Streams the archive of a snapshot from where it is stored, without copying it. */
export async function openStored(access: Access, id: string): Promise<Readable> {
  const machine = (await access.snapshots.has(id)) ? null : (await findStored(access, id)).machine;
  if (machine === null) return createReadStream(access.snapshots.archiveOf(id));
  return Readable.from((await access.platform.agent(machine)).snapshotArchive(id));
}

/** Copies a snapshot to another directory, which verifies it. */
export async function copyStored(
  { platform, snapshots }: Access,
  { manifest, machine, machines }: StoredSnapshot,
  to: SnapshotDir,
): Promise<void> {
  if (machine === null) return await to.adopt(manifest, createReadStream(snapshots.archiveOf(manifest.id)));
  const copies = await platform.snapshotStorage(manifest.cluster_id);
  try {
    // The newest may not be copied yet.
    const copy = (await copies?.archive(manifest).catch(() => null)) ?? null;
    if (copy !== null) return await to.adopt(manifest, copy);
    await onAnyOf(platform, machines, (agent) => to.adopt(manifest, Readable.from(agent.snapshotArchive(manifest.id))));
  } finally {
    await copies?.close();
  }
}

/** Copies a snapshot to the environment's directory unless it is there, and protects it from deletion while it is read. */
export async function ensureLocal(access: Access, manifest: SnapshotManifest): Promise<void> {
  const { snapshots } = access;
  if (!(await snapshots.has(manifest.id))) {
    await copyStored(access, await findStored(access, manifest.id), snapshots);
  }
  await snapshots.hold(manifest);
}

/**
 * Like {@link ensureLocal}, for a snapshot that was chosen because it was the newest. The schedule may have deleted it
 * since in favor of a newer one of the same cluster and seal, which is then returned instead.
 *
 * @throws QuorateError `QRT-SNAPSHOT-UNKNOWN` or `QRT-SNAPSHOT-MISSING` if it is gone and there is no newer one
 */
export async function ensureLocalOrNewer(access: Access, chosen: SnapshotManifest): Promise<SnapshotManifest> {
  try {
    await ensureLocal(access, chosen);
    return chosen;
  } catch (error) {
    if (!hasCode(error, 'QRT-SNAPSHOT-UNKNOWN', 'QRT-SNAPSHOT-MISSING')) throw error;
    const newest = await newestStored(access, chosen.cluster_id, chosen.seal.type);
    if (newest === undefined || newest.id <= chosen.id) throw error;
    return await ensureLocalOrNewer(access, newest);
  }
}
