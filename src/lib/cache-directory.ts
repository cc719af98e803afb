import { readdir, stat } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';

const UNUSED_AFTER_MS = 90 * 24 * 3_600_000;

/** `quorate` in the user's cache directory. The XDG specification says to ignore a relative path. */
export function cacheDirectory(env: NodeJS.ProcessEnv = process.env): string {
  const cache = env['XDG_CACHE_HOME'];
  return join(cache?.startsWith('/') ? cache : join(env['HOME'] ?? homedir(), '.cache'), 'quorate');
}

/**
 * Paths of the entries of a cache directory that were last used more than 90 days ago.
 *
 * @param marker the file in an entry that each use modifies; an entry without it is kept. @default the entry itself
 */
export async function unusedEntries(dir: string, marker = ''): Promise<string[]> {
  const unused: string[] = [];
  for (const name of await readdir(dir)) {
    const used = await stat(join(dir, name, marker)).catch(() => undefined);
    if (used && Date.now() - used.mtimeMs > UNUSED_AFTER_MS) unused.push(join(dir, name));
  }
  return unused;
}
