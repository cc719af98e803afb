// Nodes get keys that are derived from the master key, never that one. So a node cannot work out the key after its
// removal, while the same shares open every generation, and with it every snapshot.
import { hkdfSync, randomBytes } from 'node:crypto';
import * as z from 'zod';
import { peerKeyId, QuorateError, type SealKey } from '../../schema/index.js';
import type { WorkingStore } from '../working/working-store.js';

const KEY_BYTES = 32;
const FINGERPRINT_BYTES = 8;
const document = z.object({ key: z.string() });
const nameOf = (fingerprint: string) => `keys/peers-${fingerprint}`;

/** The master key of a peer seal. */
export class MasterKey {
  /** Names the key and tells nothing of it. */
  readonly fingerprint: string;
  readonly #bytes: Buffer;

  /** @param bytes @default a new key */
  constructor(bytes: Uint8Array = randomBytes(KEY_BYTES)) {
    this.#bytes = Buffer.from(bytes);
    this.fingerprint = this.#derive('fingerprint', FINGERPRINT_BYTES).toString('hex');
  }

  /** Secret. */
  bytes(): Uint8Array {
    return Uint8Array.from(this.#bytes);
  }

  /** The key that nodes get in this generation. */
  keyOf(generation: number): SealKey {
    const key = this.#derive(`generation ${generation}`, KEY_BYTES).toString('base64');
    return { id: peerKeyId(this.fingerprint, generation), key };
  }

  #derive(purpose: string, length: number): Buffer {
    return Buffer.from(hkdfSync('sha256', this.#bytes, '', `quorate-peer-seal ${purpose}`, length));
  }
}

/** The master key with this fingerprint; undefined when the store does not have it whole. */
export async function findMasterKey(working: WorkingStore, fingerprint: string): Promise<MasterKey | undefined> {
  const kept = await working.read(nameOf(fingerprint), document);
  const key = kept && new MasterKey(Buffer.from(kept.key, 'base64'));
  return key?.fingerprint === fingerprint ? key : undefined;
}

/** @throws QuorateError `QRT-SEAL-KEY-LOST` */
export async function masterKey(working: WorkingStore, fingerprint: string): Promise<MasterKey> {
  const key = await findMasterKey(working, fingerprint);
  if (key) return key;
  throw new QuorateError(
    'QRT-SEAL-KEY-LOST',
    `the key ${fingerprint} of the peer seal is not in ${working.location}`,
    'Its share holders bring it back: `quorate unseal ENV --shares`. Restart no node until then.',
  );
}

/** Stores the key and reads it back. Each has a name of its own, so that none replaces another; none is ever deleted. */
export async function keepMasterKey(working: WorkingStore, key: MasterKey): Promise<void> {
  if (await findMasterKey(working, key.fingerprint)) return;
  await working.write(nameOf(key.fingerprint), { key: Buffer.from(key.bytes()).toString('base64') });
  await masterKey(working, key.fingerprint);
}
