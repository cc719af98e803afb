import * as z from 'zod';

const grant = z.object({
  client_token: z.string(),
  /** Empty for batch tokens, which cannot be revoked. */
  accessor: z.string(),
  policies: z.array(z.string()),
  /** Policies of the token's entity and its groups. */
  identity_policies: z.array(z.string()).nullish(),
  /** Seconds. */
  lease_duration: z.number(),
  renewable: z.boolean(),
  token_type: z.string(),
});

/** A newly issued token. Never log it. */
export type TokenGrant = z.infer<typeof grant>;

/** Schema of the answer to a login or to the creation of a token. It returns the `auth` part. */
export const authOf = z.object({ auth: grant }).transform((envelope) => envelope.auth);
