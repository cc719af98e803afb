import * as z from 'zod';
import { serverName, tcpPort } from './names.js';
import { sealSecretId } from './seals.js';

const count = z.number().int().min(0).max(9999);

/** For how many hours, days and weeks the newest snapshot of each is kept. */
export const snapshotRetention = z.object({ hourly: count, daily: count, weekly: count });
export type Retention = z.infer<typeof snapshotRetention>;

/** For a schedule without `keep`, and for `snapshot prune` without a schedule. */
export const DEFAULT_RETENTION: Retention = { hourly: 24, daily: 7, weekly: 4 };

/** Seconds of a period, where the schedule is not known. */
export const DEFAULT_EVERY = 3_600;

/** Days after which the schedule keeps no snapshot any more. */
export function daysKept({ hourly, daily, weekly }: Retention): number {
  return Math.max(hourly / 24, daily, weekly * 7);
}

/** Object storage with an API of its own: Azure Blob Storage, Google Cloud Storage. */
const storageService = z.enum(['azure', 'google']);
export type StorageService = z.infer<typeof storageService>;

/** What `https://ACCOUNT.blob.core.windows.net/CONTAINER` or `gs://BUCKET` names; undefined for any other text. */
export function cloudBucketAt(url: string): { service: StorageService; endpoint: string; bucket: string } | undefined {
  const [, endpoint, container] = /^(https:\/\/[a-z0-9]+\.blob\.core\.windows\.net)\/([^/?]+)\/?$/.exec(url) ?? [];
  if (endpoint && container) return { service: 'azure', endpoint, bucket: container };
  const bucket = /^gs:\/\/([^/?]+)\/?$/.exec(url)?.[1];
  return bucket ? { service: 'google', endpoint: 'https://storage.googleapis.com', bucket } : undefined;
}

/** A bucket, or a container of Blob Storage. Nothing in it is secret. */
export const objectStorage = z.object({
  /** Left out for S3, and for servers with the same API. */
  service: storageService.optional(),
  bucket: z.string().min(3).max(63),
  /** Prefix of every object's key; empty, or ends with a slash. */
  prefix: z.string().regex(/^([^/].*\/)?$/),
  region: z.string().min(1),
  /** URL of a server that is not Amazon's; null for S3 itself. */
  endpoint: z.url().nullable(),
  /** KMS key that encrypts the objects; null for the storage's own keys (AES-256). */
  kms_key_id: z.string().nullable(),
  /** Credentials file on the machine, in the format of the AWS CLI; null for the machine's own role. */
  credentials_file: z.string().nullable(),
  /** Who deletes expired copies. If the storage does it, the nodes need no permission to delete. */
  thinned_by: z.enum(['agent', 'storage']).default('agent'),
});
export type ObjectStorage = z.infer<typeof objectStorage>;

/** A directory on another host, reached by SFTP. Nothing in it is secret. */
export const remoteDir = z.object({
  host: serverName,
  port: tcpPort.default(22),
  user: z.string().regex(/^\w[\w.@-]*$/, 'expected the name of a user'),
  folder: z.string().regex(/^\/[^\0\n]*$/, 'expected an absolute path'),
  /** The only key that the host may show. */
  host_key: z
    .string()
    .regex(
      /^ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI[A-Za-z0-9+/]{43}( .*)?$/,
      "expected the line of the host's /etc/ssh/ssh_host_ed25519_key.pub, which begins with ssh-ed25519",
    ),
});
export type RemoteDir = z.infer<typeof remoteDir>;

/** Where copies of snapshots go: a bucket with its region, or `sftp`. Terraform knows no alternatives. */
export const snapshotStorage = objectStorage
  .extend({
    bucket: objectStorage.shape.bucket.optional(),
    prefix: objectStorage.shape.prefix.default(''),
    region: objectStorage.shape.region.optional(),
    /** CAs (PEM) of the server's certificate; left out for those that Node.js trusts. */
    ca_cert: z.string().optional(),
    /** False: the storage is not asked to encrypt the objects. */
    server_side_encryption: z.boolean().optional(),
    sftp: remoteDir.optional(),
    /** Name of the credentials in the credential store, which a deploy gives to the nodes. */
    credentials_id: sealSecretId.optional(),
  })
  .refine(
    ({ bucket, region, sftp, service, endpoint, credentials_id: id }) =>
      sftp ? id && !bucket && !region : bucket && (service ? endpoint : region),
    'expected either bucket and region, or sftp and credentials_id; with a service, bucket and endpoint',
  );
export type SnapshotStorage = z.infer<typeof snapshotStorage>;

/** When the leader takes snapshots by itself, and which are kept. */
export const snapshotSchedule = z.object({
  /** Seconds of a period. Periods are counted from 1970, and whoever leads takes one snapshot in each. */
  every: z
    .number()
    .int()
    .min(1)
    .max(7 * 24 * 3600),
  keep: snapshotRetention,
  /** Object storage for a copy of every snapshot; null for none. */
  storage: snapshotStorage.nullable(),
});
export type SnapshotSchedule = z.infer<typeof snapshotSchedule>;

/** An attempt that failed; `at` is ISO 8601. */
const attempt = z.object({ at: z.string(), reason: z.string() });

/** State of the scheduled snapshots, as the leader sees it. */
export const snapshotState = z.object({
  /** When the newest was taken (ISO 8601), null when there is none. */
  newest: z.string().nullable(),
  /** Size of the newest one, in bytes. */
  size: z.number().nullable(),
  /** Milliseconds that this node took for its newest one. */
  duration_ms: z.number().nullable(),
  /** Why the last attempt failed; null when it succeeded. */
  failure: attempt.nullable(),
  /** Number of snapshots without a copy in object storage (null without storage), and why the last copy failed. */
  uncopied: z.number().nullable(),
  copy_failure: attempt.nullable(),
  /** Why the last snapshot got no {@link recoveryRecord}; left out if it got one, or needs none. */
  record_failure: attempt.optional(),
  /** Ids of the retained snapshots that no recovery record opens, newest first; left out for none. */
  unrecorded: z.array(z.string()).optional(),
  /** Key-value engines that the newest one shows to be readable by the leader alone. */
  unsaved: z.number().optional(),
  /** Ids of the snapshots that are dated in the future, which the schedule ignores; left out for none. */
  future: z.array(z.string()).optional(),
});
export type SnapshotState = z.infer<typeof snapshotState>;

/**
 * Why a snapshot was taken. Only scheduled ones are thinned out; the others stay as long as the schedule keeps any. Of
 * those in escrow, which shares open without the cluster's auto-seal, the newest is kept.
 */
export const snapshotKind = z.enum(['scheduled', 'manual', 'upgrade', 'safety', 'escrow']);
export type SnapshotKind = z.infer<typeof snapshotKind>;

/** `<time>-<index>`; sorts by time. */
export const snapshotId = z.string().regex(/^\d{8}T\d{6}Z-\d+$/);

/** Lets a threshold of recovery shares open a snapshot without the seal's key service (decision 085). */
export const recoveryRecord = z.object({
  /** Base64 of the root key, encrypted with the recovery key as the Shamir seal does it: nonce, ciphertext and tag. */
  root_key: z.base64().max(1024),
  /** The shares of that recovery key: their generation as in the manifest, their number, and how many are needed. */
  generation: z.string(),
  shares: z.number().int().min(1),
  threshold: z.number().int().min(1),
});
export type RecoveryRecord = z.infer<typeof recoveryRecord>;

/** `POST /v1/snapshots/record`: the digest of a snapshot's sealed keys. */
export const recordRequest = z.object({
  sealed_keys: z.string(),
  /** Whether it is for an escrow snapshot, which also a stack without recovery records can have. */
  for_escrow: z.boolean().default(false),
});
export const recordReply = z.object({ record: recoveryRecord.optional() });

/** The manifest of a kept snapshot. It is public; the archive itself is encrypted by the engine's barrier. */
export const snapshotManifest = z.object({
  schema: z.literal(1),
  id: snapshotId,
  cluster_id: z.string(),
  engine: z.object({ name: z.string(), version: z.string() }),
  /** `key` names what opens the snapshot: the key of an auto-seal, or the shares of a Shamir seal. */
  seal: z.object({ type: z.string(), key: z.string() }),
  /**
   * Which generation of shares opens the snapshot (with an auto-seal: recovers it): the first one of the cluster, or
   * the rekey that made them. Not secret; null when the archive does not tell.
   */
  shares: z.string().nullable(),
  index: z.number().int(),
  term: z.number().int(),
  /** Bytes. */
  size: z.number().int(),
  /** Checksum of the archive, hexadecimal. */
  sha256: z.string(),
  /** ISO 8601. */
  taken: z.string(),
  /** `user@host` of the operation, or a node's id. */
  taken_by: z.string(),
  kind: snapshotKind,
  reason: z.string(),
  /** Key-value engines in it whose secrets cannot be read from it, by the ids of namespace and mount. */
  unreadable: z.array(z.object({ namespace: z.string().nullable(), mount: z.string() })).optional(),
  /** Left out with a seal that needs no key service, in a lab, and if the stack refuses it. */
  recovery_record: recoveryRecord.optional(),
  /** Set on a replica that arrived out of turn, and so may be forged: it makes no other snapshot expire. */
  unconfirmed: z.boolean().optional(),
});
export type SnapshotManifest = z.infer<typeof snapshotManifest>;

/** The fields that are known when a snapshot is taken; the others are read from the archive. */
export type SnapshotOrigin = Pick<SnapshotManifest, 'cluster_id' | 'engine' | 'seal' | 'taken_by' | 'kind' | 'reason'>;
