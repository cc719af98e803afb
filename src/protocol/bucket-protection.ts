import * as z from 'zod';
import { snapshotStorage } from './snapshots.js';

/** `POST /v1/bucket/probe`: a bucket on S3, for how many days it has to keep copies, and the nodes' stored credentials. */
export const bucketProbeRequest = z.object({
  storage: snapshotStorage,
  days: z.number().int().min(1),
  credentials: z.string().optional(),
});
export type BucketProbeRequest = z.infer<typeof bucketProbeRequest>;

/** Why a bucket does not protect its backups, or would grow without bounds. */
export const bucketFault = z.enum([
  'unversioned',
  'versioning-unsupported',
  'versions-deletable',
  'force-deletable',
  'settings-changeable',
  'versions-unreadable',
  'rules-unreadable',
  'multipart-denied',
  'expires-current',
  'expires-early',
  'keeps-versions-forever',
  'keeps-audit-forever',
]);
export type BucketFault = z.infer<typeof bucketFault>;

/** What the probe found, or why it could not use the bucket. `outage`: no answer, or a server error. */
export const bucketProbeReply = z.union([
  z.object({ faults: z.array(bucketFault) }),
  z.object({ failure: z.string(), cause: z.enum(['outage', 'encryption', 'region', 'refusal']) }),
]);
export type BucketProbeReply = z.infer<typeof bucketProbeReply>;

/** How long all requests of a probe may take together. */
export const BUCKET_PROBE_LIMIT_MS = 45_000;
