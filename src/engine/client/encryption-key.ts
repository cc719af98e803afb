import * as z from 'zod';
import { dataOf } from './answer.js';
import type { Transport } from './transport.js';

const keyBody = dataOf(
  z.object({
    term: z.number().int(),
    install_time: z.string(),
    /** Number of encryptions with this key, as the engine estimates it. */
    encryptions: z.number().int().nullish(),
  }),
);

/** The key with which the engine now encrypts its storage. */
export type EncryptionKey = z.infer<typeof keyBody>;

/** The barrier's encryption key. It never leaves the engine. Former keys are kept for reading old data. */
export class EncryptionKeyApi {
  constructor(private readonly transport: Transport) {}

  status(): Promise<EncryptionKey> {
    return this.transport.json({ method: 'GET', path: 'sys/key-status' }, keyBody);
  }

  /** Makes the engine encrypt new data with a new key. */
  rotate(): Promise<void> {
    return this.transport.send({ method: 'POST', path: 'sys/rotate' });
  }
}
