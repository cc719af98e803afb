import * as z from 'zod';

/** The engine's background work: revoking expired leases, rotating static roles, rebuilding CRLs, other periodic tasks. */
export const backgroundKind = z.enum(['revocation', 'rotation', 'crl', 'periodic']);
export type BackgroundKind = z.infer<typeof backgroundKind>;

/** The failures of one kind in one mount. */
const backgroundFailure = z.object({
  kind: backgroundKind,
  /** The mount's path. In a namespace it may be the mount's accessor, or the prefix of the leases. */
  mount: z.string(),
  /** Number of leases, roles, issuers or tasks. */
  count: z.number(),
  /** The error of one of them, with secrets masked. */
  error: z.string(),
});
export type BackgroundFailure = z.infer<typeof backgroundFailure>;

/** What the leader's agent knows about the engine's background work. */
export const backgroundState = z.object({
  failures: z.array(backgroundFailure),
  /** Why the agent cannot query the engine, and so knows only what the engine logs; null when it can. */
  unchecked: z.string().nullable(),
});

/** The CRLs of a PKI mount with this in its description are not checked for expiry. */
export const NO_CRL = 'quorate=no-crl';
