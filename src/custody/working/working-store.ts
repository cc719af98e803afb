import { randomBytes } from 'node:crypto';
import type * as z from 'zod';
import { hasCode, QuorateError, reasonOf } from '../../schema/index.js';
import { decodeJson, type EnvironmentStore, encodeJson, StoreConflict } from '../../state/index.js';

const DIR = 'working';
const PROBE = `${DIR}/check-`;

/**
 * Stores the secrets that deploys use without people: CA keys, operator identities, the bootstrap key. These secrets
 * are enough to operate the cluster, so only the deploying user or role may read the store. It never contains unseal
 * shares, except in a lab, where it has the key to which they are encrypted.
 */
export class WorkingStore {
  constructor(private readonly store: EnvironmentStore) {}

  /** Where the store is, for messages. */
  get location(): string {
    return this.store.location;
  }

  /**
   * Checks that secrets can be written, read back and deleted, before anything is created that depends on it.
   *
   * @param asked with `erases: true`, deleting must also remove earlier versions. The initialization of a cluster needs
   *   that, because no version of the key to its root token may remain. @default earlier versions may remain, as they
   *   may in environments that exist already
   * @throws QuorateError `QRT-WORKING-STORE`
   */
  async check({ erases = false }: { readonly erases?: boolean } = {}): Promise<void> {
    const key = `${PROBE}${randomBytes(4).toString('hex')}`;
    const probe = randomBytes(32);
    try {
      await this.store.put(key, probe, { absent: true });
      const value = await this.store.get(key);
      await this.store.erase(key).catch((error: unknown) => {
        if (erases || !hasCode(error, 'QRT-STORE-VERSIONS')) throw error;
      });
      if (!value || !probe.equals(value.body)) throw new Error('reading it back gave other content');
      if (await this.store.get(key)) throw new Error('what was deleted is still there');
    } catch (error) {
      throw new QuorateError(
        'QRT-WORKING-STORE',
        `the credential store at ${this.location} cannot be used: ${reasonOf(error)}; expected to write, read back and delete a probe`,
        `Nothing was changed. ${error instanceof QuorateError ? error.fix : 'Give the deploying identity access to it, then run the command again.'}`,
        { cause: error },
      );
    }
  }

  /** The document with this name; undefined if there is none. */
  async read<T>(name: string, schema: z.ZodType<T>): Promise<T | undefined> {
    const value = await this.store.get(keyOf(name));
    if (value && isTombstone(value.body)) throw movedError(this.location);
    return value && decodeJson(schema, value.body, keyOf(name));
  }

  /** Returns the document with this name, created by `make` if there is none. Concurrent callers get the same one. */
  async ensure<T>(name: string, schema: z.ZodType<T>, make: () => Promise<T>): Promise<T> {
    const present = await this.read(name, schema);
    if (present !== undefined) return present;
    try {
      await this.store.put(keyOf(name), encodeJson(await make()), { absent: true });
    } catch (error) {
      if (!(error instanceof StoreConflict)) throw error;
    }
    const kept = await this.read(name, schema);
    if (kept !== undefined) return kept;
    throw new QuorateError(
      'QRT-WORKING-STORE',
      `${keyOf(name)} was written to ${this.location} and does not exist`,
      'Check that nothing else deletes from this store, then run the command again.',
    );
  }

  /** Writes the document and replaces any earlier one. */
  async write(name: string, document: unknown): Promise<void> {
    await this.store.put(keyOf(name), encodeJson(document));
  }

  /** Deletes earlier versions of the document: keys that were replaced must not outlive that. */
  async forgetEarlier(name: string): Promise<void> {
    await this.store.forgetEarlier(keyOf(name));
  }

  /** Deletes the document with its earlier versions, and checks that it is gone. */
  async delete(name: string): Promise<void> {
    await this.store.erase(keyOf(name));
    if ((await this.store.get(keyOf(name))) === undefined) return;
    throw new QuorateError(
      'QRT-WORKING-STORE',
      `${keyOf(name)} was deleted from ${this.location} and is still there`,
      'Delete it manually: it holds a secret that is no longer needed.',
    );
  }
}

/**
 * Replaces the CAs in a store that was moved. Checkouts that still use the old location, with any release, then stop and
 * create no new CAs there.
 */
export const TOMBSTONE = Buffer.from('{ "moved": true }\n');

function isTombstone(body: Uint8Array): boolean {
  return TOMBSTONE.equals(body);
}

export function movedError(location: string): QuorateError {
  return new QuorateError(
    'QRT-STORE-MOVED',
    `the environment's store was moved away from ${location}; what is left there is out of date`,
    'Pull the `cdktf.json` that has its new location. If the move was interrupted, run `quorate store move` with the name of the environment again, on the computer that started it.',
  );
}

/** Whether a key was left behind by a {@link WorkingStore.check} that was killed. */
export function isProbe(key: string): boolean {
  return key.startsWith(PROBE);
}

function keyOf(name: string): string {
  return `${DIR}/${name}`;
}
