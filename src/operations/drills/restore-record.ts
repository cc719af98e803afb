import * as z from 'zod';
import { type EnvironmentStore, encodeJson, readDocument, readDocuments } from '../../state/index.js';

const DIR = 'drills/restore';

/** What a restore drill found. Only drills that found everything are kept. */
export const restoreDrill = z.object({
  /** End of the drill, ISO 8601. */
  when: z.string(),
  snapshot: z.string(),
  cluster_id: z.string(),
  /** Index of the snapshot's last log entry, and the last index that the copy applied. */
  index: z.number().int(),
  applied_index: z.number().int(),
  /** Paths of the copy's secrets engines and authentication methods, and how many policies it had. */
  mounts: z.array(z.string()),
  policies: z.number().int(),
  /** Network interfaces in the sandbox, and the number of addresses that could not be reached from there. */
  fence: z.object({ interfaces: z.array(z.string()), refused: z.number().int() }),
  /** Milliseconds that it took to initialize the copy, to restore the snapshot, to check it and to remove the copy. */
  phases: z.object({ founded: z.number(), restored: z.number(), checked: z.number(), removed: z.number() }),
});
export type RestoreDrill = z.infer<typeof restoreDrill>;

/** Keeps the result of a drill permanently. */
export async function keepDrill(store: EnvironmentStore, drill: RestoreDrill): Promise<void> {
  await store.put(`${DIR}/${drill.when.replace(/[:.]/g, '-')}`, encodeJson(drill), { absent: true });
}

/** All drills that found everything, oldest first. */
export async function allDrills(store: EnvironmentStore): Promise<readonly RestoreDrill[]> {
  return await readDocuments(store, `${DIR}/`, restoreDrill);
}

/** The last drill that found everything, or null. */
export async function lastDrill(store: EnvironmentStore): Promise<RestoreDrill | null> {
  const newest = (await store.list(`${DIR}/`)).toSorted().at(-1);
  return (newest && (await readDocument(store, newest, restoreDrill))) || null;
}
