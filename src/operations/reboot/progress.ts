import * as z from 'zod';
import { type EnvironmentStore, encodeJson, readDocument } from '../../state/index.js';

const KEY = 'cluster/reboot';
/** After this long, the same command is meant for newer updates, and starts with the first server again. */
const RESUMABLE_MS = 24 * 3_600_000;

const rebootProgress = z.object({
  schema: z.literal(1),
  /** `command` is a digest. */
  request: z.object({ node: z.string().nullable(), command: z.string().nullable(), if_needed: z.boolean() }),
  updated: z.iso.datetime(),
  /** Nodes whose servers are finished. */
  done: z.array(z.string()),
  current: z
    .object({
      node: z.string(),
      /** Whether it took traffic before, and so gets it back. */
      drained: z.boolean(),
      /** Whether the user's command has succeeded there. */
      ran: z.boolean(),
      /** The boot that was asked to end; null before that. */
      boot: z.string().nullable(),
    })
    .nullable(),
});

/** How far an unfinished `quorate reboot` has come. */
export type RebootProgress = z.infer<typeof rebootProgress>;

export async function readProgress(store: EnvironmentStore): Promise<RebootProgress | null> {
  return (await readDocument(store, KEY, rebootProgress)) ?? null;
}

/** @param progress null when the command has finished */
export async function writeProgress(store: EnvironmentStore, progress: RebootProgress | null): Promise<void> {
  if (progress === null) await store.delete(KEY);
  else await store.put(KEY, encodeJson({ ...progress, updated: new Date().toISOString() }));
}

export function isResumable({ updated }: RebootProgress): boolean {
  return Date.now() - Date.parse(updated) < RESUMABLE_MS;
}
