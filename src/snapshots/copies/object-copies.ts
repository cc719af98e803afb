import { createHash } from 'node:crypto';
import type { Readable } from 'node:stream';
import { tryParseJson } from '../../lib/json.js';
import { type Bucket, type Credentials, writeUnlessTaken } from '../../object-storage/bucket.js';
import { openBucket } from '../../object-storage/open.js';
import {
  isNewerFormat,
  QuorateError,
  reasonOf,
  type SnapshotManifest,
  type SnapshotStorage,
  snapshotKind,
  snapshotManifest,
} from '../../protocol/index.js';
import { newestFirst } from '../order.js';
import { asTaken, isConsistent } from './confirmation.js';
import { DeletionDenied, KeyTaken, type OnNewer, type SnapshotCopies, type StoredCopy } from './snapshot-copies.js';

/**
 * How often a listing, a read, a deletion or a manifest is sent. An archive is sent once: the agent repeats failed
 * uploads until they succeed (`agent/snapshots/keep-copying.ts`).
 */
const SMALL_REQUEST_ATTEMPTS = 2;

/** No manifest is larger. */
const MANIFEST_BYTES = 1024 ** 2;

interface CopiesOptions {
  /** Needed where the storage has a `credentials_id` or a `service`. */
  readonly credentials?: Credentials;
  /** Bytes that are sent in one request; larger archives go in parts. @default the storage's limit */
  readonly largest?: number;
  /** Wraps the bucket. @default none */
  readonly view?: (bucket: Bucket) => Bucket;
}

/**
 * Copies of one cluster's snapshots in object storage, or in a directory on another host. Every object is checked against its
 * checksum, and written only if nothing has its key yet: a copy is never replaced.
 */
export class ObjectCopies implements SnapshotCopies {
  private readonly bucket: Bucket;
  private readonly root: string;
  private readonly largest: number | undefined;
  readonly location: string;

  /** @param cluster id of the cluster */
  constructor(storage: SnapshotStorage, cluster: string, { credentials, largest, view }: CopiesOptions = {}) {
    const bucket = openBucket(storage, SMALL_REQUEST_ATTEMPTS, credentials);
    this.bucket = view?.(bucket) ?? bucket;
    this.largest = largest;
    this.root = `${storage.prefix}${cluster}/`;
    this.location = `${this.bucket.url}${this.root}`;
  }

  async put(manifest: SnapshotManifest, archive: string): Promise<void> {
    const { size, sha256 } = manifest;
    const file = { path: archive, size, sha256, largestRequest: this.largest };
    await this.writeOnce(
      keyOf(this.root, manifest),
      (key, only) => this.bucket.upload(key, file, only),
      (key) => this.assertArchive(key, manifest),
    );
    // The manifest comes last: an archive without one is not a copy.
    const text = Buffer.from(`${JSON.stringify(asTaken(manifest), null, 2)}\n`);
    await this.writeOnce(
      manifestKeyOf(this.root, manifest),
      (key, only) => this.bucket.put(key, text, only),
      async () => {
        if ((await this.manifest(manifest))?.sha256 !== sha256) throw new KeyTaken('another object is there');
      },
    );
  }

  async list(): Promise<readonly StoredCopy[]> {
    const keys = new Set(await this.tell('list', null, () => this.bucket.list(this.root)));
    const found = [...keys].flatMap((key) => idIn(this.root, key) ?? []);
    const whole = found.filter((one) => keys.has(keyOf(this.root, one)));
    return newestFirst(whole.map((one) => ({ ...one, taken: dateOf(one.id) })));
  }

  async manifest(copy: StoredCopy, onNewer?: OnNewer): Promise<SnapshotManifest | null> {
    const body = await this.get(manifestKeyOf(this.root, copy)).catch((error: unknown) => {
      if (error instanceof QuorateError && this.bucket.refusalOf(error.cause) === 'no-object') return null;
      throw error;
    });
    if (body === null) return null;
    const pieces: Buffer[] = [];
    let size = 0;
    for await (const piece of body) {
      pieces.push(piece);
      size += piece.length;
      if (size > MANIFEST_BYTES) return null;
    }
    return manifestIn(Buffer.concat(pieces).toString(), copy, onNewer);
  }

  async archive(copy: StoredCopy): Promise<Readable> {
    return await this.get(keyOf(this.root, copy));
  }

  async size(copy: StoredCopy): Promise<number | undefined> {
    const key = keyOf(this.root, copy);
    return await this.tell('read', key, async () => (await this.bucket.head(key)).size);
  }

  async remove(copy: StoredCopy): Promise<void> {
    for (const key of [manifestKeyOf(this.root, copy), keyOf(this.root, copy)]) {
      await this.tell('delete', key, () =>
        this.bucket.delete(key).catch((error: unknown) => {
          throw this.bucket.refusalOf(error) === 'denied' ? new DeletionDenied(reasonOf(error)) : error;
        }),
      );
    }
  }

  /** Whether a read failed because the object is gone or in an offline tier, so that repeating it would not help. */
  isOutOfReach(error: unknown): boolean {
    const refusal = error instanceof QuorateError ? this.bucket.refusalOf(error.cause) : undefined;
    return refusal === 'no-object' || refusal === 'archived';
  }

  async close(): Promise<void> {
    await this.bucket.close();
  }

  private async get(key: string): Promise<Readable> {
    return (await this.tell('read', key, () => this.bucket.get(key))).body;
  }

  /** Writes an object unless its key is taken. @param assertSame whether an earlier attempt wrote what is there */
  private async writeOnce(
    key: string,
    write: (key: string, only?: { absent: true }) => Promise<unknown>,
    assertSame: (key: string) => Promise<void>,
  ): Promise<void> {
    await this.tell('write', key, async () => {
      const isWritten = await writeUnlessTaken(this.bucket, (condition) => write(key, condition));
      if (!isWritten) await assertSame(key);
    });
  }

  private async assertArchive(key: string, { size, sha256 }: SnapshotManifest): Promise<void> {
    const found = (await this.bucket.head(key)).size;
    if (found !== size) throw new KeyTaken(`another object of ${found} bytes is there, expected ${size}`);
    const hash = createHash('sha256');
    for await (const piece of (await this.bucket.get(key)).body) hash.update(piece);
    if (hash.digest('hex') !== sha256) throw new KeyTaken('another object of the same size is there');
  }

  private async tell<T>(
    action: 'list' | 'read' | 'write' | 'delete',
    key: string | null,
    work: () => Promise<T>,
  ): Promise<T> {
    try {
      return await work();
    } catch (error) {
      // In the message, because `status` shows only that of an agent's failure.
      const isRejected =
        action === 'write' && ['encryption', 'unsupported'].includes(this.bucket.refusalOf(error) ?? '');
      const what = key === null ? action : `${action} ${key}`;
      const hint = isRejected ? ' (if the storage cannot encrypt objects, set `serverSideEncryption: false`)' : '';
      throw new QuorateError(
        'QRT-SNAPSHOT-STORAGE',
        `${this.location}: could not ${what}: ${reasonOf(error)}${hint}`,
        'Check that the storage can be reached, has free space, and that the credentials may list, read and write there. Snapshots stay on the machine meanwhile.',
        { cause: error },
      );
    }
  }
}

/** What the key of an object tells: enough to find expired copies without reading their manifests. */
type Keyed = Pick<SnapshotManifest, 'id' | 'kind'>;

const ID = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z-\d+$/;

/** Key of a snapshot's archive. */
export function keyOf(root: string, { kind, id }: Keyed): string {
  return `${root}${kind}/${id}.snap`;
}

export function manifestKeyOf(root: string, { kind, id }: Keyed): string {
  return `${root}${kind}/${id}.json`;
}

/** The snapshot whose manifest has this key, null for any other object. */
export function idIn(root: string, key: string): Keyed | null {
  if (!key.startsWith(root) || !key.endsWith('.json')) return null;
  const [dir, name = '', ...deeper] = key.slice(root.length, -'.json'.length).split('/');
  const kind = snapshotKind.safeParse(dir);
  return kind.success && ID.test(name) && deeper.length === 0 ? { kind: kind.data, id: name } : null;
}

/** The manifest in this text, null unless it is that of the copy under whose name it is stored. */
export function manifestIn(
  text: string,
  { id, kind }: { readonly id: string; readonly kind: string },
  onNewer?: OnNewer,
) {
  const stored = tryParseJson(text);
  if (isNewerFormat(stored)) onNewer?.(id);
  const found = snapshotManifest.safeParse(stored).data;
  return found?.id === id && found.kind === kind && isConsistent(found) ? asTaken(found) : null;
}

/** When the snapshot of this id was taken (ISO 8601). */
export function dateOf(id: string): string {
  return id.replace(ID, '$1-$2-$3T$4:$5:$6Z');
}
