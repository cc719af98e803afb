import { randomBytes } from 'node:crypto';
import { hostname, userInfo } from 'node:os';
import { APPROVED_BY } from '../schema/index.js';

/** Who is operating, as `user@host`: for lock holders, journals and reports. */
export function who(): string {
  return `${userName()}@${hostname()}`;
}

/** Who approved what this process does, as whoever started it says; undefined when nothing was said. */
export function approval(env: Readonly<Record<string, string | undefined>> = process.env): string | undefined {
  return env[APPROVED_BY]?.trim() || undefined;
}

/** A uid without an entry in the user database is common in containers. */
function userName(): string {
  try {
    return userInfo().username;
  } catch {
    return `uid-${process.getuid?.() ?? 'unknown'}`;
  }
}

/** Id of one operation: `<kind>-<8 random>`, for example `deploy-5f0c92ab`. Ids are never used again. */
export function newOperationId(kind: string): string {
  return `${kind}-${randomBytes(4).toString('hex')}`;
}
