import { createReadStream } from 'node:fs';
import { statfs } from 'node:fs/promises';
import type { Readable } from 'node:stream';
import { Serializer } from '../../lib/serialize.js';
import {
  freeBytesNeeded,
  ipOf,
  type Peer,
  QuorateError,
  type SnapshotManifest,
  type SnapshotOffer,
  type UploadedPiece,
} from '../../protocol/index.js';
import { SnapshotDir } from '../../snapshots/directory.js';
import type { AgentHome } from '../home.js';

/** Bytes that snapshots may still take on the node's disk; negative when the engine is short of space. */
export async function spareBytes(home: AgentHome): Promise<number> {
  const { bavail, blocks, bsize } = await statfs(home.snapshots).catch(() => statfs(home.root));
  return bavail * bsize - freeBytesNeeded(blocks * bsize);
}

/** Stores snapshots that were taken elsewhere, and remembers what operators have asked for. */
export class Replicas {
  readonly dir: SnapshotDir;
  readonly #offers = new Set<string>();
  readonly #deleted = new Set<string>();
  /** One at a time, so that two never count on the same free space. */
  readonly #writes = new Serializer();

  /** @param spare see {@link spareBytes} */
  constructor(
    home: AgentHome,
    readonly spare: () => Promise<number> = () => spareBytes(home),
  ) {
    this.dir = new SnapshotDir(home.snapshots);
  }

  /** Downloads a snapshot unless it is here. @throws QuorateError `QRT-SNAPSHOT-NO-SPACE`, or what is wrong with it */
  add(manifest: SnapshotManifest, download: () => Promise<Readable>): Promise<void> {
    return this.#writes.run(async () => {
      if (await this.dir.has(manifest.id)) return;
      await this.#assertSpace(manifest);
      await this.dir.addReplica(manifest, await download());
    });
  }

  /** Stores a piece that an operator sends. @throws QuorateError see {@link add} */
  addPiece({ manifest, offset, data }: UploadedPiece): Promise<void> {
    return this.#writes.run(async () => {
      if (offset === 0) await this.#assertSpace(manifest);
      await this.dir.addReplicaPiece(manifest, offset, Buffer.from(data, 'base64'));
    });
  }

  /** Deletes a snapshot. This agent does not fetch it again from nodes that have not deleted it yet. */
  delete(id: string): Promise<void> {
    this.#deleted.add(id);
    return this.#writes.run(() => this.dir.remove(id));
  }

  wasDeleted(id: string): boolean {
    return this.#deleted.has(id);
  }

  offer({ id, to }: SnapshotOffer): void {
    this.#offers.add(offerKey(id, to));
  }

  /** Whether the snapshot was offered to this node. That uses the offer up. */
  redeem(id: string, caller: Peer): boolean {
    return this.#offers.delete(offerKey(id, caller));
  }

  /** @throws QuorateError `QRT-SNAPSHOT-UNKNOWN` */
  async archive(id: string): Promise<Readable> {
    return createReadStream(this.dir.archiveOf((await this.dir.find(id)).id));
  }

  async #assertSpace({ id, size }: SnapshotManifest): Promise<void> {
    const spare = await this.spare();
    if (spare >= size) return;
    throw new QuorateError(
      'QRT-SNAPSHOT-NO-SPACE',
      `snapshot ${id} needs ${size} bytes, and the disk can spare ${Math.max(0, Math.floor(spare))}`,
      'Free disk space, or keep fewer snapshots.',
    );
  }
}

function offerKey(id: string, node: Peer): string {
  return `${id} ${node.id} ${ipOf(node.address)}`;
}
