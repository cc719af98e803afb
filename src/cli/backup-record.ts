import type { CommandIO } from '../lib/index.js';
import { reasonOf } from '../schema/index.js';
import { isDenied } from '../state/index.js';

/**
 * Waits for a record that closes a recovery risk. The command has done its work by then, and may have a store that is
 * read-only or lost, so a failure is only noted.
 *
 * @returns whether it was written
 */
export async function recorded({ note }: Pick<CommandIO, 'note'>, writing: Promise<void>): Promise<boolean> {
  try {
    await writing;
    return true;
  } catch (error) {
    const fix = isDenied(error) ? '. `quorate permissions ENV` prints a policy that allows it' : '';
    note(`not recorded for \`quorate doctor\`: ${reasonOf(error)}${fix}`);
    return false;
  }
}
