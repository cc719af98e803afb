import { homedir } from 'node:os';
import { join } from 'node:path';

/** `quorate` in the user's cache directory. The XDG specification says to ignore a relative path. */
export function cacheDirectory(env: NodeJS.ProcessEnv = process.env): string {
  const cache = env['XDG_CACHE_HOME'];
  return join(cache?.startsWith('/') ? cache : join(env['HOME'] ?? homedir(), '.cache'), 'quorate');
}
