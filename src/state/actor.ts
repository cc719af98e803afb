import { randomBytes } from 'node:crypto';
import { hostname, userInfo } from 'node:os';
import * as z from 'zod';
import { identityOf, isAlive, os, processIdentity } from '../lib/index.js';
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

/**
 * Identifies a process in a store that several hosts may share. The pid namespace shows whether the reader can look up
 * the pid: containers on one host share the boot id.
 */
export const sharedIdentity = processIdentity.extend({ pidNamespace: z.string() });
export type SharedIdentity = z.infer<typeof sharedIdentity>;

/** `elsewhere`: another host, boot or container, so that nothing can be said about it from here. */
export type ProcessState = 'running' | 'gone' | 'elsewhere';

let self: SharedIdentity | undefined;

/** Identity of this process. */
export async function ownProcess(): Promise<SharedIdentity> {
  self ??= { ...processIdentity.parse(await identityOf()), pidNamespace: os.pidNamespace() };
  return self;
}

/** Whether that process still runs. A zombie counts as gone: it will never take another step. */
export async function processState(identity: SharedIdentity): Promise<ProcessState> {
  const { bootId, pidNamespace } = await ownProcess();
  if (identity.bootId !== bootId || identity.pidNamespace !== pidNamespace) return 'elsewhere';
  return (await isAlive(identity)) ? 'running' : 'gone';
}

/** Id of one operation: `<kind>-<8 random>`, for example `deploy-5f0c92ab`. Ids are never used again. */
export function newOperationId(kind: string): string {
  return `${kind}-${randomBytes(4).toString('hex')}`;
}
