import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { readPeerSeal } from '../cluster/index.js';
import { masterKey } from '../custody/index.js';
import { type PeerStanza, transitServer } from '../engine/index.js';
import type { Environment } from '../environment/index.js';
import type { SnapshotManifest } from '../schema/index.js';
import { generationsIn } from '../snapshots/index.js';
import { COPY_ADDRESS } from './cluster-seal.js';

/** How a copy gets to the keys of a peer seal. */
export interface CopyKeys {
  readonly stanza: PeerStanza;
  /** What it has to reach outside of its fence. */
  readonly endpoints: readonly { readonly address: string; readonly port: number }[];
  close(): void;
}

/**
 * Gives a copy the keys of this snapshot and no others, as an agent would: in files, or by a transit server.
 *
 * @param folder in memory; it is made here, and removed by the caller
 */
export async function keysForCopy(
  { store, working, snapshots }: Environment,
  { id }: SnapshotManifest,
  folder: string,
): Promise<CopyKeys> {
  const { fingerprint, stanza: type } = await readPeerSeal(store);
  const master = await masterKey(working, fingerprint);
  const { storage, sums } = await generationsIn(snapshots.archiveOf(id), fingerprint);
  const keys = [...new Set([storage, sums])].map((generation) => master.keyOf(generation));
  if (type === 'static') {
    // Fails if somebody else has put a folder there.
    await mkdir(folder, { mode: 0o700 });
    for (const key of keys) await writeFile(join(folder, key.id), key.key, { mode: 0o600 });
    const files = keys.map((key) => ({ id: key.id, file: join(folder, key.id) }));
    return { stanza: { type, keys: files }, endpoints: [], close: () => undefined };
  }
  const token = randomBytes(32).toString('hex');
  const server = transitServer(token, () => keys).unref();
  await once(server.listen(0, COPY_ADDRESS), 'listening');
  const { port } = server.address() as AddressInfo;
  return {
    stanza: { type, address: `http://${COPY_ADDRESS}:${port}`, token },
    endpoints: [{ address: COPY_ADDRESS, port }],
    close: () => server.close().closeAllConnections(),
  };
}
