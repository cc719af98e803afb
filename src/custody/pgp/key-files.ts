import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { hasCode } from '../../schema/index.js';
import type { KeyFile } from './holders.js';

/** Names of files that contain no key: notes, and files that file managers and version control create. */
const NO_KEYS = /^(\.|.*\.md$|README|Thumbs\.db$|desktop\.ini$)/i;

/** The files in a directory of share holders' keys, in the order of their names; none if it does not exist. */
export function keyFilesIn(folder: string): readonly KeyFile[] {
  if (!existsSync(folder)) return [];
  const names = readdirSync(folder).filter((name) => !NO_KEYS.test(name));
  return names.sort().map((name) => ({ name: join(folder, name), content: contentOf(join(folder, name)) }));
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
