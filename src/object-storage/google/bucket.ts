import { createHash, randomBytes } from 'node:crypto';
import { createReadStream } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { Readable } from 'node:stream';
import { json } from 'node:stream/consumers';
import * as z from 'zod';
import { isRefusal, WebRefusal, type WebRequest, webRequest } from '../../lib/web-request.js';
import {
  type Bucket,
  type CloudConfig,
  type Condition,
  type Credentials,
  inByteOrder,
  type Refusal,
  type UploadedFile,
} from '../bucket.js';

const object = z.object({
  name: z.string(),
  generation: z.string(),
  size: z.coerce.number(),
  timeDeleted: z.string().optional(),
});
const page = z.object({
  kind: z.literal('storage#objects'),
  items: z.array(object).default([]),
  nextPageToken: z.string().optional(),
});

type Query = Readonly<Record<string, string>>;

/** What is written, and its MD5 as base64, by which the storage checks it. */
interface Content {
  readonly read: () => AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
  readonly size: number;
  readonly md5Hash: string;
}

/** A bucket of Google Cloud Storage. An object's tag is its generation. */
export class GoogleBucket implements Bucket {
  readonly url: string;

  /** @param token returns an access token */
  constructor(
    private readonly config: CloudConfig,
    private readonly attempts: number,
    private readonly token: Credentials,
  ) {
    this.url = `gs://${config.bucket}/`;
  }

  async get(key: string): ReturnType<Bucket['get']> {
    const body = await this.#ask(this.#at(key), { alt: 'media' });
    return { body, etag: body.headers['x-goog-generation']?.toString() };
  }

  /** Only the bucket's settings say whether it keeps versions. Listing them takes no further permission. */
  async head(key: string): ReturnType<Bucket['head']> {
    return { size: object.parse(await json(await this.#ask(this.#at(key)))).size, isVersioned: true };
  }

  async put(key: string, body: Uint8Array, condition?: Condition): Promise<string | undefined> {
    const md5Hash = createHash('md5').update(body).digest('base64');
    return await this.#write(key, { read: () => [body], size: body.length, md5Hash }, condition, this.attempts);
  }

  /** One request takes the largest object. */
  async upload(key: string, { path, size, sha256 }: UploadedFile, condition?: Condition): Promise<void> {
    const [md5, whole] = [createHash('md5'), createHash('sha256')];
    for await (const part of createReadStream(path)) for (const hash of [md5, whole]) hash.update(part);
    if (whole.digest('hex') !== sha256) throw new Error(`${path} does not have the checksum ${sha256}`);
    await this.#write(key, { read: () => createReadStream(path), size, md5Hash: md5.digest('base64') }, condition, 1);
  }

  async delete(key: string): ReturnType<Bucket['delete']> {
    await this.#delete(key, {});
    return { isVersioned: true };
  }

  async deleteVersions(prefix: string, isChosen: Parameters<Bucket['deleteVersions']>[1]): Promise<void> {
    for (const { name: key, generation, timeDeleted } of await this.#listed({ prefix, versions: 'true' })) {
      if (isChosen({ key, isEarlier: timeDeleted !== undefined })) await this.#delete(key, { generation });
    }
  }

  async list(prefix: string, after?: string): Promise<string[]> {
    const found = await this.#listed({ prefix, ...(after && { startOffset: after }) });
    return inByteOrder(
      found.map(({ name }) => name),
      after,
    );
  }

  refusalOf(error: unknown): Refusal | undefined {
    // A missing bucket has the same status, and must never look like an empty one.
    if (isRefusal(error, 404)) return error.said.startsWith('No such object') ? 'no-object' : undefined;
    if (isRefusal(error, 412)) return 'condition';
    return isRefusal(error, 401, 403) ? 'denied' : undefined;
  }

  /** Idle connections keep no process alive. */
  async close(): Promise<void> {}

  async #write(
    name: string,
    { read, size, md5Hash }: Content,
    only: Condition | undefined,
    attempts: number,
  ): Promise<string> {
    const boundary = randomBytes(16).toString('hex');
    const part = (type: string) => `--${boundary}\r\ncontent-type: application/${type}\r\n\r\n`;
    const before = Buffer.from(`${part('json')}${JSON.stringify({ name, md5Hash })}\r\n${part('octet-stream')}`);
    const after = Buffer.from(`\r\n--${boundary}--\r\n`);
    async function* parts() {
      yield before;
      yield* read();
      yield after;
    }
    const headers = {
      'content-type': `multipart/related; boundary=${boundary}`,
      'content-length': String(before.length + size + after.length),
    };
    const query = { uploadType: 'multipart', ...(only && { ifGenerationMatch: 'absent' in only ? '0' : only.etag }) };
    const asked = { method: 'POST', headers, body: () => Readable.from(parts()), attempts };
    try {
      return object.parse(await json(await this.#ask(`upload/${this.#objects}`, query, asked))).generation;
    } catch (error) {
      // Replacing takes the permission to delete, which nodes lack, and a retention policy forbids it to all.
      const isTaken = isRefusal(error, 403) && only && 'absent' in only && (await this.head(name).catch(() => null));
      throw isTaken ? new WebRefusal(412, '', 'the object exists', `${this.url}${name}`) : error;
    }
  }

  async #delete(key: string, query: Query): Promise<void> {
    try {
      (await this.#ask(this.#at(key), query, { method: 'DELETE' })).resume();
    } catch (error) {
      if (this.refusalOf(error) !== 'no-object') throw error;
    }
  }

  async #listed(query: Query): Promise<z.infer<typeof object>[]> {
    const { items, nextPageToken: pageToken } = page.parse(await json(await this.#ask(this.#objects, query)));
    return pageToken ? [...items, ...(await this.#listed({ ...query, pageToken }))] : items;
  }

  get #objects(): string {
    return `storage/v1/b/${this.config.bucket}/o`;
  }

  #at(key: string): string {
    return `${this.#objects}/${encodeURIComponent(key)}`;
  }

  async #ask(
    path: string,
    query: Query = {},
    { headers, ...asked }: Omit<WebRequest, 'url'> = {},
  ): Promise<IncomingMessage> {
    const url = `${this.config.endpoint}/${path}?${new URLSearchParams(query)}`;
    const authorization = `Bearer ${await this.token()}`;
    return await webRequest({ attempts: this.attempts, ...asked, url, headers: { authorization, ...headers } });
  }
}
