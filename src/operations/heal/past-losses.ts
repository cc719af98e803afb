import * as z from 'zod';
import { decodeJson, type EnvironmentStore, encodeJson } from '../../state/index.js';

const FOLDER = 'history/losses/';

/** A machine that was lost and is made up for. Both times are those of a look, which is taken every 30 s. */
const pastLoss = z.object({
  schema: z.literal(1),
  machine: z.string(),
  /** When it was first seen lost (ISO 8601). */
  lost: z.iso.datetime(),
  /** When it was back, or another machine voted in its place (ISO 8601). */
  whole: z.iso.datetime(),
});
export type PastLoss = z.infer<typeof pastLoss>;

/** When each lost machine was first seen lost, by its id. */
type Lost = Readonly<Record<string, string>>;

/** The machines that were lost at an earlier look and are not at this one. */
export function endedSince(before: { readonly lost: Lost }, now: { readonly lost: Lost }): Lost {
  return Object.fromEntries(Object.entries(before.lost).filter(([id]) => now.lost[id] === undefined));
}

/** Keeps the record of losses that have ended, for good. */
export async function keepLosses(store: EnvironmentStore, ended: Lost, whole: string): Promise<void> {
  for (const [machine, lost] of Object.entries(ended)) {
    const loss: PastLoss = { schema: 1, machine, lost, whole };
    await store.put(`${FOLDER}${lost.replace(/[:.]/g, '-')}-${machine}`, encodeJson(loss));
  }
}

/** All losses that have ended, oldest first. */
export async function readPastLosses(store: EnvironmentStore): Promise<readonly PastLoss[]> {
  const losses: PastLoss[] = [];
  for (const key of (await store.list(FOLDER)).toSorted()) {
    const value = await store.get(key);
    if (value) losses.push(decodeJson(pastLoss, value.body, key));
  }
  return losses;
}
