import * as z from 'zod';
import { type InitReply, type InitState, type SealType, sealType } from '../../schema/index.js';

/** What was decided before the engine was asked. It stays in the entry permanently. */
const decided = z.object({
  schema: z.literal(1),
  cluster: z.string(),
  operation: z.string(),
  /** The only node that may be initialized. */
  node_id: z.string(),
  seal: sealType,
  kind: z.enum(['unseal', 'recovery']),
  shares: z.number().int().min(1),
  threshold: z.number().int().min(1),
  /** The share holders, in the order of the shares. */
  recipients: z.array(z.object({ name: z.string(), fingerprint: z.string() })),
  /** ISO 8601. */
  intended: z.string(),
});

/** What the engine returned, encrypted. */
const given = z.object({
  /** Base64 PGP messages, one per share holder. */
  messages: z.array(z.string()),
  /** Base64 PGP message to the bootstrap key; null once the root token is revoked. */
  root_token: z.string().nullable(),
  /** ISO 8601. */
  replied: z.string(),
});

const known = z.object({
  cluster_id: z.string(),
  /** ISO 8601. */
  confirmed: z.string(),
  /** ISO 8601; null while the root token may still be valid. */
  root_revoked: z.string().nullable(),
});

/**
 * Names a set of shares, also in snapshots: `initial` for the shares from the initialization, otherwise the nonce of
 * the rekey operation that created the set, which the engine keeps in its storage. Not secret.
 */
const generation = z.string();

/** The shares that one rekey operation created, possibly for other holders and in another number. */
const shareSet = z.object({
  generation,
  shares: z.number().int().min(1),
  threshold: z.number().int().min(1),
  recipients: z.array(z.object({ name: z.string(), fingerprint: z.string() })),
  /** Base64 PGP messages, one per share holder. */
  messages: z.array(z.string()),
  /** When the engine returned the shares (ISO 8601). */
  given: z.string(),
});
export type ShareSet = z.infer<typeof shareSet>;

const rekeyed = z.object({
  /** Generation of the shares in use. */
  generation,
  /** Shares that the engine returned. They come into force once their holders have verified them. */
  pending: shareSet.nullable(),
  /** Sets that are not in use, oldest first. A snapshot with a Shamir seal needs the shares of that time. */
  former: z.array(shareSet),
  /** When each generation came into force (ISO 8601), oldest first. Before the first one, `initial` was in use. */
  in_force: z.array(z.object({ since: z.string(), generation: z.string() })),
  /** The generations that began with a new root key, each with the master key that a peer seal had then. */
  rotations: z.array(z.object({ generation: z.string(), master: z.string().nullable() })).optional(),
});

const intent = decided.extend({ state: z.literal('intent') });
const reply = decided.extend({ state: z.literal('reply'), ...given.shape });
const confirmed = decided.extend({ state: z.literal('confirmed'), ...given.shape, ...known.shape, ...rekeyed.shape });
const archived = decided.extend({
  state: z.literal('archived'),
  ...given.partial().shape,
  ...known.partial().shape,
  ...rekeyed.shape,
  /** ISO 8601. */
  archived: z.string(),
  /** Reason, for example that the cluster was destroyed or its machines were lost. */
  reason: z.string(),
});

/**
 * Custody's record of a cluster's keys. It is an `intent` before the engine is asked, a `reply` once the
 * encrypted shares are stored, `confirmed` once the id of their cluster is known, and `archived` when that cluster no
 * longer exists.
 */
export const sealedEntry = z.discriminatedUnion('state', [intent, reply, confirmed, archived]);
export type SealedEntry = z.infer<typeof sealedEntry>;
export type EntryState = SealedEntry['state'];
export type EntryIn<S extends EntryState> = Extract<SealedEntry, { state: S }>;

/** State of the cluster's servers when an initialization is decided. */
export type ServersView =
  /** Every desired server answered, and none is initialized. */
  | { readonly state: 'empty' }
  /** At least one server is initialized; `nodes` lists these. `cluster_id` is null while the cluster is sealed. */
  | { readonly state: 'initialized'; readonly cluster_id: string | null; readonly nodes: readonly string[] }
  /** No server is known to be initialized, but not all answered. */
  | { readonly state: 'unknown'; readonly unreachable: readonly string[] };

/** State of the node that the entry names: what its agent answers, or that the platform reports its machine gone. */
export type NodeView = InitState | { readonly state: 'gone' } | { readonly state: 'unreachable' };

/** What is decided before a node is asked. */
export type Intent = Pick<
  EntryIn<'intent'>,
  'operation' | 'node_id' | 'seal' | 'kind' | 'shares' | 'threshold' | 'recipients'
>;

/** Events that change an entry. */
export type CustodyEvent =
  /** `supersedes` is the operation of an earlier intent whose node no longer exists or was never initialized. */
  | { readonly event: 'intend'; readonly intent: Intent; readonly supersedes?: string }
  | { readonly event: 'reply'; readonly reply: InitReply }
  | { readonly event: 'confirm'; readonly cluster_id: string }
  | { readonly event: 'root-revoked' }
  /** The engine returned new shares. The old ones stay in force until the new ones are verified. */
  | { readonly event: 'rekey'; readonly set: Omit<ShareSet, 'given'> }
  /** The holders of the pending shares have verified them. */
  | { readonly event: 'rekey-proven' }
  /** The pending shares are dropped, and those in force stay in force. */
  | { readonly event: 'rekey-cancelled' }
  /** The root key was replaced for this generation, so that earlier shares open none of its snapshots. */
  | { readonly event: 'root-rotated'; readonly generation: string; readonly master: string | null }
  /** An older snapshot was restored, so the shares of that time are in force again. */
  | { readonly event: 'back-in-force'; readonly generation: string }
  /** The cluster moved to another type of seal, so unseal shares became recovery shares or the reverse. */
  | { readonly event: 'migrated'; readonly seal: SealType }
  /** A failover or `quorate adopt` takes over an existing cluster together with its keys. */
  | { readonly event: 'adopt'; readonly entry: EntryIn<'confirmed'> }
  | { readonly event: 'archive'; readonly reason: string };

/** Prefix of the operation id in the entry of an adopted cluster. */
export const ADOPTION = 'adopt';

/** Whether the cluster came from outside, so that this environment did not initialize it. */
export function isAdopted(entry: SealedEntry | undefined): boolean {
  return entry?.state === 'confirmed' && entry.operation.startsWith(`${ADOPTION}-`);
}
