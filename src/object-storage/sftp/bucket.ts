import { createReadStream } from 'node:fs';
import { posix } from 'node:path';
import type { Stats } from 'ssh2';
import { hexSha256 } from '../../lib/checksum.js';
import type { RemoteDir } from '../../protocol/index.js';
import {
  type Bucket,
  type Condition,
  type Credentials,
  inByteOrder,
  type Refusal,
  type UploadedFile,
} from '../bucket.js';
import { SftpConnection, STATUS, statusOf } from './connection.js';
import {
  type Content,
  entriesOf,
  FileExists,
  isDraft,
  PART_BYTES,
  readFile,
  removeFile,
  statOf,
  writeFile,
} from './files.js';

class NoTags extends Error {}
class NoObject extends Error {}

/** The status of everything that has none of its own. */
const FAILURE = 4;
/** No key has more directories. A client could nest them until the server cannot list them. */
const DEEPEST = 8;

/** Whether not even its owner may read it. No upload has such a mode, and one that is planted must not stop a restore. */
function isLockedAway(attrs: Stats): boolean {
  const needed = attrs.isDirectory() ? 0o500 : 0o400;
  return (attrs.isDirectory() || attrs.isFile()) && (attrs.mode & needed) !== needed;
}

/**
 * A directory on another host, reached by SFTP; an object is a file. Files have no tags and no versions, so it cannot
 * replace one on a condition, and cannot hold an environment's store.
 */
export class SftpBucket implements Bucket {
  readonly url: string;
  #connection: Promise<SftpConnection> | undefined;

  /**
   * @param privateKey of the user, as OpenSSH writes it
   * @param silenceMs after which a server that says nothing is given up. @default a minute
   */
  constructor(
    private readonly config: RemoteDir,
    private readonly privateKey: Credentials,
    private readonly silenceMs?: number,
  ) {
    const { user, host, port, folder } = config;
    this.url = `sftp://${user}@${host}:${port}${posix.join(folder, '/')}`;
  }

  async get(key: string): ReturnType<Bucket['get']> {
    const body = await readFile(await this.#open(), this.#pathOf(key)).catch((error: unknown) => {
      throw statusOf(error) === STATUS.noSuchFile ? new NoObject(`there is no ${key}`) : error;
    });
    return { body, etag: undefined };
  }

  async head(key: string): ReturnType<Bucket['head']> {
    const found = await statOf(await this.#open(), this.#pathOf(key));
    if (found === undefined) throw new NoObject(`there is no ${key}`);
    return { size: found.size, isVersioned: false };
  }

  async put(key: string, body: Uint8Array, condition?: Condition): Promise<undefined> {
    const sha256 = hexSha256(body);
    await this.#write(key, { open: () => [body], sha256 }, condition);
  }

  async upload(key: string, { path, sha256 }: UploadedFile, condition?: Condition): Promise<void> {
    await this.#write(key, { open: () => createReadStream(path, { highWaterMark: PART_BYTES }), sha256 }, condition);
  }

  async delete(key: string): ReturnType<Bucket['delete']> {
    await removeFile(await this.#open(), this.#pathOf(key));
    return { isVersioned: false };
  }

  async deleteVersions(prefix: string, isChosen: Parameters<Bucket['deleteVersions']>[1]): Promise<void> {
    for (const key of await this.list(prefix)) if (isChosen({ key, isEarlier: false })) await this.delete(key);
  }

  async list(prefix: string, after = ''): Promise<string[]> {
    const connection = await this.#open();
    const keys: string[] = [];
    const collect = async (dir: string): Promise<void> => {
      for (const { filename, attrs } of await entriesOf(connection, this.#pathOf(dir))) {
        const key = `${dir}${filename}`;
        if (!key.startsWith(prefix) || isDraft(filename)) continue;
        if (isLockedAway(attrs) || key.split('/').length > DEEPEST) continue;
        if (attrs.isDirectory()) await collect(`${key}/`);
        else keys.push(key);
      }
    };
    await collect(prefix.slice(0, prefix.lastIndexOf('/') + 1));
    return inByteOrder(keys, after);
  }

  refusalOf(error: unknown): Refusal | undefined {
    if (error instanceof NoObject) return 'no-object';
    if (error instanceof FileExists) return 'condition';
    if (error instanceof NoTags) return 'unsupported';
    return statusOf(error) === STATUS.denied ? 'denied' : undefined;
  }

  async close(): Promise<void> {
    const connection = this.#connection;
    this.#connection = undefined;
    (await connection?.catch(() => undefined))?.close();
  }

  async #write(key: string, content: Content, condition: Condition | undefined): Promise<void> {
    if (condition && 'etag' in condition) throw new NoTags('SFTP cannot replace a file on a condition');
    const [connection, path] = [await this.#open(), this.#pathOf(key)];
    const names = key.split('/').slice(0, -1);
    for (const [depth] of names.entries()) {
      const dir = this.#pathOf(names.slice(0, depth + 1).join('/'));
      await connection
        .ask((sftp, done) => sftp.mkdir(dir, { mode: 0o700 }, done))
        .catch(async (error: unknown) => {
          if (!(await statOf(connection, dir))) throw error;
        });
    }
    await writeFile(connection, path, content, condition === undefined).catch((error: unknown) => {
      throw statusOf(error) === FAILURE ? new Error('the host only says "Failure", as when its disk is full') : error;
    });
  }

  #pathOf(key: string): string {
    if (key.split('/').includes('..')) throw new Error(`the key ${key} leads out of the directory`);
    return posix.join(this.config.folder, key);
  }

  /** All calls share one connection; one that has ended is replaced. */
  #open(): Promise<SftpConnection> {
    const last = this.#connection?.catch(() => undefined) ?? Promise.resolve(undefined);
    this.#connection = last.then((connection) => (connection?.isOpen ? connection : this.#connect()));
    return this.#connection;
  }

  async #connect(): Promise<SftpConnection> {
    const { folder, host } = this.config;
    const connection = await SftpConnection.open(this.config, await this.privateKey(), this.silenceMs);
    try {
      // A directory that is missing, for example because its disk is not mounted, must never look like an empty one.
      if ((await statOf(connection, folder))?.isDirectory()) return connection;
      throw new Error(`there is no directory ${folder} on ${host}; create it there`);
    } catch (error) {
      connection.close();
      throw error;
    }
  }
}
