import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { holdersIn } from '../custody/pgp/index.js';
import { hasCode } from '../schema/index.js';

/** Names of files that contain no key: notes, and files that file managers and version control create. */
const NO_KEYS = /^(\.|.*\.md$|README|Thumbs\.db$|desktop\.ini$)/i;

/**
 * Reads the PGP public keys of the share holders from a directory, in the order of the file names. The result is for
 * {@link Custody.pgp}. Keys can be armored or binary, and a file can contain several. Every file counts, except notes
 * (`README`, `*.md`) and files whose name begins with a dot.
 *
 * @returns an empty list if the directory does not exist
 * @throws QuorateError `QRT-HOLDER-FILE` naming a file that contains no share holder's key.
 * @example
 * const recipients = shareHolders('stacks/recipients/prod');
 * Custody.pgp({ recipients, threshold: 2 });
 */
export function shareHolders(folder: string): readonly string[] {
  if (!existsSync(folder)) return [];
  const entries = readdirSync(folder, { withFileTypes: true }).filter(({ name }) => !NO_KEYS.test(name));
  const names = entries.map(({ name }) => name).sort();
  const files = names.map((name) => ({ name: join(folder, name), content: contentOf(join(folder, name)) }));
  return holdersIn(files).map(({ key }) => key);
}

/** Reads a file. A directory counts as an empty file, so that the error names it. */
function contentOf(path: string): Uint8Array {
  try {
    return readFileSync(path);
  } catch (error) {
    if (hasCode(error, 'EISDIR')) return new Uint8Array();
    throw error;
  }
}
