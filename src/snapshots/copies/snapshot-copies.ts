import type { Readable } from 'node:stream';
import type { SnapshotManifest } from '../../protocol/index.js';
import type { Dated } from '../retention.js';

/** A copy as the storage lists it. */
export type StoredCopy = Dated;

/**
 * A secondary site for snapshots. Every call throws `QRT-SNAPSHOT-STORAGE` while the location cannot be used, and may be
 * repeated.
 */
export interface SnapshotCopies {
  /** Its location, as messages show it. */
  readonly location: string;
  /** Writes a copy unless it exists. @param archive path of the archive */
  put(manifest: SnapshotManifest, archive: string): Promise<void>;
  /** Newest first. */
  list(): Promise<readonly StoredCopy[]>;
  /** Null when the copy was deleted after it was listed: the leader deletes expired ones meanwhile. */
  manifest(copy: StoredCopy): Promise<SnapshotManifest | null>;
  archive(copy: StoredCopy): Promise<Readable>;
  remove(copy: StoredCopy): Promise<void>;
  close(): Promise<void>;
}
