import { createHash } from 'node:crypto';
import { chmod, mkdir, open, readdir, readFile, rename, rm, stat } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { withGuard } from './disk-guard.js';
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
import { hasCode, storeError } from './fs-error.js';
import { isStoreKey } from './store-keys.js';

/**
 * The environment store as a folder, `.quorate/ENV`: a key is a plain file (0600 in folders 0700), so that what is
 * kept can be read and copied with ordinary tools. Opening costs nothing; folders are made at the first write.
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
    const { path } = this.place(key);
    try {
      const body = await readFile(path);
      return { body, etag: etagOf(body) };
    } catch (error) {
      if (hasCode(error, 'ENOENT', 'ENOTDIR', 'EISDIR')) return undefined;
      throw storeError(error, 'read', path);
    }
  }

  async put(key: string, body: Uint8Array, condition?: PutCondition): Promise<string> {
    const { path, folder, guard, temporary } = this.place(key);
    try {
      await ensurePrivateFolder(this.location);
      await ensurePrivateFolder(folder);
      await withGuard(guard, async () => {
        if (condition !== undefined) {
          const present = (await this.get(key))?.etag;
          const holds = 'absent' in condition ? present === undefined : present === condition.etag;
          if (!holds) throw new StoreConflict(this.location, key, condition);
        }
        await replaceFile(path, temporary, body);
      });
    } catch (error) {
      throw storeError(error, 'write', path);
    }
    return etagOf(body);
  }

  async delete(key: string): Promise<void> {
    const { path, folder, guard, temporary } = this.place(key);
    try {
      await stat(folder);
      await withGuard(guard, async () => {
        await rm(temporary, { force: true });
        await rm(path, { force: true });
        await syncFolder(folder);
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
      // A folder whose every key sorts before `after` is not opened: following a journal stays cheap as it grows.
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

  private place(key: string) {
    assertStoreKey(key);
    const path = join(this.location, key);
    const folder = dirname(path);
    const hidden = join(folder, `.${basename(path)}`);
    return { path, folder, guard: `${hidden}.guard`, temporary: `${hidden}.tmp` };
  }
}

function etagOf(body: Uint8Array): string {
  return createHash('sha256').update(body).digest('hex');
}

/** Makes a change of names in the folder survive a power loss. */
async function syncFolder(path: string): Promise<void> {
  const handle = await open(path, 'r');
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}

/**
 * Creates a private folder (0700) and its parents, durably. An existing folder that others may enter is made private.
 */
async function ensurePrivateFolder(path: string): Promise<void> {
  const first = await mkdir(path, { recursive: true, mode: 0o700 });
  if (first !== undefined) {
    for (let at = path; at !== dirname(first); at = dirname(at)) await syncFolder(dirname(at));
    return;
  }
  const { mode } = await stat(path);
  if ((mode & 0o077) !== 0) await chmod(path, mode & 0o700);
}

/**
 * Replaces a file (0600) so that readers see either the old or the new content, also after a power loss. Only one
 * writer may call this at a time: `temporary` is a fixed name, so that the next writer replaces what a killed one left
 * behind.
 */
async function replaceFile(path: string, temporary: string, body: Uint8Array): Promise<void> {
  const handle = await open(temporary, 'w', 0o600);
  try {
    await handle.chmod(0o600);
    await handle.writeFile(body);
    await handle.sync();
  } finally {
    await handle.close();
  }
  await rename(temporary, path);
  await syncFolder(dirname(path));
}
