import * as z from 'zod';
import type { Transport } from './transport.js';

const attemptBody = z.object({
  started: z.boolean(),
  nonce: z.string(),
  progress: z.number(),
  required: z.number(),
  complete: z.boolean(),
  /** Set once complete: the token XORed with the one-time password. */
  encoded_token: z.string().default(''),
  /** One-time password; only in the answer to `start`. */
  otp: z.string().optional(),
});
export type RootAttempt = z.infer<typeof attemptBody>;

/** Generates a root token from a quorum of shares, or a recovery token in recovery mode. */
export class GenerateRootApi {
  private readonly root: string;

  constructor(
    private readonly transport: Transport,
    kind: 'root' | 'recovery-token' = 'root',
  ) {
    this.root = `sys/generate-${kind}`;
  }

  status(): Promise<RootAttempt> {
    return this.transport.json({ method: 'GET', path: `${this.root}/attempt` }, attemptBody);
  }

  /** The token is encrypted with a one-time password, which only this answer has. */
  start(): Promise<RootAttempt> {
    return this.transport.json({ method: 'PUT', path: `${this.root}/attempt`, body: {} }, attemptBody);
  }

  update(key: string, nonce: string): Promise<RootAttempt> {
    return this.transport.json({ method: 'PUT', path: `${this.root}/update`, body: { key, nonce } }, attemptBody);
  }

  cancel(): Promise<void> {
    return this.transport.send({ method: 'DELETE', path: `${this.root}/attempt` });
  }
}

/** Decodes `encoded_token` (unpadded base64) with its one-time password. */
export function decodeRootToken(encoded: string, otp: string): string {
  const bytes = Buffer.from(encoded, 'base64');
  const pad = Buffer.from(otp, 'utf8');
  if (bytes.length !== pad.length) {
    throw new Error(`Token and one-time password differ in length: ${bytes.length} and ${pad.length} bytes`);
  }
  return Buffer.from(bytes.map((byte, index) => byte ^ (pad[index] ?? 0))).toString('utf8');
}
