import { chmod, mkdir, readdir, readFile, rm, stat } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import {
  hexSha256,
  ignoreDotQuorate,
  type LockHolder,
  syncDirectory,
  withFileLock,
  writeFileAtomically,
} from '../lib/index.js';
import { hasCode, QuorateError } from '../schema/index.js';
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
import { isStoreKey } from './store-keys.js';

/** A guard is held for the time of one small write; after this long, something is wrong. */
const PATIENCE_MS = 15_000;
/** Age at which the guard of a process on another host, boot or container is removed. */
const ABANDONED_MS = 10_000;

const fixes: Readonly<Record<string, string>> = {
  EACCES: 'Check who owns the directory; the user who deploys must own it.',
  EPERM: 'Check who owns the directory; the user who deploys must own it.',
  EROFS: 'The file system is mounted read-only; mount it for writing, or move the checkout.',
  ENOSPC: 'Free space on this disk and run the command again.',
  EDQUOT: 'Free space in your quota and run the command again.',
};

/**
 * The environment store as a directory, `.quorate/ENV`: a key is a plain file (0600 in directories 0700), so that what is
 * kept can be read and copied with ordinary tools. Opening costs nothing; directories are made at the first write.
 *
 * @example
 * const store = new DiskStore('.quorate/lab');
 */
export class DiskStore implements EnvironmentStore {
  readonly location: string;

  constructor(root: string) {
    this.location = resolve(root);
  }

  async get(key: string): Promise<StoredValue | undefined> {
    const { path } = this.pathsOf(key);
    try {
      const body = await readFile(path);
      return { body, etag: hexSha256(body) };
    } catch (error) {
      if (hasCode(error, 'ENOENT', 'ENOTDIR', 'EISDIR')) return undefined;
      throw storeError(error, 'read', path);
    }
  }

  async put(key: string, body: Uint8Array, condition?: PutCondition): Promise<string> {
    const { path, dir, guard, temporary } = this.pathsOf(key);
    try {
      await ensurePrivateDir(this.location);
      ignoreDotQuorate(this.location);
      await ensurePrivateDir(dir);
      await withGuard(guard, async () => {
        if (condition !== undefined) {
          const present = (await this.get(key))?.etag;
          const holds = 'absent' in condition ? present === undefined : present === condition.etag;
          if (!holds) throw new StoreConflict(this.location, key, condition);
        }
        await writeFileAtomically(path, body, { draft: temporary });
        await syncDirectory(dir);
      });
    } catch (error) {
      throw storeError(error, 'write', path);
    }
    return hexSha256(body);
  }

  async delete(key: string): Promise<void> {
    const { path, dir, guard, temporary } = this.pathsOf(key);
    try {
      await stat(dir);
      await withGuard(guard, async () => {
        await rm(temporary, { force: true });
        await rm(path, { force: true });
        await syncDirectory(dir);
      });
    } catch (error) {
      if (hasCode(error, 'ENOENT', 'ENOTDIR')) return;
      throw storeError(error, 'write', path);
    }
  }

  async erase(keyOrPrefix: string): Promise<void> {
    const keys = isStorePrefix(keyOrPrefix) ? (await this.list(keyOrPrefix)).filter(isStoreKey) : [keyOrPrefix];
    for (const key of keys) await this.delete(key);
  }

  /** A file has no earlier versions. */
  async forgetEarlier(key: string): Promise<void> {
    assertStoreKey(key);
  }

  async list(prefix: string, { after = '' }: ListOptions = {}): Promise<string[]> {
    assertStorePrefix(prefix);
    const keys: string[] = [];
    await this.collect(prefix, after, keys);
    return keys.sort();
  }

  private async collect(prefix: string, after: string, keys: string[]): Promise<void> {
    for (const entry of await this.entries(prefix)) {
      const key = `${prefix}${entry.name}`;
      if (entry.name.startsWith('.')) continue;
      if (entry.isFile() && key > after) keys.push(key);
      // A directory whose every key sorts before `after` is not opened: following a journal stays cheap as it grows.
      if (entry.isDirectory() && (`${key}/` > after || after.startsWith(`${key}/`))) {
        await this.collect(`${key}/`, after, keys);
      }
    }
  }

  private async entries(prefix: string) {
    const path = join(this.location, prefix);
    try {
      return await readdir(path, { withFileTypes: true });
    } catch (error) {
      if (hasCode(error, 'ENOENT', 'ENOTDIR')) return [];
      throw storeError(error, 'read', path);
    }
  }

  private pathsOf(key: string) {
    assertStoreKey(key);
    const path = join(this.location, key);
    const dir = dirname(path);
    const hidden = join(dir, `.${basename(path)}`);
    return { path, dir, guard: `${hidden}.guard`, temporary: `${hidden}.tmp` };
  }
}

/** Keeps other writers of a key out, which makes compare-and-set atomic on a disk. */
function withGuard(path: string, work: () => Promise<void>): Promise<void> {
  const onWait = (holder: LockHolder | undefined, waitedMs: number) => {
    if (waitedMs <= PATIENCE_MS) return;
    throw new QuorateError(
      'QRT-STORE-BUSY',
      `${path} is held by ${holder ? `process ${holder.pid}` : 'an unknown holder'} for more than ${PATIENCE_MS / 1000} s; a write takes milliseconds`,
      'Check whether that process is stopped or its disk hangs. When you are sure that it is gone, remove the file.',
    );
  };
  return withFileLock(path, { onWait, graceMs: ABANDONED_MS }, work);
}

/**
 * Creates a private directory (0700) and its parents, durably. An existing directory that others may enter is made private.
 */
async function ensurePrivateDir(path: string): Promise<void> {
  const first = await mkdir(path, { recursive: true, mode: 0o700 });
  if (first !== undefined) {
    for (let at = path; at !== dirname(first); at = dirname(at)) await syncDirectory(dirname(at));
    return;
  }
  const { mode } = await stat(path);
  if ((mode & 0o077) !== 0) await chmod(path, mode & 0o700);
}

/** A failed file operation as operators read it: path and reason, never content. Other errors pass unchanged. */
function storeError(error: unknown, action: 'read' | 'write', path: string): unknown {
  if (error instanceof QuorateError || !(error instanceof Error) || !('code' in error)) return error;
  const code = String(error.code);
  return new QuorateError(
    'QRT-STORE',
    `cannot ${action} ${path}: ${code}`,
    fixes[code] ?? 'Check the directory and its disk, then run the command again.',
    { cause: error },
  );
}
