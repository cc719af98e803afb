import * as z from 'zod';
import { type EnvironmentStore, encodeJson, readDocument } from '../state/index.js';
import type { Pause } from './model/index.js';

const KEY = 'cluster/pause';

const stored: z.ZodType<Pause> = z.object({ by: z.string(), since: z.string() });

/** The pause that an operator asked for, or null. Neither pausing nor resuming needs the lock. */
export async function readPause(store: EnvironmentStore): Promise<Pause | null> {
  return (await readDocument(store, KEY, stored)) ?? null;
}

/** Pauses the environment: an operation that is in progress stops before its next change. */
export async function writePause(store: EnvironmentStore, pause: Pause): Promise<void> {
  await store.put(KEY, encodeJson(pause));
}

/** Ends the pause. Interrupted operations do not continue by themselves. */
export async function deletePause(store: EnvironmentStore): Promise<void> {
  await store.delete(KEY);
}
