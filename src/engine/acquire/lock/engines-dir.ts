import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type EngineRelease, QuorateError } from '../../../schema/index.js';
import { lockPath, readLock } from './lock-file.js';

/**
 * The package's `engines` directory, with its lock and the vendors' keys. It is found from the location of this code, so that
 * neither a variable nor the working directory decides which keys are trusted.
 *
 * @throws QuorateError `QRT-ENGINE-LOCK` when the package is incomplete
 */
export function knownEnginesDir(): string {
  const program = dirname(fileURLToPath(import.meta.url));
  for (let dir = program; ; dir = dirname(dir)) {
    const found = [join(dir, 'engines'), join(dir, 'assets', 'engines')].find((one) => existsSync(lockPath(one)));
    if (found !== undefined) return found;
    if (dir === dirname(dir)) break;
  }
  throw new QuorateError('QRT-ENGINE-LOCK', `no engines/lock.json in or above ${program}`, 'Install Quorate again.');
}

let shipped: readonly EngineRelease[] | undefined;

/** Whether the package's lock has no entry of this release, so that nothing is known of how it behaves. */
export function isUnknownRelease({ name, version }: EngineRelease): boolean {
  shipped ??= readLock(knownEnginesDir()).engines;
  return !shipped.some((entry) => entry.name === name && entry.version === version);
}
