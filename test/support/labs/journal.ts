import { readJournal } from '../../../src/state/index.js';
import type { LabAccess } from './lab-access.js';

/** The entries of the newest operation of this kind, each as the type of its step and its state. */
export async function journalOf(access: LabAccess, kind: string): Promise<string[]> {
  const entries = (await readJournal(access.environment.store)).filter(({ entry }) => entry.kind === kind);
  const newest = entries.at(-1)?.entry.operation;
  return entries
    .filter(({ entry }) => entry.operation === newest)
    .map(({ entry }) => `${entry.what?.type ?? entry.step} ${entry.state}`);
}
