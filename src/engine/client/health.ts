import * as z from 'zod';

export const healthBody = z.object({
  initialized: z.boolean(),
  sealed: z.boolean(),
  standby: z.boolean(),
  version: z.string(),
  server_time_utc: z.number(),
  cluster_name: z.string().optional(),
  cluster_id: z.string().optional(),
  removed_from_cluster: z.boolean().optional(),
  /** Only Vault says this, in every edition: OpenBao has no such field. */
  enterprise: z.boolean().optional(),
  /** Vault 1.19 and later: whether a standby is in contact with its leader. */
  ha_connection_healthy: z.boolean().optional(),
});
export type HealthBody = z.infer<typeof healthBody>;

/**
 * `code` is the HTTP status: 200 active, 429 standby, 472 DR secondary, 473 performance standby, 474 standby without
 * contact to its leader, 501 not initialized, 503 sealed, 530 removed from the cluster, 404 in recovery mode. `body` is
 * null if the answer is not a health document.
 */
export interface Health {
  readonly code: number;
  readonly body: HealthBody | null;
}
