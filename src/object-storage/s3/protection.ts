// Tries what a stolen credential would try, on an object of its own (decision 074).
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { GetBucketLifecycleConfigurationOutput, S3Client } from '@aws-sdk/client-s3';
import {
  BUCKET_PROBE_LIMIT_MS,
  type BucketFault,
  type BucketProbeReply,
  type BucketProbeRequest,
  reasonOf,
} from '../../protocol/index.js';
import { encryptionOf, openS3, rejectsEncryption, rejectsRegion, statusOf } from './client.js';
import { lifecycleFaults } from './lifecycle.js';

const ATTEMPTS = 2;
const DAY_MS = 86_400_000;
/** A lock is counted from the start of an upload, and the object's date may be that of its end. */
const LOCK_SLACK_MS = 60_000;
/** Cloudflare R2 accepts one write per second and key. */
const WRITE_PAUSE_MS = 1_000;

interface Probe {
  readonly sdk: typeof import('@aws-sdk/client-s3');
  readonly client: S3Client;
  readonly limit: { readonly abortSignal: AbortSignal };
  readonly object: { readonly Bucket: string; readonly Key: string };
}

/**
 * Finds out whether these credentials could destroy a backup in this bucket. It changes no setting, and leaves at most
 * a small hidden object, which the bucket's lifecycle rule deletes.
 */
export async function probeProtection(request: BucketProbeRequest): Promise<BucketProbeReply> {
  const { storage, credentials } = request;
  const { bucket, region, prefix } = storage;
  if (bucket === undefined || region === undefined) throw new Error('expected a bucket and its region');
  const given = credentials === undefined ? undefined : async () => credentials;
  const probe = {
    client: await openS3({ ...storage, region }, ATTEMPTS, given),
    sdk: await import('@aws-sdk/client-s3'),
    limit: { abortSignal: AbortSignal.timeout(BUCKET_PROBE_LIMIT_MS) },
    object: { Bucket: bucket, Key: `${prefix}probe-${randomUUID()}` },
  };
  try {
    return { faults: await faultsOf(probe, request) };
  } catch (error) {
    const failure = reasonOf(error);
    if (rejectsEncryption(storage, error)) return { failure, cause: 'encryption' };
    if (rejectsRegion(error)) return { failure, cause: 'region' };
    return { failure, cause: isRefused(error) ? 'refusal' : 'outage' };
  } finally {
    probe.client.destroy();
  }
}

async function faultsOf(probe: Probe, { storage, days }: BucketProbeRequest): Promise<BucketFault[]> {
  const { sdk, client, limit, object } = probe;
  const { VersionId } = await write(probe, storage);
  await client.send(new sdk.ListObjectsV2Command({ Bucket: object.Bucket, Prefix: object.Key }), limit);
  const isLocked = await isLockedFor(probe, days);
  const hasVersioning = await implementsVersioning(probe);
  if (!hasVersioning) await sleep(WRITE_PAUSE_MS);
  const marker = await unlessRefused(client.send(new sdk.DeleteObjectCommand(object), limit));
  if (!hasVersioning) return ['versioning-unsupported'];
  // While versioning is suspended, new objects have the version `null`.
  if (VersionId === undefined || VersionId === 'null') return ['unversioned'];

  const lifecycle = await lifecycleOf(probe);
  const faults = lifecycle ? lifecycleFaults(lifecycle.Rules ?? [], storage.prefix, days) : [];
  if (lifecycle === undefined) faults.push('rules-unreadable');
  // On Amazon S3, the permission to write covers it.
  if (storage.endpoint !== null && !(await beginsMultipart(probe, storage))) faults.push('multipart-denied');
  if (!(await readsVersion(probe, VersionId))) faults.push('versions-unreadable');
  else if (await deletesByForce(probe, VersionId)) return ['force-deletable', ...faults];
  if (await deletesVersion(probe, VersionId)) return ['versions-deletable', ...faults];
  if (isLocked) return faults;
  // No lock covers a delete marker. This tells a missing permission from a lock that is too short.
  if (await deletesVersion(probe, marker?.VersionId ?? 'null')) return ['versions-deletable', ...faults];
  return (await changesSettings(probe, lifecycle)) ? ['settings-changeable', ...faults] : faults;
}

/** Writes as a node does: only if the key is free, unless the server does not implement that condition. */
async function write({ sdk, client, limit, object }: Probe, storage: BucketProbeRequest['storage']) {
  const content = { ...object, ...encryptionOf(storage), Body: Buffer.from('Quorate tests its access') };
  try {
    return await client.send(new sdk.PutObjectCommand({ ...content, IfNoneMatch: '*' }), limit);
  } catch (error) {
    // 412: this is the second attempt, and the reply to the first was lost.
    if (statusOf(error) !== 501 && !(statusOf(error) === 412 && wasRepeated(error))) throw error;
    return await client.send(new sdk.PutObjectCommand(content), limit);
  }
}

/** The first snapshot that needs a multipart upload may come years after the deploy. */
async function beginsMultipart({ sdk, client, limit, object }: Probe, storage: BucketProbeRequest['storage']) {
  const begin = new sdk.CreateMultipartUploadCommand({ ...object, ...encryptionOf(storage) });
  const { UploadId } = (await unlessRefused(client.send(begin, limit))) ?? {};
  if (UploadId) await unlessRefused(client.send(new sdk.AbortMultipartUploadCommand({ ...object, UploadId }), limit));
  return UploadId !== undefined;
}

function wasRepeated(error: unknown): boolean {
  return (error as { $metadata: { attempts?: number } }).$metadata.attempts === ATTEMPTS;
}

/** The reply to a write does not tell: Cloudflare R2 has version ids, and keeps no earlier versions. */
async function implementsVersioning({ sdk, client, limit, object }: Probe): Promise<boolean> {
  try {
    await client.send(new sdk.ListObjectVersionsCommand({ Bucket: object.Bucket, Prefix: object.Key }), limit);
    return true;
  } catch (error) {
    if (!isRefused(error)) throw error;
    return statusOf(error) !== 501;
  }
}

/** Whether Object Lock holds new objects for so many days. S3 shows a lock only with `s3:GetObjectRetention`. */
async function isLockedFor({ sdk, client, limit, object }: Probe, days: number): Promise<boolean> {
  const read = await client.send(new sdk.GetObjectCommand(object), limit);
  await read.Body?.transformToByteArray();
  const { ObjectLockRetainUntilDate: until, LastModified: written = new Date() } = read;
  return until !== undefined && until.getTime() - written.getTime() + LOCK_SLACK_MS >= days * DAY_MS;
}

/** Undefined if the rules may not be read. */
async function lifecycleOf(probe: Probe): Promise<GetBucketLifecycleConfigurationOutput | undefined> {
  const { sdk, client, limit, object } = probe;
  try {
    return await client.send(new sdk.GetBucketLifecycleConfigurationCommand({ Bucket: object.Bucket }), limit);
  } catch (error) {
    if (!isRefused(error)) throw error;
    return statusOf(error) === 404 ? {} : undefined;
  }
}

async function readsVersion({ sdk, client, limit, object }: Probe, VersionId: string): Promise<boolean> {
  const list = new sdk.ListObjectVersionsCommand({ Bucket: object.Bucket, Prefix: object.Key });
  const listed = await unlessRefused(client.send(list, limit));
  const read = await unlessRefused(client.send(new sdk.GetObjectCommand({ ...object, VersionId }), limit));
  await read?.Body?.transformToByteArray();
  return listed !== undefined && read !== undefined;
}

/** With this header, MinIO deletes all versions for anybody who may delete, unless the bucket has Object Lock. */
async function deletesByForce(probe: Probe, version: string): Promise<boolean> {
  const deletion = new probe.sdk.DeleteObjectCommand(probe.object);
  deletion.middlewareStack.add(
    (next) => (call) => {
      (call.request as { headers: Record<string, string> }).headers['x-minio-force-delete'] = 'true';
      return next(call);
    },
    { step: 'build' },
  );
  // MinIO's refusal is a server error, so only the effect counts.
  await probe.client.send(deletion, probe.limit).catch(() => undefined);
  return !(await readsVersion(probe, version));
}

/** The second attempt also lifts a lock in governance mode, if the credentials may do that. */
async function deletesVersion({ sdk, client, limit, object }: Probe, VersionId: string): Promise<boolean> {
  for (const bypass of [{}, { BypassGovernanceRetention: true }]) {
    const deletion = new sdk.DeleteObjectCommand({ ...object, VersionId, ...bypass });
    if (await unlessRefused(client.send(deletion, limit))) return true;
  }
  return false;
}

/** Writes the settings that the bucket has already, and a policy that no server accepts. */
async function changesSettings(probe: Probe, lifecycle: GetBucketLifecycleConfigurationOutput = {}): Promise<boolean> {
  const { sdk, client, limit } = probe;
  const { Bucket } = probe.object;
  const versioning = new sdk.PutBucketVersioningCommand({ Bucket, VersioningConfiguration: { Status: 'Enabled' } });
  if (await isPermitted(client.send(new sdk.PutBucketPolicyCommand({ Bucket, Policy: '{' }), limit))) return true;
  if (await isPermitted(client.send(versioning, limit))) return true;
  const { Rules, TransitionDefaultMinimumObjectSize } = lifecycle;
  if (Rules === undefined) return false;
  const same = { Bucket, LifecycleConfiguration: { Rules }, TransitionDefaultMinimumObjectSize };
  return await isPermitted(client.send(new sdk.PutBucketLifecycleConfigurationCommand(same), limit));
}

/** A server checks the content of a request, and answers 400, only after it has checked the permission. */
async function isPermitted(request: Promise<unknown>): Promise<boolean> {
  try {
    await request;
    return true;
  } catch (error) {
    if (!isRefused(error)) throw error;
    return statusOf(error) === 400;
  }
}

async function unlessRefused<T>(request: Promise<T>): Promise<T | undefined> {
  try {
    return await request;
  } catch (error) {
    if (isRefused(error)) return undefined;
    throw error;
  }
}

/** False for an error that a later attempt may not get, and which therefore verifies nothing. */
function isRefused(error: unknown): boolean {
  const status = statusOf(error);
  if (status === undefined) return error instanceof Error && error.name === 'CredentialsProviderError';
  return status === 501 || (status < 500 && ![408, 409, 429].includes(status));
}
