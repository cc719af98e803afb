import * as z from 'zod';
import { peer } from './configuration.js';
import { snapshotId, snapshotManifest } from './snapshots.js';

/** `GET /v1/snapshots`: the snapshots on the node's disk, newest first. */
export const snapshotList = z.object({
  snapshots: z.array(snapshotManifest),
  /** Those that somebody reads, or that wait for their copy. */
  in_use: z.array(snapshotId).default([]),
  /** Those whose manifest is damaged. */
  damaged: z.array(snapshotId).optional(),
  /** Those whose manifest has the format of a newer Quorate. */
  newer: z.array(snapshotId).optional(),
});
export type SnapshotList = z.infer<typeof snapshotList>;

/** `POST /v1/snapshots/offer`: lets a node download one snapshot once, even if the two are not both members. */
export const snapshotOffer = z.object({ id: snapshotId, to: peer });
export type SnapshotOffer = z.infer<typeof snapshotOffer>;

/** `POST /v1/snapshots/replicate`: a snapshot to download from another node. */
export const replicateRequest = z.object({ manifest: snapshotManifest, from: peer });
export type ReplicateRequest = z.infer<typeof replicateRequest>;

/** `PUT /v1/snapshots/piece`: a piece of an archive, and its offset in bytes. Pieces are sent in order. */
export const uploadedPiece = z.object({ manifest: snapshotManifest, offset: z.int().min(0), data: z.base64() });
export type UploadedPiece = z.infer<typeof uploadedPiece>;
