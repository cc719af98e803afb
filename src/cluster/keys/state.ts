import { readKeyPair, type SealedEntry, type SealedStore, type WorkingStore } from '../../custody/index.js';
import type { CustodyState } from '../model/index.js';

/** What planning needs to know of the keys. */
export interface KeysState {
  readonly custody: CustodyState;
  /** Whether the root token is revoked, the revocation verified and the bootstrap key deleted. */
  readonly secured: boolean;
}

/** Reads both stores. */
export async function keysState(sealed: SealedStore, working: WorkingStore): Promise<KeysState> {
  const entry = await sealed.read();
  const revoked = entry?.state === 'confirmed' && entry.root_revoked !== null;
  return { custody: custodyOf(entry), secured: revoked && (await readKeyPair(working, 'bootstrap')) === undefined };
}

function custodyOf(entry: SealedEntry | undefined): CustodyState {
  switch (entry?.state) {
    case 'intent':
    case 'reply':
      return { state: entry.state, node: entry.node_id };
    case 'confirmed':
      return {
        state: 'confirmed',
        clusterId: entry.cluster_id,
        seal: entry.seal,
        ...(entry.messages.length === 0 && { hasPlainShares: true }),
      };
    case 'archived':
    case undefined:
      return { state: 'none' };
  }
}
