import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { Readable } from 'node:stream';
import type { ListObjectVersionsCommandOutput, PutObjectCommandInput, S3Client } from '@aws-sdk/client-s3';
import { sha256Of } from '../../lib/checksum.js';
import { mapLimited } from '../../lib/map-limited.js';
import {
  type Bucket,
  type Condition,
  type Credentials,
  inByteOrder,
  type ObjectVersion,
  type Refusal,
  type S3Config,
  type UploadedFile,
} from '../bucket.js';
import { encryptionOf, openS3, rejectsEncryption, rejectsRegion, statusOf } from './client.js';

/** A part is kept in memory while it is sent. S3 takes 5 MiB at the least, and 10,000 parts at the most. */
const SMALLEST_PART = 8 * 1024 ** 2;
const MOST_PARTS = 10_000;

type Location = Pick<PutObjectCommandInput, 'Bucket' | 'IfNoneMatch' | 'Key' | 'ServerSideEncryption' | 'SSEKMSKeyId'>;

/** Time limit for an upload in one request; a large snapshot takes long over a slow line. */
const UPLOAD_MS = 60 * 60_000;
/** Bytes that S3 takes in one request. */
const LARGEST_REQUEST = 5_000_000_000;
const DELETIONS_AT_ONCE = 16;

const REFUSALS: Readonly<Record<number, Refusal>> = {
  403: 'denied',
  405: 'denied',
  409: 'busy',
  412: 'condition',
  501: 'unsupported',
};

/** A bucket of S3, or of a server with the same API. The SDK is loaded by the first call. */
export class S3Bucket implements Bucket {
  readonly url: string;
  #client: Promise<S3Client> | undefined;
  #needsUnquotedEtags = false;

  constructor(
    private readonly config: S3Config,
    private readonly attempts: number,
    private readonly credentials?: Credentials,
  ) {
    this.url = `s3://${config.bucket}/`;
  }

  async get(key: string, VersionId?: string): ReturnType<Bucket['get']> {
    const { GetObjectCommand } = await import('@aws-sdk/client-s3');
    const { Body, ETag } = await (await this.#open()).send(new GetObjectCommand({ ...this.#at(key), VersionId }));
    if (Body instanceof Readable) return { body: Body, etag: ETag };
    throw new Error(`${key} came without a body`);
  }

  async head(key: string): ReturnType<Bucket['head']> {
    const { HeadObjectCommand } = await import('@aws-sdk/client-s3');
    const { ContentLength, VersionId } = await (await this.#open()).send(new HeadObjectCommand(this.#at(key)));
    return { size: ContentLength, isVersioned: VersionId !== undefined };
  }

  /**
   * Ceph and DigitalOcean Spaces reject the standard, quoted form of `If-Match`. The quotes are dropped only after the
   * current ETag was rejected, because another server might ignore such a condition.
   */
  async put(key: string, body: Uint8Array, condition?: Condition): Promise<string | undefined> {
    if (condition === undefined || 'absent' in condition) return await this.#put(key, body, condition);
    if (this.config.endpoint !== null) await this.#assertPresent(key);
    if (!this.#needsUnquotedEtags) {
      try {
        return await this.#put(key, body, condition);
      } catch (error) {
        if (this.refusalOf(error) !== 'condition' || (await this.#etagOf(key)) !== condition.etag) throw error;
        this.#needsUnquotedEtags = true;
      }
    }
    const write = () => this.#put(key, body, { etag: condition.etag.replaceAll('"', '') });
    return await write().catch((error: unknown) => {
      // Ceph 16 answers so to the loser of two simultaneous writes. The second attempt gets the proper 412.
      if (statusOf(error) === 500 && error instanceof Error && error.name === 'UnknownError') return write();
      throw error;
    });
  }

  /**
   * MinIO before September 2025 ignores `If-Match` for a missing key, and would bring a deleted object back. It still does
   * if the deletion comes between this check and the write.
   */
  async #assertPresent(key: string): Promise<void> {
    // Only the error of a GET tells a missing object from a missing bucket.
    if ((await this.#etagOf(key)) === undefined) (await this.get(key)).body.destroy();
  }

  async #etagOf(key: string): Promise<string | undefined> {
    const { HeadObjectCommand } = await import('@aws-sdk/client-s3');
    try {
      return (await (await this.#open()).send(new HeadObjectCommand(this.#at(key)))).ETag;
    } catch (error) {
      if (statusOf(error) === 404) return undefined;
      throw error;
    }
  }

  async #put(key: string, body: Uint8Array, condition?: Condition): Promise<string | undefined> {
    const { PutObjectCommand } = await import('@aws-sdk/client-s3');
    const put = new PutObjectCommand({ ...this.#written(key, condition), Body: body, ContentLength: body.length });
    return (await (await this.#open()).send(put)).ETag;
  }

  async upload(key: string, file: UploadedFile, condition?: Condition): Promise<void> {
    const { path, size, largestRequest = LARGEST_REQUEST } = file;
    const ContentMD5 = await verifiedMd5Of(file);
    const [client, object] = [await this.#open(), this.#written(key, condition)];
    if (size > largestRequest) return await uploadInParts(client, object, path, size);
    const { PutObjectCommand } = await import('@aws-sdk/client-s3');
    const put = new PutObjectCommand({ ...object, ContentMD5, ContentLength: size, Body: createReadStream(path) });
    await client.send(put, { abortSignal: AbortSignal.timeout(UPLOAD_MS) });
  }

  async delete(key: string): ReturnType<Bucket['delete']> {
    const { DeleteObjectCommand } = await import('@aws-sdk/client-s3');
    // In a bucket with versioning a deletion only adds a delete marker, and the answer says so.
    const { DeleteMarker, VersionId } = await (await this.#open()).send(new DeleteObjectCommand(this.#at(key)));
    return { isVersioned: DeleteMarker === true || VersionId !== undefined };
  }

  /** Needs `s3:ListBucketVersions` and `s3:DeleteObjectVersion`. */
  async deleteVersions(Prefix: string, isChosen: Parameters<Bucket['deleteVersions']>[1]): Promise<void> {
    const { DeleteObjectCommand } = await import('@aws-sdk/client-s3');
    const [client, Bucket] = [await this.#open(), this.config.bucket];
    for await (const page of this.#pagesOfVersions(Prefix)) {
      const listed = [...(page.Versions ?? []), ...(page.DeleteMarkers ?? [])];
      const versions = listed.filter(({ Key = '', IsLatest }) => isChosen({ key: Key, isEarlier: IsLatest === false }));
      const remove = ({ Key, VersionId }: (typeof versions)[number]) =>
        client.send(new DeleteObjectCommand({ Bucket, Key, VersionId }));
      await mapLimited(versions, remove, DELETIONS_AT_ONCE);
    }
  }

  /** Needs `s3:ListBucketVersions`. S3 lists the newest version of a key first. */
  async versions(prefix: string, after?: string): Promise<ObjectVersion[]> {
    const found: ObjectVersion[] = [];
    for await (const { Versions = [] } of this.#pagesOfVersions(prefix, after)) {
      found.push(...Versions.map(({ Key: key = '', VersionId: id = 'null', Size: size = 0 }) => ({ key, id, size })));
    }
    return found.reverse();
  }

  async *#pagesOfVersions(Prefix: string, after?: string): AsyncGenerator<ListObjectVersionsCommandOutput> {
    const { ListObjectVersionsCommand } = await import('@aws-sdk/client-s3');
    const [client, Bucket] = [await this.#open(), this.config.bucket];
    const marker = markerBefore(Prefix, after);
    let from: { KeyMarker?: string | undefined; VersionIdMarker?: string | undefined } | undefined = marker
      ? { KeyMarker: marker }
      : {};
    while (from !== undefined) {
      const page: ListObjectVersionsCommandOutput = await client.send(
        new ListObjectVersionsCommand({ Bucket, Prefix, ...from }),
      );
      yield page;
      from = page.IsTruncated
        ? { KeyMarker: page.NextKeyMarker, VersionIdMarker: page.NextVersionIdMarker }
        : undefined;
    }
  }

  async list(prefix: string, after?: string): Promise<string[]> {
    const { paginateListObjectsV2 } = await import('@aws-sdk/client-s3');
    const query = { Bucket: this.config.bucket, Prefix: prefix, StartAfter: markerBefore(prefix, after) };
    const keys: string[] = [];
    for await (const { Contents = [] } of paginateListObjectsV2({ client: await this.#open() }, query)) {
      keys.push(...Contents.flatMap(({ Key }) => Key ?? []));
    }
    // SeaweedFS sorts each directory by itself.
    return inByteOrder(keys, after);
  }

  refusalOf(error: unknown): Refusal | undefined {
    const status = statusOf(error) ?? 0;
    // A 501 that gives no reason may as well be about a condition.
    const isAmbiguous = status === 501 && !/encrypt/i.test(String(error));
    if (!isAmbiguous && rejectsEncryption(this.config, error)) return 'encryption';
    if (rejectsRegion(error)) return 'region';
    if (status === 403 && error instanceof Error && error.name === 'InvalidObjectState') return 'archived';
    // A missing bucket has the same status, and must never look like an empty one.
    const isMissing = status === 404 && error instanceof Error && ['NoSuchKey', 'NoSuchVersion'].includes(error.name);
    return isMissing ? 'no-object' : REFUSALS[status];
  }

  async close(): Promise<void> {
    (await this.#client)?.destroy();
    this.#client = undefined;
  }

  #open(): Promise<S3Client> {
    this.#client ??= openS3(this.config, this.attempts, this.credentials);
    return this.#client;
  }

  #at(key: string) {
    return { Bucket: this.config.bucket, Key: key };
  }

  #written(key: string, condition: Condition | undefined) {
    const only = condition && ('absent' in condition ? { IfNoneMatch: '*' } : { IfMatch: condition.etag });
    return { ...this.#at(key), ...encryptionOf(this.config), ...only };
  }
}

/** Where a listing of the keys after this one starts. SeaweedFS would skip a directory whose name is the marker. */
function markerBefore(prefix: string, after = ''): string | undefined {
  const marker = after.replace(/.\/?$/, '');
  return marker > prefix ? marker : undefined;
}

/** The value of `Content-MD5`. @throws Error if the file does not have its SHA-256 */
async function verifiedMd5Of({ path, sha256 }: UploadedFile): Promise<string> {
  const md5 = createHash('md5');
  const found = await sha256Of(path, undefined, md5);
  if (found !== sha256) throw new Error(`expected the checksum ${sha256}, and ${path} has ${found}`);
  return md5.digest('base64');
}

/**
 * Uploads a file in parts, each with its checksum, and deletes them when that fails: S3 takes at most 5 GB in one
 * request. The file may not change meanwhile.
 */
async function uploadInParts(client: S3Client, config: Location, file: string, size: number): Promise<void> {
  const { AbortMultipartUploadCommand } = await import('@aws-sdk/client-s3');
  const { Upload } = await import('@aws-sdk/lib-storage');
  const upload = new Upload({
    client,
    params: { ...config, Body: createReadStream(file), ContentLength: size },
    partSize: Math.max(SMALLEST_PART, Math.ceil(size / MOST_PARTS)),
    queueSize: 1,
    // The library would report its failure to delete them in place of the reason.
    leavePartsOnError: true,
  });
  try {
    await upload.done();
  } catch (error) {
    const { Bucket, Key } = config;
    const { uploadId: UploadId } = upload;
    if (UploadId) await client.send(new AbortMultipartUploadCommand({ Bucket, Key, UploadId })).catch(() => undefined);
    throw error;
  }
}
