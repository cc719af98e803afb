import {
  type ReplicateRequest,
  type RestoreRequest,
  recordReply,
  type SnapshotList,
  type SnapshotManifest,
  type SnapshotOffer,
  snapshotList,
  snapshotManifest,
  snapshotPiece,
  type TakeRequest,
} from '../schema/index.js';
import { AgentCalls, RESTART_TIMEOUT_MS } from './agent-calls.js';

/** Large archives are read to their end before the answer comes. */
const VERIFY_TIMEOUT_MS = 30 * 60_000;
const PIECE_TIMEOUT_MS = 30_000;
/** As long as an Instance Connect endpoint keeps a connection. */
const TRANSFER_TIMEOUT_MS = 60 * 60_000;
/** In base64 this stays below the largest request that an agent accepts. */
const UPLOAD_BYTES = 512 * 1024;

/** An agent's commands for snapshots. */
export class AgentSnapshots extends AgentCalls {
  /**
   * Copies the snapshots that have no copy yet.
   *
   * @throws QuorateError `QRT-SNAPSHOT-STORAGE` when the storage does not take a snapshot
   */
  async drainSnapshots(): Promise<void> {
    await this.call({ method: 'POST', path: '/v1/snapshots/drain', timeoutMs: RESTART_TIMEOUT_MS });
  }

  /** The snapshots on the node's disk, newest first. */
  async snapshotList(): Promise<SnapshotList> {
    return snapshotList.parse(await this.call({ method: 'GET', path: '/v1/snapshots' }));
  }

  /** Lets another node download one snapshot from this one. */
  async offerSnapshot(body: SnapshotOffer): Promise<void> {
    await this.call({ method: 'POST', path: '/v1/snapshots/offer', body });
  }

  /** Has the node download a snapshot. @throws QuorateError `QRT-SNAPSHOT-NO-SPACE`, or what is wrong with it */
  async replicateSnapshot(body: ReplicateRequest, signal?: AbortSignal): Promise<void> {
    await this.call({ method: 'POST', path: '/v1/snapshots/replicate', body, timeoutMs: TRANSFER_TIMEOUT_MS, signal });
  }

  /** Sends a snapshot to the node's disk. @throws QuorateError `QRT-SNAPSHOT-NO-SPACE`, or what is wrong with it */
  async uploadSnapshot(
    manifest: SnapshotManifest,
    archive: AsyncIterable<Buffer>,
    signal?: AbortSignal,
  ): Promise<void> {
    let offset = 0;
    for await (const chunk of archive) {
      for (let start = 0; start < chunk.byteLength; start += UPLOAD_BYTES) {
        const body = { manifest, offset: offset + start, data: chunk.toString('base64', start, start + UPLOAD_BYTES) };
        await this.call({ method: 'PUT', path: '/v1/snapshots/piece', body, timeoutMs: VERIFY_TIMEOUT_MS, signal });
      }
      offset += chunk.byteLength;
    }
    if (offset < manifest.size) throw new Error(`snapshot ${manifest.id} has ${offset} of ${manifest.size} bytes`);
  }

  /** Deletes a snapshot on the node's disk. */
  async deleteSnapshot(id: string): Promise<void> {
    await this.call({ method: 'POST', path: '/v1/snapshots/delete', body: { id }, timeoutMs: TRANSFER_TIMEOUT_MS });
  }

  /** Makes the node check a whole snapshot on its disk. @throws QuorateError that shows what is wrong with it */
  async verifySnapshot(id: string): Promise<void> {
    await this.call({ method: 'POST', path: '/v1/snapshots/verify', body: { id }, timeoutMs: VERIFY_TIMEOUT_MS });
  }

  /** Reads the archive of a snapshot on the node's disk, piece by piece. The node does not delete it meanwhile. */
  async *snapshotArchive(id: string): AsyncGenerator<Buffer> {
    await this.call({ method: 'POST', path: '/v1/snapshots/hold', body: { id } });
    for (let offset = 0; ; ) {
      const path = `/v1/snapshots/piece?id=${encodeURIComponent(id)}&offset=${offset}`;
      const reply = await this.call({ method: 'GET', path, timeoutMs: PIECE_TIMEOUT_MS });
      const piece = Buffer.from(snapshotPiece.parse(reply).data, 'base64');
      if (piece.byteLength === 0) return;
      yield piece;
      offset += piece.byteLength;
    }
  }

  /**
   * Has the node take a snapshot from its engine and copy it to object storage.
   *
   * @throws QuorateError `QRT-SNAPSHOT-STORAGE`, or what is wrong with the snapshot
   */
  async takeSnapshot(body: TakeRequest, signal: AbortSignal): Promise<SnapshotManifest> {
    const path = '/v1/snapshots/take';
    return snapshotManifest.parse(
      await this.call({ method: 'POST', path, body, timeoutMs: TRANSFER_TIMEOUT_MS, signal }),
    );
  }

  /** The leader's recovery record for the sealed keys with this digest, if it has or can create one. */
  async recoveryRecord(sealed_keys: string, signal: AbortSignal, { for_escrow = false } = {}) {
    const request = { method: 'POST', path: '/v1/snapshots/record', timeoutMs: VERIFY_TIMEOUT_MS, signal } as const;
    return recordReply.parse(await this.call({ ...request, body: { sealed_keys, for_escrow } })).record;
  }

  /**
   * Has the node fetch a snapshot from object storage, unless it has it, and verify it.
   *
   * @throws QuorateError `QRT-SNAPSHOT-STORAGE`, or what is wrong with the snapshot
   */
  async fetchSnapshot(body: SnapshotManifest, signal: AbortSignal): Promise<void> {
    await this.call({ method: 'POST', path: '/v1/snapshots/fetch', body, timeoutMs: TRANSFER_TIMEOUT_MS, signal });
  }

  /**
   * Has the node upload a snapshot on its disk to its engine, which answers before the restore is complete.
   *
   * @throws QuorateError `QRT-SNAPSHOT-OTHER-SEAL` or `QRT-NOT-REACHED`, as after an upload from here
   */
  async restoreSnapshot(body: RestoreRequest, signal: AbortSignal): Promise<void> {
    await this.call({ method: 'POST', path: '/v1/snapshots/restore', body, timeoutMs: TRANSFER_TIMEOUT_MS, signal });
  }
}
