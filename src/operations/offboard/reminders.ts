// Unfinished replacements of keys, for `status` and `doctor`.
import type { ClusterSpec } from '../../cluster/index.js';
import { SealedStore } from '../../custody/index.js';
import type { Environment } from '../../environment/index.js';
import { shellWord } from '../../lib/index.js';
import { reasonOf } from '../../schema/index.js';
import { describeSplit, readExposure } from '../keys/exposure.js';
import { readOffboarding } from './record.js';

interface Reminder {
  readonly message: string;
  readonly fix: string;
  /** The former share holders whom it concerns. @default no particular one */
  readonly holders?: readonly string[];
}

/** Reads only the store. If it cannot, the reminder says so. */
export async function keyReminders(environment: Environment, spec: ClusterSpec): Promise<readonly Reminder[]> {
  try {
    return await readReminders(environment, spec);
  } catch (error) {
    const message = `Whether former share holders still know keys could not be checked: ${reasonOf(error)}`;
    return [{ message, fix: "Run the command with an operator's access to the store." }];
  }
}

async function readReminders({ store }: Environment, spec: ClusterSpec): Promise<readonly Reminder[]> {
  const offboarding = await readOffboarding(store);
  if (offboarding) {
    const { person, are_logins_ended } = offboarding;
    const logins = are_logins_ended ? '' : ', and their logins may still work';
    const fix = `Continue with \`npx quorate keys offboard ${spec.environment} ${shellWord(person)}\`.`;
    return [{ message: `The keys that ${person} knows are not all replaced${logins}`, fix, holders: [person] }];
  }
  if (spec.custody.type === 'lab') return [];
  const entry = await new SealedStore(store, spec.name).read();
  // The recovery risks ask for the first rekey of an adopted cluster.
  if (entry?.state !== 'confirmed' || entry.recipients.length === 0) return [];
  const { rekey_due, also_opened_by } = await readExposure(store, spec, entry);
  if (!rekey_due) return [];
  const splits = [entry, ...also_opened_by].map(describeSplit).join(', or ');
  const message = `The stack's share holders and threshold are not in effect: new snapshots may open with ${splits}`;
  return [{ message, fix: `A threshold of holders runs \`npx quorate keys rekey ${spec.environment}\`.` }];
}
