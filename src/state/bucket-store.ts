import { buffer } from 'node:stream/consumers';
import { privateCaFix } from '../lib/index.js';
import {
  type Bucket,
  type Credentials,
  isThrottled,
  mayHaveBeenApplied,
  openBucket,
  withBackOff,
} from '../object-storage/index.js';
import { QuorateError, reasonOf } from '../schema/index.js';
import { cannotHoldLock } from './conditional-writes.js';
import {
  assertStoreKey,
  assertStorePrefix,
  type EnvironmentStore,
  isStorePrefix,
  type ListOptions,
  type PutCondition,
  StoreConflict,
  type StoredValue,
} from './environment-store.js';
import { directoryAt, isOnServer, type StoreLocation } from './location.js';
import { isStoreKey, STORE_ROOTS } from './store-keys.js';

/**
 * A put is repeated only when it was throttled: after a lost reply, a second one would find the value of the first and
 * report a conflict.
 */
const ATTEMPTS = 1;
/** Reads, and calls whose result is the same however often they run, are repeated once. */
const REPEATS = 1;

/**
 * The environment store in a bucket or in a directory on a server, so that operators on several computers can share it.
 * Conditional writes are the storage's own: one of two competing writers gets a conflict.
 *
 * @example
 * const store = new BucketStore({ bucket: 'acme-quorate', region: 'eu-west-1', prefix: 'prod/', … });
 */
export class BucketStore implements EnvironmentStore {
  readonly location: string;
  private readonly bucket: Omit<Bucket, 'upload'>;
  private readonly root: string;

  /** @param token needed where the config has a `service` */
  constructor(location: StoreLocation, token?: Credentials) {
    this.bucket = isOnServer(location) ? directoryAt(location) : openBucket(location, ATTEMPTS, token);
    this.root = isOnServer(location) ? '' : location.prefix;
    this.location = `${this.bucket.url}${this.root}`;
  }

  async get(key: string): Promise<StoredValue | undefined> {
    return await this.repeatably('read', key, async (object) => {
      try {
        const { body, etag } = await this.bucket.get(object);
        return { body: new Uint8Array(await buffer(body)), etag: tagOf(etag) };
      } catch (error) {
        if (this.bucket.refusalOf(error) === 'no-object') return undefined;
        throw error;
      }
    });
  }

  async put(key: string, body: Uint8Array, condition?: PutCondition): Promise<string> {
    const object = this.at(key);
    let uncertain: unknown;
    const write = () =>
      this.bucket.put(object, body, condition).catch((error: unknown) => {
        if (mayHaveBeenApplied(error)) uncertain = error;
        throw error;
      });
    try {
      return tagOf(await withBackOff(this.location, write));
    } catch (error) {
      // `no-object`: it was deleted since it was read.
      const isConflict = condition && ['condition', 'busy', 'no-object'].includes(this.bucket.refusalOf(error) ?? '');
      if (!isConflict && condition && this.bucket.refusalOf(error) === 'unsupported')
        throw cannotHoldLock(this.location, `it does not implement conditional writes (${reasonOf(error)})`);
      if (!isConflict) throw this.failed('write', key, error);
      if (uncertain === undefined) throw new StoreConflict(this.location, key, condition);
      // The conflict may be with our own earlier attempt, and after a conflict callers apply their change again.
      const current = await this.get(key);
      if (current && Buffer.compare(current.body, body) === 0) return current.etag;
      throw this.failed('write', key, uncertain);
    }
  }

  async delete(key: string): Promise<void> {
    await this.repeatably('delete', key, (object) => this.bucket.delete(object));
  }

  async erase(keyOrPrefix: string): Promise<void> {
    if (keyOrPrefix !== '') return await this.eraseBelow(keyOrPrefix);
    // Without a prefix the store is the whole bucket, in which others may keep millions of objects.
    const failures: unknown[] = [];
    for (const root of STORE_ROOTS) await this.eraseBelow(root).catch((error: unknown) => failures.push(error));
    if (failures.length > 0) throw failures[0];
  }

  private async eraseBelow(keyOrPrefix: string): Promise<void> {
    const isPrefix = isStorePrefix(keyOrPrefix);
    const keys = isPrefix ? (await this.list(keyOrPrefix)).filter(isStoreKey) : [keyOrPrefix];
    let hasVersions = false;
    for (const key of keys) {
      const { isVersioned } = await this.repeatably('delete', key, (object) => this.bucket.delete(object));
      hasVersions ||= isVersioned;
    }
    if (!isPrefix && !hasVersions) return;
    // Other keys may begin with the same text as this one.
    const isMeant = (key: string) => (isPrefix ? isStoreKey(key) : key === keyOrPrefix);
    try {
      await this.deleteVersions(`${this.root}${keyOrPrefix}`, ({ key }) => isMeant(key.slice(this.root.length)));
    } catch (error) {
      if (hasVersions || !this.hidesVersions(error)) throw versionsLeft(`${this.location}${keyOrPrefix}`, error);
    }
  }

  async forgetEarlier(key: string): Promise<void> {
    const object = this.at(key);
    try {
      await this.deleteVersions(object, (version) => version.key === object && version.isEarlier);
    } catch (error) {
      if (this.hidesVersions(error)) {
        const { isVersioned } = await this.again('read', key, () => this.bucket.head(object));
        if (!isVersioned) return;
      }
      throw versionsLeft(`${this.location}${key}`, error);
    }
  }

  async list(prefix: string, { after }: ListOptions = {}): Promise<string[]> {
    assertStorePrefix(prefix);
    const { bucket, root } = this;
    const keys = await this.again('list', prefix, () => bucket.list(`${root}${prefix}`, after && `${root}${after}`));
    return keys.map((key) => key.slice(root.length));
  }

  private async deleteVersions(...which: Parameters<Bucket['deleteVersions']>): Promise<void> {
    try {
      await withBackOff(this.location, () => this.bucket.deleteVersions(...which));
    } catch (error) {
      // Storage without versioning has nothing to delete, even if it reports version ids, as Cloudflare R2 does.
      if (this.bucket.refusalOf(error) !== 'unsupported') throw error;
    }
  }

  private async repeatably<T>(action: string, key: string, work: (object: string) => Promise<T>): Promise<T> {
    const object = this.at(key);
    return await this.again(action, key, () => work(object));
  }

  private async again<T>(action: string, key: string, work: () => Promise<T>): Promise<T> {
    for (let left = REPEATS; ; left -= 1) {
      try {
        return await withBackOff(this.location, work);
      } catch (error) {
        if (left === 0 || isThrottled(error)) throw this.failed(action, key, error);
      }
    }
  }

  private at(key: string): string {
    assertStoreKey(key);
    return `${this.root}${key}`;
  }

  /** Whether the storage refuses to list versions. It may have none, or this caller may not see them. */
  private hidesVersions(error: unknown): boolean {
    return this.bucket.refusalOf(error) === 'denied';
  }

  private failed(action: string, key: string, error: unknown): QuorateError {
    const message = `cannot ${action} ${this.location}${key}: ${reasonOf(error)}`;
    return new QuorateError('QRT-STORE', message, privateCaFix(error) ?? this.fixOf(action, error), { cause: error });
  }

  private fixOf(action: string, error: unknown): string {
    if (error instanceof QuorateError && error.code === 'QRT-STORE') return error.fix;
    if (isThrottled(error))
      return 'The storage is unavailable or limits the request rate. Run the command again later.';
    const refusal = this.bucket.refusalOf(error);
    if (refusal === 'region')
      return "The bucket is in another region. Give `quorate store move` the bucket's --region.";
    // A write without a condition has nothing else that a server might not implement.
    if ((refusal === 'encryption' || refusal === 'unsupported') && action === 'write') {
      return 'The storage probably cannot encrypt objects. Give `quorate store move` the option --no-server-side-encryption.';
    }
    return 'Check that the bucket can be reached, and that the credentials may list, read, write and delete there; then run the command again.';
  }
}

function versionsLeft(what: string, cause: unknown): QuorateError {
  return new QuorateError(
    'QRT-STORE-VERSIONS',
    `${what} was deleted or replaced, and its earlier versions are still in the bucket: ${reasonOf(cause)}`,
    'Anybody with access to versions can read them. Allow `s3:ListBucketVersions` and `s3:DeleteObjectVersion` there for the deploying identity (on Azure: the role Storage Blob Data Owner), then run the command again.',
    { cause },
  );
}

function tagOf(etag: string | undefined): string {
  if (etag !== undefined) return etag;
  throw new Error('the storage returned no ETag, which conditional writes need');
}
