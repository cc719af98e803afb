import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import path from 'node:path';
import { buffer } from 'node:stream/consumers';
import { onTestFinished } from 'vitest';
import { type StoreBucket, storeBucket } from '../../../src/schema/index.js';
import { temporaryDir } from './temporary-dir.js';

interface Version {
  readonly key: string;
  readonly id: string;
  /** Null for a delete marker. */
  readonly body: Buffer | null;
}

const BUCKET = 'acme';

/** Whether the condition of a write holds. */
function holds({ headers }: IncomingMessage, present: Version | undefined): boolean {
  const etag = present?.body ? `"${present.id}"` : undefined;
  return headers['if-none-match'] ? etag === undefined : (headers['if-match'] ?? etag) === etag;
}

/**
 * The calls of S3 that stores use, on one versioned bucket, without pages. The emulator has the rest,
 * and takes a minute to install.
 */
export class VersionedBucket {
  /** Whether it refuses to list and to delete versions. */
  keepsVersions = false;
  /** Newest first. */
  #versions: Version[] = [];
  #url = '';
  #credentials = '';

  static async open(): Promise<VersionedBucket> {
    const bucket = new VersionedBucket();
    const server = createServer((request, response) => void bucket.#answer(request, response));
    await new Promise<void>((listening) => server.listen(0, '127.0.0.1', listening));
    onTestFinished(() => void server.close().closeAllConnections());
    bucket.#url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    bucket.#credentials = path.join(await temporaryDir(), 'credentials');
    writeFileSync(bucket.#credentials, '[default]\naws_access_key_id = tests\naws_secret_access_key = tests\n');
    return bucket;
  }

  /** What `cdktf.json` has of a store in this bucket. */
  entry(more: Partial<StoreBucket> = {}) {
    return { bucket: BUCKET, region: 'eu-west-1', endpoint: this.#url, credentials_file: this.#credentials, ...more };
  }

  location(more: Partial<StoreBucket> = {}): StoreBucket {
    return storeBucket.parse(this.entry(more));
  }

  put(...keys: readonly string[]): void {
    for (const key of keys) this.#versions.unshift({ key, id: randomUUID(), body: Buffer.from(key) });
  }

  /** Texts of all versions of a key, newest first. */
  valuesOf(key: string): readonly string[] {
    return this.#versions.flatMap((version) => (version.key === key && version.body ? [`${version.body}`] : []));
  }

  /** Keys of which any version is left, deleted ones included. */
  get keys(): readonly string[] {
    return [...new Set(this.#versions.map(({ key }) => key))].sort();
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { pathname, searchParams: query } = new URL(request.url ?? '', this.#url);
    const key = decodeURIComponent(pathname.slice(BUCKET.length + 2));
    const body = await buffer(request);
    const present = this.#versions.find((version) => version.key === key);
    if (this.keepsVersions && (query.has('versions') || query.has('versionId'))) {
      response.writeHead(403).end('<Error><Code>AccessDenied</Code></Error>');
    } else if (request.method === 'HEAD') {
      response
        .writeHead(present?.body ? 200 : 404, { etag: `"${present?.id}"`, 'x-amz-version-id': present?.id ?? '' })
        .end();
    } else if (request.method === 'GET' && key === '') {
      const prefix = query.get('prefix') ?? '';
      response.end(query.has('versions') ? this.#allBelow(prefix) : this.#presentBelow(prefix));
    } else if (request.method === 'GET') {
      if (present?.body) response.writeHead(200, { etag: `"${present.id}"` }).end(present.body);
      else response.writeHead(404).end('<Error><Code>NoSuchKey</Code></Error>');
    } else if (request.method === 'PUT' && !holds(request, present)) {
      response.writeHead(412).end('<Error><Code>PreconditionFailed</Code></Error>');
    } else if (request.method === 'PUT') {
      const id = randomUUID();
      this.#versions.unshift({ key, id, body });
      response.writeHead(200, { etag: `"${id}"` }).end();
    } else {
      const version = query.get('versionId');
      if (version) this.#versions = this.#versions.filter(({ id }) => id !== version);
      else this.#versions.unshift({ key, id: randomUUID(), body: null });
      response.writeHead(204, { 'x-amz-delete-marker': 'true' }).end();
    }
  }

  #presentBelow(prefix: string): string {
    const newest = this.keys.map((key) => this.#versions.find((version) => version.key === key));
    const found = newest.filter((version) => version?.body && version.key.startsWith(prefix));
    const contents = found.map((version) => `<Contents><Key>${version?.key}</Key></Contents>`);
    return `<ListBucketResult>${contents.join('')}</ListBucketResult>`;
  }

  #allBelow(prefix: string): string {
    const found = this.#versions.filter(({ key }) => key.startsWith(prefix));
    const reported = found.map(({ key, id, body }) => {
      const kind = body ? 'Version' : 'DeleteMarker';
      const isLatest = this.#versions.find((version) => version.key === key)?.id === id;
      return `<${kind}><Key>${key}</Key><VersionId>${id}</VersionId><IsLatest>${isLatest}</IsLatest></${kind}>`;
    });
    return `<ListVersionsResult>${reported.join('')}</ListVersionsResult>`;
  }
}
