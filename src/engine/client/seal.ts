import * as z from 'zod';
import { EngineError } from './errors.js';

export const sealStatusBody = z.object({
  type: z.string(),
  initialized: z.boolean(),
  sealed: z.boolean(),
  /** Threshold. */
  t: z.number(),
  /**
   * Number of shares. 0 on a joining node that has not applied its first log entry yet; a restart would then break it.
   */
  n: z.number(),
  progress: z.number(),
  nonce: z.string().optional(),
  version: z.string(),
  migration: z.boolean().default(false),
  recovery_seal: z.boolean().default(false),
  storage_type: z.string().optional(),
  cluster_name: z.string().optional(),
  cluster_id: z.string().optional(),
  removed_from_cluster: z.boolean().default(false),
});
export type SealStatus = z.infer<typeof sealStatusBody>;

/**
 * Reads the new seal type from an OpenBao standby's error. During a seal migration, a standby that has the new seal
 * already answers with this error, also for seal status and health, until its leader has migrated the storage. Returns
 * null for any other error.
 */
export function sealAhead(error: unknown): string | null {
  if (!(error instanceof EngineError) || error.status !== 500) return null;
  const found = error.errors.map((text) => /^barrier seal type of .* does not match \w+ type of "(\w+)"$/.exec(text));
  return found.find((match) => match !== null)?.[1] ?? null;
}

/** One share, or `reset` to discard the shares given so far. */
export type UnsealRequest = { readonly key: string; readonly migrate?: boolean } | { readonly reset: true };
