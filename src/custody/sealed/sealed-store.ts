import { QuorateError } from '../../schema/index.js';
import { decodeJson, type EnvironmentStore, encodeJson, type StoredValue } from '../../state/index.js';
import { type CustodyEvent, type EntryIn, type SealedEntry, sealedEntry } from './entry.js';
import { transition } from './transition.js';

/**
 * Stores a cluster's unseal or recovery shares, encrypted to their holders. Deploys never need the shares themselves,
 * but must be sure that they are stored. So every write is read back and compared before the next step.
 */
export class SealedStore {
  private readonly dir: string;
  private readonly key: string;

  constructor(
    private readonly store: EnvironmentStore,
    /** Name of the cluster to which the keys belong. */
    readonly cluster: string,
  ) {
    this.dir = `custody/sealed/${cluster}`;
    this.key = `${this.dir}/entry`;
  }

  /** The cluster's entry; undefined before its first initialization. */
  async read(): Promise<SealedEntry | undefined> {
    return this.decode(await this.store.get(this.key));
  }

  /**
   * Applies an event to the entry, durably, and returns the new entry. An event that was applied before writes nothing.
   * The caller holds the operation lock.
   *
   * @throws QuorateError `QRT-CUSTODY-STATE` when the event does not fit the entry, `QRT-CUSTODY-READBACK` when the
   *   store returns something else than was written.
   */
  async apply(event: CustodyEvent, now = Date.now()): Promise<SealedEntry> {
    const present = await this.store.get(this.key);
    const before = this.decode(present);
    const after = transition(this.cluster, before, event, new Date(now).toISOString());
    if (after === before) return after;
    // An archived entry is copied before the entry of the next cluster with this name replaces it.
    if (before?.state === 'archived') await this.copy(before);
    await this.write(this.key, after, present);
    if (after.state === 'archived') await this.copy(after);
    return after;
  }

  /** Entries of earlier clusters with this name. They are never deleted. */
  async archive(): Promise<EntryIn<'archived'>[]> {
    const entries: EntryIn<'archived'>[] = [];
    for (const key of await this.store.list(`${this.dir}/archive/`)) {
      const entry = this.decode(await this.store.get(key));
      if (entry?.state === 'archived') entries.push(entry);
    }
    return entries;
  }

  /** Adds the entry of a cluster whose own store is lost to the archive, where a restore of its snapshot finds it. */
  async addToArchive(entry: EntryIn<'confirmed'>, reason: string): Promise<void> {
    await this.copy({ ...entry, state: 'archived', archived: new Date().toISOString(), reason });
  }

  private async copy(entry: EntryIn<'archived'>): Promise<void> {
    const key = `${this.dir}/archive/${entry.operation}`;
    await this.write(key, entry, await this.store.get(key));
  }

  private async write(key: string, entry: SealedEntry, previous: StoredValue | undefined): Promise<void> {
    const body = encodeJson(entry);
    let cause: unknown;
    try {
      await this.store.put(key, body, previous ? { etag: previous.etag } : { absent: true });
    } catch (error) {
      // The value may have been stored although the answer was lost: reading it back decides.
      cause = error;
    }
    const kept = await this.store.get(key);
    if (kept && Buffer.from(kept.body).equals(body)) return;
    if (cause !== undefined) throw cause;
    throw new QuorateError(
      'QRT-CUSTODY-READBACK',
      `${key} was written to ${this.store.location}, but reading it back gave other content`,
      'Do not continue: keys of this cluster may be kept nowhere else. Repair the store, then run the command again; the node still has the encrypted reply.',
    );
  }

  private decode(value: StoredValue | undefined): SealedEntry | undefined {
    return value && decodeJson(sealedEntry, value.body, this.key);
  }
}
