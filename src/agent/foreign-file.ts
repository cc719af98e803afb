import { closeSync, constants, fstatSync, openSync, type Stats } from 'node:fs';
import { hasCode } from '../protocol/index.js';

const { O_NOFOLLOW, O_NONBLOCK } = constants;

/** After these system errors a path counts as having no file. */
const NOT_A_FILE = ['ENOENT', 'ELOOP', 'ENXIO', 'EISDIR', 'EACCES', 'ENODEV'];

/**
 * Uses a file in a directory where another user can write too: on an nspawn machine the engine's user owns the logs, and
 * could put anything there under the expected name. These count as missing: a symbolic link, which could lead to a file
 * that only the agent may touch; a pipe, which would block the agent; and a file that has a second name elsewhere.
 *
 * @param flags `O_RDONLY` or `O_RDWR`
 * @returns the result of `use`; undefined when there is no such file
 */
export function withForeignFile<T>(
  path: string,
  use: (file: number, found: Stats) => T,
  flags: number = constants.O_RDONLY,
): T | undefined {
  const file = opened(path, flags);
  if (file === undefined) return undefined;
  try {
    const found = fstatSync(file);
    return found.isFile() && found.nlink === 1 ? use(file, found) : undefined;
  } finally {
    closeSync(file);
  }
}

function opened(path: string, flags: number): number | undefined {
  try {
    return openSync(path, flags | O_NOFOLLOW | O_NONBLOCK);
  } catch (error) {
    if (hasCode(error, ...NOT_A_FILE)) return undefined;
    throw error;
  }
}
