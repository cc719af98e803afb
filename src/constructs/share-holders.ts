import { holdersIn, keyFilesIn } from '../custody/pgp/index.js';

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
export function shareHolders(dir: string): readonly string[] {
  return holdersIn(keyFilesIn(dir)).map(({ key }) => key);
}
