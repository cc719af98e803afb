import { buffer } from 'node:stream/consumers';
import { storageCredentials } from '../custody/index.js';
import { mapLimited } from '../lib/index.js';
import { type Bucket, openBucket, putAuditFile, withOriginals } from '../object-storage/index.js';
import {
  AUDIT_ARCHIVE_DIR,
  AUDIT_RETENTION_DAYS,
  type AuditFile,
  type AuditFileName,
  auditNameAt,
  parseAuditName,
  reasonOf,
  type SnapshotStorage,
} from '../schema/index.js';
import type { EnvironmentStore } from '../state/index.js';
import { type AuditDirectory, throughLogin } from './backup-login.js';
import type { Environment } from './environment.js';
import { STORAGE_TOKENS } from './open-store.js';

const STORE_DIR = 'history/audit/';
const ATTEMPTS = 3;
const DAY_MS = 86_400_000;

/** A file of the archive, which is downloaded only on demand. */
export interface ArchivedFile extends AuditFileName {
  readonly name: string;
  /** The same for all files of a place, which it reads best in groups. */
  readonly source: Pick<AuditDirectory, 'read'>;
}

/** One of the two places in which an environment's audit log outlives its nodes. */
export interface AuditPlace {
  /** For messages. */
  readonly location: string;
  /** The environment's files that have entries from this time on, in milliseconds since 1970. */
  list(since: number): Promise<ArchivedFile[]>;
  /** Can be repeated. */
  add(file: AuditFile): Promise<void>;
}

/** The archive of an environment's audit log. Close it after use. */
export class AuditArchive {
  /** Beside the copies of the snapshots; null without any. The storage itself expires the files. */
  readonly storage: AuditPlace | null = null;
  /** Has what a deploy saved from machines before it destroyed them, if the storage did not take it. */
  readonly store: AuditPlace;
  readonly #bucket: Bucket | undefined;

  constructor(
    private readonly environment: Pick<Environment, 'name' | 'store' | 'working' | 'paths'>,
    storage: SnapshotStorage | null,
  ) {
    const { store, working } = environment;
    this.store = this.#place(store.location, async () => inStore(store));
    if (storage === null) return;
    const credentials = async () => (await storageCredentials(working, storage)) ?? '';
    const bucket = openBucket(storage, ATTEMPTS, storage.service ? STORAGE_TOKENS[storage.service] : credentials);
    const open = async () =>
      (storage.sftp && (await throughLogin(environment, storage.sftp))) ?? inBucket(bucket, storage);
    this.#bucket = bucket;
    this.storage = this.#place(`${bucket.url}${storage.prefix}${AUDIT_ARCHIVE_DIR}`, open);
  }

  /** Deletes the store's files whose retention has ended. @returns the names of the others */
  async pruneStore(now: number): Promise<ReadonlySet<string>> {
    const kept = new Set<string>();
    for (const { name, last } of await this.store.list(0)) {
      if (now - last <= AUDIT_RETENTION_DAYS * DAY_MS) kept.add(name);
      else await this.environment.store.delete(`${STORE_DIR}${name}`);
    }
    return kept;
  }

  async close(): Promise<void> {
    await this.#bucket?.close();
  }

  #place(location: string, open: () => Promise<AuditDirectory>): AuditPlace {
    let opened: Promise<AuditDirectory> | undefined;
    const directory = () => {
      opened ??= open();
      return opened;
    };
    const list = async (since: number) => {
      const dir = await directory();
      return (await dir.list(auditNameAt(since))).flatMap((name) => {
        const parsed = parseAuditName(name);
        return parsed?.environment === this.environment.name ? [{ ...parsed, name, source: dir }] : [];
      });
    };
    return { location, list, add: async (file) => await (await directory()).add(file) };
  }
}

function inStore(store: EnvironmentStore): AuditDirectory {
  return {
    list: async (after) =>
      (await store.list(STORE_DIR, { after: `${STORE_DIR}${after}` })).map((key) => key.slice(STORE_DIR.length)),
    read: eachBy(async (name) => {
      const value = await store.get(`${STORE_DIR}${name}`);
      if (value === undefined) throw new Error('it was deleted');
      return value.body;
    }),
    add: async ({ name, body }) => void (await store.put(`${STORE_DIR}${name}`, body)),
  };
}

function inBucket(bucket: Bucket, { prefix }: SnapshotStorage): AuditDirectory {
  const dir = `${prefix}${AUDIT_ARCHIVE_DIR}`;
  const originals = withOriginals(bucket);
  return {
    list: async (after) => (await originals.list(dir, `${dir}${after}`)).map((key) => key.slice(dir.length)),
    read: eachBy(async (name) => await buffer((await originals.get(`${dir}${name}`)).body)),
    add: (file) => putAuditFile(bucket, prefix, file),
  };
}

function eachBy(read: (name: string) => Promise<Uint8Array>): AuditDirectory['read'] {
  return (names) => mapLimited(names, (name) => read(name).catch((error: unknown) => new Error(reasonOf(error))));
}
