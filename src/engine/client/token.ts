import * as z from 'zod';
import { dataOf } from './answer.js';
import { authOf, type TokenGrant } from './auth.js';
import type { CallOptions } from './options.js';
import { segment } from './path.js';
import type { Transport } from './transport.js';

/** A token to create, with the engine's field names. Durations are written like `1h`. */
export interface TokenRequest {
  readonly policies?: readonly string[];
  readonly ttl?: string;
  readonly explicit_max_ttl?: string;
  /** Makes the token renewable without limit, for this period each time. */
  readonly period?: string;
  readonly type?: 'service' | 'batch';
  readonly display_name?: string;
  readonly renewable?: boolean;
  readonly no_parent?: boolean;
  readonly meta?: Readonly<Record<string, string>>;
}

const lookupBody = dataOf(
  z.object({
    accessor: z.string(),
    display_name: z.string(),
    policies: z.array(z.string()),
    /** Seconds left; 0 for a root token, which does not expire. */
    ttl: z.number(),
    type: z.string(),
    orphan: z.boolean(),
    renewable: z.boolean().default(false),
  }),
);
export type TokenState = z.infer<typeof lookupBody>;

export class TokenApi {
  constructor(private readonly transport: Transport) {}

  lookupSelf(options?: CallOptions): Promise<TokenState> {
    return this.transport.json({ method: 'GET', path: 'auth/token/lookup-self' }, lookupBody, options);
  }

  renewSelf(options?: CallOptions): Promise<TokenGrant> {
    return this.transport.json({ method: 'PUT', path: 'auth/token/renew-self', body: {} }, authOf, options);
  }

  revokeSelf(options?: CallOptions): Promise<void> {
    return this.transport.send({ method: 'PUT', path: 'auth/token/revoke-self' }, options);
  }

  /** Creates a child of the caller's token. `role` is a token role that sets policies and limits. */
  create(body: TokenRequest & { readonly role?: string }, options?: CallOptions): Promise<TokenGrant> {
    const { role, ...request } = body;
    const path = role === undefined ? 'auth/token/create' : `auth/token/create/${segment(role)}`;
    return this.transport.json({ method: 'POST', path, body: request }, authOf, options);
  }

  /** Creates a token without a parent, so that it outlives the token that created it. */
  createOrphan(body: TokenRequest, options?: CallOptions): Promise<TokenGrant> {
    return this.transport.json({ method: 'POST', path: 'auth/token/create-orphan', body }, authOf, options);
  }

  /** Creates or updates a token role. */
  putRole(name: string, body: Readonly<Record<string, unknown>>, options?: CallOptions): Promise<void> {
    return this.transport.send({ method: 'POST', path: `auth/token/roles/${segment(name)}`, body }, options);
  }
}
