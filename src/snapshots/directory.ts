import { randomUUID } from 'node:crypto';
import { createWriteStream } from 'node:fs';
import { appendFile, link, mkdir, readdir, readFile, rename, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { writeFileAtomically } from '../lib/atomic-file.js';
import { sha256Of } from '../lib/checksum.js';
import { ignoreDotQuorate } from '../lib/git-ignore.js';
import { tryParseJson } from '../lib/json.js';
import { mapLimited } from '../lib/map-limited.js';
import {
  hasCode,
  isNewerFormat,
  needsKeyService,
  onCode,
  QuorateError,
  type RecoveryRecord,
  type SnapshotManifest,
  type SnapshotOrigin,
  snapshotId,
  snapshotManifest,
} from '../protocol/index.js';
import { isInFuture, newestFirst } from './order.js';
import { receive } from './receive.js';
import { isOrdinary } from './retention.js';
import type { ArchiveInfo, EntryListener } from './verify/archive.js';
import { missing, verifyStored } from './verify/stored.js';

/** How long a snapshot is held: enough to restore a large store, with a person who hesitates in between. */
const HELD_MS = 24 * 3_600_000;

const DRAFT = '.draft-';
const REPLICA = '.replica';
/** Errors that concern one file. Any other, such as too many open files, tells nothing about it. */
const UNREADABLE = ['EACCES', 'EISDIR', 'EIO'];

export interface SnapshotInventory {
  /** Newest first. */
  readonly snapshots: readonly SnapshotManifest[];
  /** Ids of those whose manifest is damaged or cannot be read. */
  readonly damaged: readonly string[];
  /** Ids of those whose manifest has the format of a newer Quorate. */
  readonly newer: readonly string[];
}

/** Snapshots of one environment on disk: an archive and its manifest each. A broken one is never listed. */
export class SnapshotDir {
  constructor(private readonly dir: string) {}

  /**
   * Streams the archive to disk, verifies both the stream and the written file, and only then gives the file its name.
   *
   * @param recordFor gets the digest of the snapshot's sealed keys. @default it has no recovery record
   * @throws QuorateError `QRT-SNAPSHOT-BROKEN` or `QRT-SNAPSHOT-BACKWARDS`; nothing is kept then.
   */
  async keep(
    archive: Readable,
    origin: SnapshotOrigin,
    seen?: EntryListener,
    recordFor?: (sealedKeys: string) => Promise<RecoveryRecord | undefined>,
  ): Promise<SnapshotManifest> {
    await this.#prepare();
    // Read before the archive comes: a snapshot that somebody else takes meanwhile may end at a higher index than this
    // one.
    const begun = (await textOf(this.beginning())) ?? '';
    // A replica may be from before a restore that this disk has not seen.
    const names = new Set(await readdir(this.dir));
    const newest = (await this.list())
      .filter(({ id, taken }) => !names.has(`${id}${REPLICA}`) && !isInFuture(taken, Date.now()))
      .find((one) => isOrdinary(one) && one.cluster_id === origin.cluster_id && one.taken > begun);
    const draft = this.draft();
    try {
      const { index, term, shares, size, sha256, unreadable, sealedKeys } = await receive(archive, draft, seen);
      await assertWritten(draft, sha256);
      // An escrow snapshot has the index of its source, which may no longer be the newest.
      if (isOrdinary(origin)) assertForward(newest, index);
      const { id, taken } = await this.claim(draft, index);
      const record = needsKeyService(origin.seal.type) ? await recordFor?.(sealedKeys) : undefined;
      const manifest: SnapshotManifest = {
        schema: 1,
        id,
        ...origin,
        shares,
        index,
        term,
        size,
        sha256,
        taken,
        ...(record && { recovery_record: record }),
        ...(unreadable.length > 0 && { unreadable: [...unreadable] }),
      };
      // The manifest comes last: a snapshot without one is not a snapshot.
      await writeFileAtomically(this.manifestOf(id), encode(manifest));
      return manifest;
    } finally {
      await rm(draft, { force: true });
    }
  }

  /**
   * Notes that the cluster was restored from a snapshot and continues at its index. The next snapshots may therefore
   * end at a lower index than those that were taken before the loss.
   */
  async beginAnew(): Promise<void> {
    await writeFileAtomically(this.beginning(), new Date().toISOString());
  }

  /** Newest first. Damaged ones are left out, because one bad file must not stop an emergency restore. */
  async list(): Promise<readonly SnapshotManifest[]> {
    return (await this.inventory()).snapshots;
  }

  /** All snapshots. @throws the system's error if the directory cannot be read completely */
  async inventory(): Promise<SnapshotInventory> {
    const names = await readdir(this.dir).catch(onCode([], 'ENOENT'));
    const stems = names.filter((name) => name.endsWith('.json')).map((name) => name.slice(0, -'.json'.length));
    const found = await mapLimited(stems, (id) => this.read(id));
    const snapshots = newestFirst(found.filter((manifest) => typeof manifest === 'object'));
    const idsOf = (state: 'damaged' | 'newer') =>
      stems.filter((id, index) => found[index] === state && snapshotId.safeParse(id).success);
    return { snapshots, damaged: idsOf('damaged'), newer: idsOf('newer') };
  }

  /** The manifest of a snapshot; `latest` is the newest one that is not in escrow. @throws QuorateError `QRT-SNAPSHOT-UNKNOWN` */
  async find(id: string): Promise<SnapshotManifest> {
    const all = await this.list();
    const newest = all.find(isOrdinary);
    const found = id === 'latest' ? newest : all.find((manifest) => manifest.id === id);
    if (found) return found;
    throw new QuorateError(
      'QRT-SNAPSHOT-UNKNOWN',
      `there is no snapshot ${id} here: ${newest === undefined ? 'none was taken' : `newest is ${newest.id}`}`,
      '`quorate snapshot list` shows them all.',
    );
  }

  /** Reads the whole archive and compares every checksum. @throws QuorateError see {@link verifyStored} */
  async verify(manifest: SnapshotManifest): Promise<void> {
    await verifyStored(this.archiveOf(manifest.id), manifest);
  }

  /**
   * Adds a snapshot that was kept elsewhere. It is verified here before it is listed.
   *
   * @param hold whether to {@link hold} it from the first moment: it may be older than what retention keeps. @default no
   */
  async adopt(manifest: SnapshotManifest, archive: Readable, { hold = false } = {}): Promise<void> {
    await mkdir(this.dir, { recursive: true, mode: 0o700 });
    ignoreDotQuorate(this.dir);
    const draft = this.draft();
    try {
      await pipeline(archive, createWriteStream(draft, { mode: 0o600, flush: true }));
      await this.#publish(draft, manifest, { hold });
    } finally {
      await rm(draft, { force: true });
    }
  }

  /** Like {@link adopt}, on a node: the disk is synced as the archive arrives, and the snapshot is marked as a replica. */
  async addReplica(manifest: SnapshotManifest, archive: Readable): Promise<void> {
    await this.#prepare();
    const draft = this.draft();
    try {
      await this.#publish(draft, manifest, { replica: true }, await receive(archive, draft));
    } finally {
      await rm(draft, { force: true });
    }
  }

  /** Like {@link addReplica}, for an archive that arrives in pieces. @param offset bytes; 0 begins again */
  async addReplicaPiece(manifest: SnapshotManifest, offset: number, piece: Buffer): Promise<void> {
    if (offset === 0) await this.#prepare();
    const draft = join(this.dir, `${DRAFT}${manifest.id}`);
    await appendFile(draft, piece, { flag: offset === 0 ? 'w' : 'a', mode: 0o600, flush: true });
    if (offset + piece.byteLength < manifest.size) return;
    await this.#publish(draft, manifest, { replica: true }).finally(() => rm(draft, { force: true }));
  }

  async #publish(
    draft: string,
    manifest: SnapshotManifest,
    { hold = false, replica = false },
    received?: ArchiveInfo,
  ): Promise<void> {
    await verifyStored(draft, manifest, received);
    await rename(draft, this.archiveOf(manifest.id));
    if (hold) await this.hold(manifest);
    if (replica) await writeFileAtomically(this.replicaMarkOf(manifest.id), '');
    await writeFileAtomically(this.manifestOf(manifest.id), encode(manifest));
  }

  async has(id: string): Promise<boolean> {
    return typeof (await this.read(id)) === 'object';
  }

  /** Whether a node got this snapshot from another node, or from a workstation. */
  async isReplica(id: string): Promise<boolean> {
    return await exists(this.replicaMarkOf(id));
  }

  /** Whether a copy is known to be in this location. */
  async isCopied(id: string, location: string): Promise<boolean> {
    return (await textOf(this.markOf(id))) === location;
  }

  /** Whether a copy is known to be anywhere. */
  async hasCopy(id: string): Promise<boolean> {
    return await exists(this.markOf(id));
  }

  /** Notes that a copy is in this location. */
  async markCopied(id: string, location: string): Promise<void> {
    await writeFileAtomically(this.markOf(id), location);
  }

  /** Notes that its copy is lost. */
  async unmarkCopied(id: string): Promise<void> {
    await rm(this.markOf(id), { force: true });
  }

  /**
   * Protects a snapshot that is about to be read from deletion, for longer than any read takes.
   *
   * @throws QuorateError `QRT-SNAPSHOT-MISSING` when it was deleted before that
   */
  async hold({ id }: Pick<SnapshotManifest, 'id'>): Promise<void> {
    await writeFileAtomically(this.holdOf(id), new Date().toISOString());
    if (await exists(this.archiveOf(id))) return;
    await rm(this.holdOf(id), { force: true });
    throw missing(id);
  }

  /** Whether the snapshot is protected, because somebody may be reading it. */
  async isHeld(id: string, now: number): Promise<boolean> {
    const since = Date.parse((await textOf(this.holdOf(id))) ?? '');
    return now - since < HELD_MS;
  }

  /** Deletes the manifest first: if the removal is interrupted, the remaining files do not count as a snapshot. */
  async remove(id: string): Promise<void> {
    await rm(this.manifestOf(id), { force: true });
    await rm(this.archiveOf(id), { force: true });
    await rm(this.markOf(id), { force: true });
    await rm(this.replicaMarkOf(id), { force: true });
    await rm(this.holdOf(id), { force: true });
  }

  /** Path of a snapshot's archive. */
  archiveOf(id: string): string {
    return join(this.dir, `${id}.snap`);
  }

  private beginning(): string {
    return join(this.dir, 'begun-anew');
  }

  private manifestOf(id: string): string {
    return join(this.dir, `${id}.json`);
  }

  private holdOf(id: string): string {
    return join(this.dir, `${id}.held`);
  }

  private replicaMarkOf(id: string): string {
    return join(this.dir, `${id}${REPLICA}`);
  }

  private markOf(id: string): string {
    return join(this.dir, `${id}.copied`);
  }

  /**
   * Gives an archive a unique name: the schedule and a person can take snapshots of the same index in the same second.
   */
  private async claim(draft: string, index: number): Promise<{ id: string; taken: string }> {
    for (;;) {
      const taken = new Date().toISOString();
      const id = `${taken.replace(/[-:]|\.\d+/g, '')}-${index}`;
      try {
        await link(draft, this.archiveOf(id));
        return { id, taken };
      } catch (error) {
        if (!hasCode(error, 'EEXIST')) throw error;
        await delay(100);
      }
    }
  }

  private draft(): string {
    return join(this.dir, `${DRAFT}${randomUUID()}`);
  }

  /** Creates the directory, and deletes what killed runs have left: no archive takes that long to arrive. */
  async #prepare(): Promise<void> {
    await mkdir(this.dir, { recursive: true, mode: 0o700 });
    ignoreDotQuorate(this.dir);
    const names = (await readdir(this.dir)).filter((name) => name.startsWith(DRAFT));
    for (const file of names.map((name) => join(this.dir, name))) {
      const { mtimeMs = Date.now() } = (await stat(file).catch(() => null)) ?? {};
      if (Date.now() - mtimeMs > HELD_MS) await rm(file, { force: true });
    }
  }

  private async read(id: string): Promise<SnapshotManifest | 'damaged' | 'newer' | undefined> {
    const text = await textOf(this.manifestOf(id)).catch(onCode('', ...UNREADABLE));
    if (text === undefined) return undefined;
    const stored = tryParseJson(text);
    if (isNewerFormat(stored)) return 'newer';
    const manifest = snapshotManifest.safeParse(stored).data;
    return manifest?.id === id ? manifest : 'damaged';
  }
}

/** Undefined if there is no such file. */
function textOf(file: string): Promise<string | undefined> {
  return readFile(file, 'utf8').catch(onCode(undefined, 'ENOENT'));
}

function exists(file: string): Promise<boolean> {
  return stat(file).then(() => true, onCode(false, 'ENOENT'));
}

async function assertWritten(draft: string, sha256: string): Promise<void> {
  const found = await sha256Of(draft);
  if (found === sha256) return;
  throw new QuorateError(
    'QRT-SNAPSHOT-BROKEN',
    `the snapshot changed when it was written to disk: expected sha256 ${sha256}, found ${found}`,
    'It was not kept. Check the disk of this machine.',
  );
}

/** The Raft index of a cluster only grows, so that a snapshot with a smaller one comes from a node that lags behind. */
function assertForward(newest: SnapshotManifest | undefined, index: number): void {
  if (!newest || newest.index <= index) return;
  throw new QuorateError(
    'QRT-SNAPSHOT-BACKWARDS',
    `the snapshot ends at index ${index}, an older one (${newest.id}) at ${newest.index}: the node that provided it lags behind`,
    'It was not kept. Check `quorate status`, then take another one.',
  );
}

function encode(manifest: SnapshotManifest): string {
  return `${JSON.stringify(manifest, null, 2)}\n`;
}
