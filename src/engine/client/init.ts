import * as z from 'zod';
import type { CallOptions } from './options.js';
import type { Transport } from './transport.js';

/** Shamir has unseal shares, every other seal has recovery shares. The engine refuses the wrong kind. */
export type ShareKind = 'unseal' | 'recovery';

/**
 * Parameters of an initialization. Parse every PGP key and encrypt to it first: the engine answers 400 to a key that
 * cannot encrypt, but is initialized all the same, and then nobody has the keys.
 */
export interface InitRequest {
  readonly kind: ShareKind;
  readonly shares: number;
  readonly threshold: number;
  /** Base64 of binary public keys, one per share. `plaintext` returns shares and root token unencrypted. */
  readonly protection: { readonly shareKeys: readonly string[]; readonly rootTokenKey: string } | 'plaintext';
}

const initBody = z.object({
  keys: z.array(z.string()).default([]),
  keys_base64: z.array(z.string()).default([]),
  recovery_keys: z.array(z.string()).nullish(),
  recovery_keys_base64: z.array(z.string()).nullish(),
  root_token: z.string(),
});

/** The shares in hex and base64, and the root token. If PGP keys were given, all of them are PGP messages. */
export interface InitReply {
  readonly shares: readonly string[];
  readonly sharesBase64: readonly string[];
  readonly rootToken: string;
}

/**
 * Initializes a cluster. This is possible only once, and the reply cannot be requested again. Needs no token.
 *
 * @throws Error when a PGP key is empty, or there is not one key per share: the engine would return secrets
 *   unencrypted.
 */
export async function init(transport: Transport, request: InitRequest, options?: CallOptions): Promise<InitReply> {
  const body = { ...shareFields(request), ...rootField(request) };
  const reply = await transport.json({ method: 'PUT', path: 'sys/init', body }, initBody, options);
  return request.kind === 'unseal'
    ? { shares: reply.keys, sharesBase64: reply.keys_base64, rootToken: reply.root_token }
    : {
        shares: reply.recovery_keys ?? [],
        sharesBase64: reply.recovery_keys_base64 ?? [],
        rootToken: reply.root_token,
      };
}

function shareFields({ kind, shares, threshold, protection }: InitRequest): object {
  const keys = protection === 'plaintext' ? {} : { pgp: protection.shareKeys };
  if (keys.pgp !== undefined && (keys.pgp.length !== shares || keys.pgp.some((key) => key === ''))) {
    throw new Error(
      `Initialization needs one non-empty PGP key per share: expected ${shares}, received ${keys.pgp.length}`,
    );
  }
  return kind === 'unseal'
    ? { secret_shares: shares, secret_threshold: threshold, pgp_keys: keys.pgp }
    : { recovery_shares: shares, recovery_threshold: threshold, recovery_pgp_keys: keys.pgp };
}

function rootField({ protection }: InitRequest): object {
  if (protection === 'plaintext') return {};
  if (protection.rootTokenKey === '') {
    throw new Error('An empty root token key makes the engine return the root token in plain text; give a PGP key');
  }
  return { root_token_pgp_key: protection.rootTokenKey };
}
