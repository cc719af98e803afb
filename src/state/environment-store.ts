import type * as z from 'zod';
import { tryParseJson } from '../lib/index.js';
import { QuorateError, upgradeDocument } from '../schema/index.js';
import { isStoreKey, STORE_ROOTS } from './store-keys.js';

/** A value as the store holds it. */
export interface StoredValue {
  readonly body: Uint8Array;
  /** Names this value for {@link PutCondition}. Opaque; equal bytes may have equal tags. */
  readonly etag: string;
}

/** `absent` is `If-None-Match: *`; `etag` is `If-Match`. */
export type PutCondition = { readonly absent: true } | { readonly etag: string };

/** Restricts a listing to keys that sort after `after` (which need not exist). */
export interface ListOptions {
  readonly after?: string;
}

/**
 * Where an environment keeps what operators share: lock, journal, custody, reports.
 *
 * The contract is what both a directory and an object store with conditional writes can give, and no more: there is no
 * rename, no append, no transaction over two keys, and no delete with a condition. Everything built on it (lease,
 * journal, custody entry) changes one key at a time by compare-and-set.
 *
 * Keys are slash paths ({@link assertStoreKey}). A key is never also the directory of another key.
 */
export interface EnvironmentStore {
  /** Where this store is, for messages: a path or a URL. Never holds a secret. */
  readonly location: string;

  /** The value under the key, or undefined. Sees every put that was answered before it was called. */
  get(key: string): Promise<StoredValue | undefined>;

  /**
   * Writes the value, durable once answered, and returns its tag. Readers see the old or the new value, nothing else.
   * A put that throws anything but {@link StoreConflict} may have happened all the same (a lost reply): read it back.
   *
   * @throws StoreConflict when the condition does not hold; nothing is changed.
   */
  put(key: string, body: Uint8Array, condition?: PutCondition): Promise<string>;

  /** Removes the key; a key that is not there is no error. Storage with versions keeps what the key held. */
  delete(key: string): Promise<void>;

  /**
   * Deletes a key, or what Quorate keeps below a directory (a prefix as for {@link list}), with all earlier versions. Other
   * keys below it are somebody else's and stay (`isStoreKey`). Can be repeated.
   *
   * @throws QuorateError `QRT-STORE-VERSIONS` when the storage keeps versions that may not be deleted; the present
   * values are deleted all the same.
   */
  erase(keyOrPrefix: string): Promise<void>;

  /**
   * Deletes the earlier versions of a key, which may hold what was replaced on purpose, and keeps the current value. Can
   * be repeated.
   *
   * @throws QuorateError `QRT-STORE-VERSIONS` when the storage keeps versions that may not be deleted
   */
  forgetEarlier(key: string): Promise<void>;

  /**
   * Keys below a directory (`prefix` ends with a slash, or is empty for all), in byte order.
   * A key put or deleted while the listing runs may or may not be in it.
   */
  list(prefix: string, options?: ListOptions): Promise<string[]>;
}

/** Error codes with which AWS, and services like it, refuse a caller who is authenticated. */
const DENIALS = ['AccessDenied', 'AccessDeniedException', 'Forbidden'];

/** Whether the store denied access to this caller. A planning job, for example, may read only a part of the store. */
export function isDenied(error: unknown): boolean {
  for (let cause = error; cause instanceof Error; cause = cause.cause) if (DENIALS.includes(cause.name)) return true;
  return false;
}

/** The condition of a put did not hold: another writer was faster. */
export class StoreConflict extends QuorateError {
  constructor(location: string, key: string, condition: PutCondition) {
    const expected = 'absent' in condition ? 'no value' : 'the value that was read before';
    super(
      'QRT-STORE-CONFLICT',
      `${key} in ${location} was changed by someone else: expected ${expected}`,
      'Run the command again; it reads the current value first.',
    );
  }
}

const segment = /^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$/;

/**
 * Checks that a key is one that every store can hold: segments of letters, digits, dot, underscore and dash, none
 * beginning with a dot, joined by single slashes. So no key leaves its root, and stores may keep dot files of their own.
 *
 * @throws Error naming the key.
 */
export function assertStoreKey(key: string): void {
  if (!key.split('/').every((part) => segment.test(part))) {
    throw new Error(`not a store key: ${JSON.stringify(key)}; expected segments like "custody/sealed/vault"`);
  }
}

/**
 * Checks the prefix of a listing: empty, or a key with a slash at its end.
 *
 * @throws Error naming the prefix.
 */
export function assertStorePrefix(prefix: string): void {
  if (prefix === '') return;
  if (!prefix.endsWith('/')) throw new Error(`a prefix ends with a slash, got ${JSON.stringify(prefix)}`);
  assertStoreKey(prefix.slice(0, -1));
}

/** Whether this is the prefix of a directory, or of everything, and not a key. @throws Error when it is neither. */
export function isStorePrefix(keyOrPrefix: string): boolean {
  const isPrefix = keyOrPrefix === '' || keyOrPrefix.endsWith('/');
  if (isPrefix) assertStorePrefix(keyOrPrefix);
  else assertStoreKey(keyOrPrefix);
  return isPrefix;
}

/** The keys of all documents that Quorate keeps in the store. Whatever else is in the same location is left out. */
export async function listDocuments(store: EnvironmentStore): Promise<readonly string[]> {
  const found = STORE_ROOTS.map(async (root) => {
    if (root.endsWith('/')) return await store.list(root);
    return (await store.get(root)) ? [root] : [];
  });
  return (await Promise.all(found)).flat().filter(isStoreKey);
}

/** The JSON document under a key; undefined when there is none. @throws QuorateError `QRT-STORE-CORRUPT` */
export async function readDocument<T>(store: EnvironmentStore, key: string, schema: z.ZodType<T>) {
  const value = await store.get(key);
  return value && decodeJson(schema, value.body, key);
}

/** The documents below a prefix, in the order of their keys. */
export async function readDocuments<T>(store: EnvironmentStore, prefix: string, schema: z.ZodType<T>): Promise<T[]> {
  const documents: T[] = [];
  for (const key of await store.list(prefix)) {
    const document = await readDocument(store, key, schema);
    if (document !== undefined) documents.push(document);
  }
  return documents;
}

/** A value as bytes for a store: indented, because people read these files. */
export function encodeJson(value: unknown): Uint8Array {
  return Buffer.from(`${JSON.stringify(value, null, 2)}\n`);
}

/**
 * Parses stored bytes of any release into the current form. Parsers quote what they read, and stores hold secrets, so
 * the error names the key and the fields only.
 *
 * @param key selects the migrations
 * @throws QuorateError `QRT-STORE-CORRUPT`; `QRT-OLDER-QUORATE` when a newer Quorate wrote it
 */
export function decodeJson<T>(schema: z.ZodType<T>, body: Uint8Array, key: string): T {
  const parsed = tryParseJson(Buffer.from(body).toString('utf8'));
  if (parsed === undefined) throw corrupt(key, 'it is not JSON');
  const result = schema.safeParse(upgradeDocument(key, parsed));
  if (result.success) return result.data;
  const fields = [...new Set(result.error.issues.map((issue) => issue.path.join('.') || '(top)'))];
  throw corrupt(key, `these fields are not as expected: ${fields.join(', ')}`);
}

function corrupt(key: string, reason: string): QuorateError {
  return new QuorateError(
    'QRT-STORE-CORRUPT',
    `${key} in the environment store cannot be understood: ${reason}`,
    'It was changed manually or damaged. Restore it from a copy; do not delete it before you know what it held.',
  );
}
