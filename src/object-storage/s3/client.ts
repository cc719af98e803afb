import { Agent } from 'node:https';
import type { S3Client } from '@aws-sdk/client-s3';
import { proxyAgent } from '../../lib/proxy-agent.js';
import type { Credentials, S3Config } from '../bucket.js';
import { addContentMd5, closeAfterRejectedWrite } from './portable.js';

/** What the SDK signs requests with. */
interface AccessKey {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
}

const CONNECT_MS = 5_000;
/** How long a connection may go without a byte in either direction. */
const SILENCE_MS = 60_000;

/** What Ceph and Scality (status 400) and MinIO (501) answer to encryption that they are not set up for. */
const NO_ENCRYPTION = /^(InvalidArgument|InvalidRequest|NotImplemented)\b|encrypt/i;

/** What Amazon S3, MinIO and Cloudflare R2 answer to a request that is signed for another region. */
const WRONG_REGION = /^(PermanentRedirect|InvalidRegion(Name)?)\b|^AuthorizationHeaderMalformed\b.*region/i;

function silent(): void {}

/**
 * Opens an S3 client. The SDK is loaded only here, because most programs never need it.
 *
 * @param attempts how often one request is sent, the first time included
 * @param credentials the text of a credentials file. @default the config's file, or what the SDK finds by itself
 */
export async function openS3(
  { region, endpoint, credentials_file: file, ca_cert: ca, profile }: Omit<S3Config, 'bucket'>,
  attempts: number,
  credentials?: Credentials,
): Promise<S3Client> {
  // Otherwise the SDK warns every user of `quorate` about the version of Node that it will need one day.
  process.env['AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED'] ??= 'true';
  const { S3Client } = await import('@aws-sdk/client-s3');
  const { fromIni } = await import('@aws-sdk/credential-provider-ini');
  const httpsAgent = proxyAgent() ?? (ca === undefined ? undefined : new Agent({ keepAlive: true }));
  if (httpsAgent && ca !== undefined) httpsAgent.options.ca = ca;
  const client = new S3Client({
    region,
    ...(profile !== undefined && { profile }),
    // Servers other than Amazon's rarely have a host name for every bucket.
    ...(endpoint === null ? {} : { endpoint, forcePathStyle: true }),
    ...(file === null ? {} : { credentials: fromIni({ filepath: file }) }),
    ...(credentials && { credentials: async () => accessKeyIn(await credentials()) }),
    requestHandler: {
      connectionTimeout: CONNECT_MS,
      // The client's `requestTimeout` would limit a whole upload, however well it continues.
      socketTimeout: SILENCE_MS,
      ...(httpsAgent && { httpsAgent }),
    },
    maxAttempts: attempts,
    // The SDK's own checksums and trailers are ignored or rejected by several servers. Writes have `Content-MD5`.
    requestChecksumCalculation: 'WHEN_REQUIRED',
    // Errors are thrown; if they were logged as well, users would see them twice.
    logger: { trace: silent, debug: silent, info: silent, warn: silent, error: silent },
  });
  client.middlewareStack.add((next) => (request) => next(request).catch(throwWithReason), { step: 'initialize' });
  addContentMd5(client);
  closeAfterRejectedWrite(client);
  return client;
}

/** Ceph's errors have no message, and the SDK cannot parse those of a gateway. */
function throwWithReason(error: unknown): never {
  const status = statusOf(error) ?? 0;
  if (error instanceof Error && status >= 400 && /^(Unknown(Error)?)?$|Deserialization error/.test(error.message)) {
    error.message = `${status} ${error.name}`;
  }
  throw error;
}

/** The HTTP status of the storage's answer; undefined when it did not answer. */
export function statusOf(error: unknown): number | undefined {
  const metadata = (error as { $metadata?: { httpStatusCode?: number } } | null)?.$metadata;
  return metadata?.httpStatusCode;
}

/** Encryption of stored objects: with the KMS key that was named; null: with S3's own keys; left out: as the bucket says. */
export function encryptionOf(config: Pick<S3Config, 'kms_key_id' | 'server_side_encryption'>) {
  const { kms_key_id: kms, server_side_encryption: isAsked = true } = config;
  if (kms === undefined || !isAsked) return {};
  if (kms === null) return { ServerSideEncryption: 'AES256' } as const;
  return { ServerSideEncryption: 'aws:kms', SSEKMSKeyId: kms } as const;
}

/** Whether a write probably failed because it asked for encryption with the storage's own keys. */
export function rejectsEncryption(config: Parameters<typeof encryptionOf>[0], error: unknown): boolean {
  const isOptional = encryptionOf(config).ServerSideEncryption === 'AES256';
  return isOptional && [400, 501].includes(statusOf(error) ?? 0) && NO_ENCRYPTION.test(String(error));
}

/** Whether a request failed because the bucket is in another region. */
export function rejectsRegion(error: unknown): boolean {
  return WRONG_REGION.test(String(error));
}

/**
 * The access key in the text of a credentials file of the AWS CLI. Nothing else of it is used: such a file can also name
 * a program to run.
 *
 * @throws Error unless it has exactly one key; the message has nothing of the text
 */
export function accessKeyIn(text: string): AccessKey {
  const only = (part: string): string => {
    const name = `aws_${part}`;
    const values = [...text.matchAll(new RegExp(`^[ \\t]*${name}[ \\t]*=[ \\t]*(\\S+)\\s*?$`, 'gim'))];
    const value = values[0]?.[1];
    if (values.length === 1 && value !== undefined) return value;
    throw new Error(`expected one line "${name} = …" in the credentials, found ${values.length}`);
  };
  return { accessKeyId: only('access_key_id'), secretAccessKey: only('secret_access_key') };
}
