import { accessSync, constants, type Stats, statfsSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { hasCode } from '../../protocol/index.js';

const OWNER_WRITES = 0o200;

/** The metadata of the file that the engine would open; undefined when there is none. */
export function auditFile(path: string): Stats | undefined {
  try {
    return statSync(path);
  } catch {
    return undefined;
  }
}

/**
 * Why an engine could not write its audit log at this path, as far as the file system shows it; null for no reason. The
 * agent may be another user than the engine, so it does not try to write.
 */
export function obstacleAt(path: string): string | null {
  const file = auditFile(path);
  if (file?.isFile() === false) return `${path} is not a regular file`;
  if (file && file.uid !== 0 && (file.mode & OWNER_WRITES) === 0) return `the owner of ${path} may not write to it`;
  const location = file ? path : dirname(path);
  try {
    const { blocks, bavail } = statfsSync(location);
    if (blocks > 0 && bavail === 0) return `the file system of ${path} is full`;
    accessSync(location, constants.W_OK);
  } catch (error) {
    if (hasCode(error, 'EROFS')) return `the file system of ${path} is read-only`;
    if (hasCode(error, 'EPERM')) return `${location} is immutable`;
  }
  return null;
}
