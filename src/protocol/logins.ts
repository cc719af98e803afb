import * as z from 'zod';

/** The logins at one auth method since the node became the leader, from its audit log. */
export const mountLogins = z.object({
  /** With its namespace, for example `team/auth/kubernetes/`. */
  mount: z.string(),
  type: z.string(),
  accepted: z.number(),
  refused: z.number(),
  /** Set while the method refuses everybody: the refusals since the last accepted login, and the latest error. */
  refusing: z.object({ count: z.number(), for_ms: z.number(), error: z.string() }).optional(),
});
export type MountLogins = z.infer<typeof mountLogins>;
