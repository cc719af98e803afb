import type { Readable } from 'node:stream';
import type { ObjectStorage, SnapshotStorage } from '../protocol/index.js';

/** Where a bucket is. Without `kms_key_id`, the bucket's own settings decide how objects are encrypted. */
export type BucketConfig = Pick<ObjectStorage, 'endpoint' | 'credentials_file'> &
  Partial<Omit<SnapshotStorage, 'prefix' | 'thinned_by'>> & {
    /** An AWS profile, which takes precedence over credentials in the environment. */
    readonly profile?: string;
  };

/** A bucket on S3, or on a server with the same API. */
export type S3Config = BucketConfig & Pick<ObjectStorage, 'bucket' | 'region'>;

/** A bucket on Azure or Google Cloud. */
export interface CloudConfig {
  readonly endpoint: string;
  readonly bucket: string;
}

/** Reads the secret that a config names by its `credentials_id`; for a config with a `service`, an access token. */
export type Credentials = () => Promise<string>;

/** Write only if there is no such object, or if it still has this tag. */
export type Condition = { readonly absent: true } | { readonly etag: string };

/** A file that does not change while it is uploaded. */
export interface UploadedFile {
  readonly path: string;
  /** In bytes. */
  readonly size: number;
  /** In hex digits. */
  readonly sha256: string;
  /** Larger files are sent in parts. @default the most bytes that the storage takes in one request */
  readonly largestRequest?: number | undefined;
}

/** One content that an object has, or had. */
export interface ObjectVersion {
  readonly key: string;
  readonly id: string;
  /** In bytes. */
  readonly size: number;
}

/**
 * Why the storage refused a request. `busy`: somebody else is writing the same object right now. `encryption`: if it was
 * a write, probably because it asked for server-side encryption. `archived`: it is in an offline tier.
 * `region`: the bucket is in another one.
 */
export type Refusal =
  | 'no-object'
  | 'archived'
  | 'condition'
  | 'busy'
  | 'denied'
  | 'unsupported'
  | 'encryption'
  | 'region';

/**
 * Object storage with conditional writes: all that stores, snapshots and audit logs need of it. Calls throw the errors
 * of the storage's own client, which {@link refusalOf} understands.
 */
export interface Bucket {
  /** For messages, with a slash at its end. */
  readonly url: string;
  /** The caller has to read the body to its end, or destroy it. @param version an `id` of {@link versions} */
  get(key: string, version?: string): Promise<{ readonly body: Readable; readonly etag: string | undefined }>;
  head(key: string): Promise<{ readonly size: number | undefined; readonly isVersioned: boolean }>;
  /** Returns the new object's tag. */
  put(key: string, body: Uint8Array, condition?: Condition): Promise<string | undefined>;
  /** It is checked that the file arrived whole. A failed upload is not repeated: that is up to the caller. */
  upload(key: string, file: UploadedFile, condition?: { readonly absent: true }): Promise<void>;
  /** A missing object is not an error. A bucket with versioning keeps what the object held. */
  delete(key: string): Promise<{ readonly isVersioned: boolean }>;
  /** Deletes the chosen versions of the objects under a prefix permanently, delete markers included. */
  deleteVersions(prefix: string, isChosen: (version: { key: string; isEarlier: boolean }) => boolean): Promise<void>;
  /** All keys with this prefix, in byte order; with `after`, only those that sort after it. */
  list(prefix: string, after?: string): Promise<string[]>;
  /**
   * The versions with content under a prefix, each key's oldest first. Keys up to `after` may be left out. Missing where
   * the storage keeps none.
   */
  versions?(prefix: string, after?: string): Promise<ObjectVersion[]>;
  /** Undefined for every other error, such as no answer. */
  refusalOf(error: unknown): Refusal | undefined;
  /** Closes its connections. A later call opens new ones. */
  close(): Promise<void>;
}

/** These keys as {@link Bucket.list} returns them. */
export function inByteOrder(keys: readonly string[], after = ''): string[] {
  const order = (one: string, other: string) => Buffer.compare(Buffer.from(one), Buffer.from(other));
  return keys.filter((key) => order(key, after) > 0).sort(order);
}

/**
 * Writes an object unless its key is taken. Not every server knows that condition; there, keys must never be reused.
 *
 * @returns false if the key is taken
 */
export async function writeUnlessTaken(
  bucket: Bucket,
  write: (condition?: { readonly absent: true }) => Promise<unknown>,
): Promise<boolean> {
  try {
    await write({ absent: true });
  } catch (error) {
    const refusal = bucket.refusalOf(error);
    if (refusal === 'condition') return false;
    if (refusal !== 'unsupported') throw error;
    await write();
  }
  return true;
}
