import type { Readable } from 'node:stream';
import type { SnapshotManifest } from '../../protocol/index.js';
import type { Dated } from '../retention.js';

/** A copy as the storage lists it. */
export type StoredCopy = Dated;

/** Identifies a copy: ids are unique only as long as nobody forges one. */
export const nameOf = ({ kind, id }: StoredCopy): string => `${kind}/${id}`;

/** Is told the id of a copy whose manifest has the format of a newer Quorate. */
export type OnNewer = (id: string) => void;

/** The cause of a failed `put`, if something else has the name of the copy. */
export class KeyTaken extends Error {}

/** The cause of a failed `remove`, if the storage protects the copy. */
export class DeletionDenied extends Error {}

/**
 * A place for copies of snapshots. Every call throws `QRT-SNAPSHOT-STORAGE` while the location cannot be used, and may be
 * repeated.
 */
export interface SnapshotCopies {
  /** Its location, as messages show it. */
  readonly location: string;
  /** Writes a copy unless it exists. @param archive path of the archive */
  put(manifest: SnapshotManifest, archive: string): Promise<void>;
  /** Those with both an archive and a manifest, newest first. */
  list(): Promise<readonly StoredCopy[]>;
  /** Null when the copy was deleted after it was listed, and when the object is not a manifest of this copy. */
  manifest(copy: StoredCopy, onNewer?: OnNewer): Promise<SnapshotManifest | null>;
  archive(copy: StoredCopy): Promise<Readable>;
  /** Bytes of its archive, if the storage reports them. */
  size(copy: StoredCopy): Promise<number | undefined>;
  remove(copy: StoredCopy): Promise<void>;
  close(): Promise<void>;
}
