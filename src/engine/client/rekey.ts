import * as z from 'zod';
import type { ShareKind } from './init.js';
import type { Transport } from './transport.js';

const statusBody = z.object({
  started: z.boolean(),
  nonce: z.string(),
  /** New threshold and number of shares. */
  t: z.number(),
  n: z.number(),
  progress: z.number(),
  required: z.number(),
  /** Set while new shares wait for their verification. */
  verification_nonce: z.string().default(''),
});
export type RekeyStatus = z.infer<typeof statusBody>;

const updateBody = z.object({
  complete: z.boolean().default(false),
  nonce: z.string(),
  progress: z.number().optional(),
  required: z.number().optional(),
  keys: z.array(z.string()).default([]),
  keys_base64: z.array(z.string()).default([]),
  verification_nonce: z.string().optional(),
});

/** Contains the new shares once `complete`, in hex and base64. If PGP keys were given, they are PGP messages. */
export type RekeyProgress = z.infer<typeof updateBody>;

const verificationBody = z.object({ nonce: z.string(), t: z.number(), progress: z.number() });

/** How many of the new shares have been verified. */
export type RekeyVerification = z.infer<typeof verificationBody>;

/** Replaces the unseal or recovery shares. */
export class RekeyApi {
  private readonly root: string;

  constructor(
    private readonly transport: Transport,
    kind: ShareKind = 'unseal',
  ) {
    this.root = kind === 'unseal' ? 'sys/rekey' : 'sys/rekey-recovery-key';
  }

  status(): Promise<RekeyStatus> {
    return this.transport.json({ method: 'GET', path: `${this.root}/init` }, statusBody);
  }

  /**
   * `pgp_keys` is base64 of binary keys, one per share; without them the shares are returned unencrypted. With
   * `require_verification` the old shares stay valid until the new ones are verified.
   */
  start(body: {
    readonly secret_shares: number;
    readonly secret_threshold: number;
    readonly pgp_keys?: readonly string[];
    readonly require_verification?: boolean;
  }): Promise<RekeyStatus> {
    return this.transport.json({ method: 'PUT', path: `${this.root}/init`, body }, statusBody);
  }

  update(key: string, nonce: string): Promise<RekeyProgress> {
    return this.transport.json({ method: 'PUT', path: `${this.root}/update`, body: { key, nonce } }, updateBody);
  }

  /** @throws EngineError when no new shares wait for their verification. */
  verificationStatus(): Promise<RekeyVerification> {
    return this.transport.json({ method: 'GET', path: `${this.root}/verify` }, verificationBody);
  }

  /** Verifies one new share. */
  verify(key: string, nonce: string): Promise<RekeyProgress> {
    return this.transport.json({ method: 'PUT', path: `${this.root}/verify`, body: { key, nonce } }, updateBody);
  }

  /** `nonce` is the one that `start` or `status` returned. */
  cancel(nonce: string): Promise<void> {
    return this.transport.send({ method: 'DELETE', path: `${this.root}/init`, body: { nonce } });
  }
}
