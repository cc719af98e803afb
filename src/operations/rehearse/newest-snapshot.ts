import { createReadStream, createWriteStream } from 'node:fs';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { STORAGE_TOKENS } from '../../environment/index.js';
import { type Bucket, openBucket } from '../../object-storage/index.js';
import { cloudBucketAt, onCode, QuorateError, reasonOf } from '../../schema/index.js';
import type { OpenRequest } from './foreign-copy.js';
import { refusal } from './input-files.js';
import { HEADER_BYTES, headerIn } from './snapshot.js';

/** How many files are opened to find the newest snapshot. */
const MOST_FILES = 2_000;
const AT_ONCE = 8;
const ATTEMPTS = 3;

/** The snapshot that was chosen. */
export interface ChosenSnapshot {
  /** On the local host. */
  readonly file: string;
  /** Its path or URL, for reports. */
  readonly name: string;
}

type FetchRequest = Pick<OpenRequest, 'env' | 'progress' | 'signal'>;

export const isBucket = (source: string): boolean => /^[a-z0-9]+:\/\//.test(source);

/**
 * A file itself, or the newest snapshot below a directory or a prefix of a bucket. The time in each archive decides,
 * because copying changes the dates of files, and names need not sort by time. Within one second, the Raft index
 * decides.
 *
 * @param downloads directory for a snapshot from a bucket
 * @throws QuorateError `QRT-SNAPSHOT-UNKNOWN` when there is none, `QRT-REHEARSE` when the location cannot be read
 */
export async function newestSnapshot(
  source: string,
  downloads: string,
  request: FetchRequest,
): Promise<ChosenSnapshot> {
  if (!isBucket(source)) {
    if (!(await stat(source).catch(() => null))?.isDirectory()) return { file: source, name: source };
    const paths = (await readdir(source, { recursive: true })).map((name) => join(source, name));
    // A file may have been pruned meanwhile, or be a dangling link. Any other file might be the newest snapshot.
    const isFile = async (path: string) => (await stat(path).catch(onCode(null, 'ENOENT')))?.isFile();
    const areFiles = await Promise.all(paths.map(isFile)).catch(unreadable(source));
    const files = paths.filter((_, at) => areFiles[at]);
    const file = await newestOf(source, files, async (path) => createReadStream(path), request).catch(
      unreadable(source),
    );
    return { file, name: file };
  }
  const { bucket, prefix } = bucketAt(source, request.env);
  try {
    const read = async (key: string) => (await bucket.get(key)).body;
    const keys = (await bucket.list(prefix)).filter((key) => !key.endsWith('/'));
    const key = keys.includes(prefix) ? prefix : await newestOf(source, keys, read, request);
    const file = join(downloads, 'downloaded.snap');
    request.progress(`downloading ${bucket.url}${key}`);
    await pipeline(await read(key), createWriteStream(file, { mode: 0o600 }), { signal: request.signal });
    return { file, name: `${bucket.url}${key}` };
  } catch (error) {
    request.signal.throwIfAborted();
    return unreadable(source)(error);
  } finally {
    await bucket.close();
  }
}

function unreadable(source: string) {
  return (cause: unknown): never => {
    if (cause instanceof QuorateError) throw cause;
    const fix =
      'Check the location, and that this user may list and read it. For S3, set AWS_REGION, and AWS_ENDPOINT_URL for a server other than Amazon.';
    throw refusal(`${source} cannot be read: ${reasonOf(cause)}`, fix, cause);
  };
}

function bucketAt(url: string, env: NodeJS.ProcessEnv): { bucket: Bucket; prefix: string } {
  const [, root = '', prefix = ''] = /^((?:s3|gs):\/\/[^/]+|https:\/\/[^/]+\/[^/]+)\/?(.*)$/.exec(url) ?? [];
  const cloud = cloudBucketAt(root);
  if (cloud)
    return {
      bucket: openBucket({ ...cloud, credentials_file: null }, ATTEMPTS, STORAGE_TOKENS[cloud.service]),
      prefix,
    };
  if (!root.startsWith('s3://')) {
    throw refusal(
      '--snapshot got a URL that is not that of a bucket',
      'Write s3://BUCKET/PREFIX, gs://BUCKET/PREFIX or https://ACCOUNT.blob.core.windows.net/CONTAINER/PREFIX.',
    );
  }
  const region = env['AWS_REGION'] || env['AWS_DEFAULT_REGION'] || 'us-east-1';
  const endpoint = env['AWS_ENDPOINT_URL_S3'] || env['AWS_ENDPOINT_URL'] || null;
  return {
    bucket: openBucket({ bucket: root.slice('s3://'.length), region, endpoint, credentials_file: null }, ATTEMPTS),
    prefix,
  };
}

async function newestOf(
  source: string,
  names: readonly string[],
  read: (name: string) => Promise<Readable>,
  request: FetchRequest,
) {
  if (names.length > MOST_FILES) {
    throw refusal(
      `${source} has ${names.length} files, and at most ${MOST_FILES} are searched`,
      'Specify a longer prefix or a subdirectory, such as that of this month.',
    );
  }
  request.progress(`looking for the newest snapshot among ${names.length} ${names.length === 1 ? 'file' : 'files'}`);
  const found: { name: string; taken: string; index: number }[] = [];
  const waiting = names.values();
  const work = async () => {
    for (const name of waiting) {
      request.signal.throwIfAborted();
      const header = await headerOf(await read(name));
      if (header) found.push({ name, ...header });
    }
  };
  await Promise.all(Array.from({ length: AT_ONCE }, work));
  const [newest] = found.sort(
    (a, b) => Date.parse(b.taken) - Date.parse(a.taken) || b.index - a.index || b.name.localeCompare(a.name),
  );
  if (newest) return newest.name;
  throw new QuorateError(
    'QRT-SNAPSHOT-UNKNOWN',
    `there is no snapshot in ${source}: ${names.length === 0 ? 'it is empty' : `none of its ${names.length} files is one`}`,
    'Check the location, and the job that writes the snapshots. Decrypt files that it has encrypted.',
  );
}

/** Reads only the beginning. @returns undefined for another kind of file */
async function headerOf(stream: Readable): Promise<ReturnType<typeof headerIn> | undefined> {
  let head = Buffer.alloc(0);
  for await (const chunk of stream) {
    head = Buffer.concat([head, chunk as Buffer]);
    if (head.length >= HEADER_BYTES) break;
  }
  try {
    return headerIn(head);
  } catch {
    return undefined;
  }
}
