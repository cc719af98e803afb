// A snapshot has the keys of its storage entries in plaintext, and every write encrypts the value with a new nonce. So
// two snapshots show which entries were written in between, without the seal and without reading a secret.
import { addAbortSignal, type Readable } from 'node:stream';
import { readArchive } from '../../../snapshots/index.js';
import type { LocatedMount } from '../../mounts.js';

/** A storage entry of a mount that differs between two snapshots. */
export interface EntryChange {
  /** Relative to the mount's storage. Leases are `lease:PATH`, with the path that issued them. */
  readonly key: string;
  readonly change: 'added' | 'changed' | 'removed';
}

export type StorageDiff = ReadonlyMap<LocatedMount, readonly EntryChange[]>;

/** Opens the archive of a snapshot. */
export type ArchiveSource = (signal: AbortSignal) => Promise<Readable>;

const ENTRY = /^((?:namespaces\/[^/]+\/)?)(?:(?:logical|auth)\/([^/]+)\/(.+)|sys\/expire\/id\/(.+)\/[^/]+)$/s;
/** Any bytes of a ciphertext identify the write. */
const FINGERPRINT_BYTES = 12;

/**
 * Compares the entries of these mounts, and their leases.
 *
 * @param isRelevant selects the entries to compare, which are held in memory
 * @throws QuorateError `QRT-SNAPSHOT-BROKEN` when an archive cannot be read to its end
 */
export async function diffStorage(
  [older, newer]: readonly [ArchiveSource, ArchiveSource],
  mounts: readonly LocatedMount[],
  isRelevant: (mount: LocatedMount, key: string) => boolean,
  signal: AbortSignal,
): Promise<StorageDiff> {
  const byId = new Map(mounts.map((mount) => [mount.uuid, mount]));
  /** From storage prefix to path. */
  const namespaces = new Map([['', '']]);
  const scan = async (source: ArchiveSource, found: (name: string, fingerprint: string) => void) =>
    await readArchive(addAbortSignal(signal, await source(signal)), (name, _, head) => {
      const [, prefix = '', id = '', key = '', lease] = ENTRY.exec(name) ?? [];
      const mount = byId.get(id);
      if (mount) namespaces.set(prefix, mount.namespace);
      if (lease || (mount && isRelevant(mount, key))) found(name, head.subarray(-FINGERPRINT_BYTES).toString('latin1'));
    });

  const before = new Map<string, string>();
  const changes = new Map<string, EntryChange['change']>();
  await scan(older, (name, fingerprint) => before.set(name, fingerprint));
  await scan(newer, (name, fingerprint) => {
    if (before.get(name) !== fingerprint) changes.set(name, before.has(name) ? 'changed' : 'added');
    before.delete(name);
  });
  for (const name of before.keys()) changes.set(name, 'removed');

  const diff = new Map(mounts.map((mount) => [mount, [] as EntryChange[]]));
  for (const [name, change] of changes) {
    const [, prefix = '', id = '', key = '', lease] = ENTRY.exec(name) ?? [];
    const namespace = namespaces.get(prefix);
    const mount = lease
      ? mounts.find((one) => one.namespace === namespace && lease.startsWith(one.path))
      : byId.get(id);
    if (mount) diff.get(mount)?.push({ key: lease ? `lease:${lease.slice(mount.path.length)}` : key, change });
  }
  return diff;
}
