import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { hasCode } from '../../schema/index.js';
import type { KeyFile } from './holders.js';

/** Names of files that contain no key: notes, and files that file managers and version control create. */
const NO_KEYS = /^(\.|.*\.md$|README|Thumbs\.db$|desktop\.ini$)/i;

/** The files in a directory of share holders' keys, in the order of their names; none if it does not exist. */
export function keyFilesIn(dir: string): readonly KeyFile[] {
  if (!existsSync(dir)) return [];
  const names = readdirSync(dir).filter((name) => !NO_KEYS.test(name));
  return names.sort().map((name) => ({ name: join(dir, name), content: contentOf(join(dir, name)) }));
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
