import { readFile } from 'node:fs/promises';
import * as z from 'zod';
import { writeFileAtomically } from './atomic-file.js';
import { tryParseJson } from './json.js';
import { identityOf, isAlive, type ProcessIdentity } from './process-identity.js';

/** Writes the pid file of a running process, this one by default. */
export async function writePidFile(path: string, pid: number = process.pid): Promise<ProcessIdentity> {
  const identity = await identityOf(pid);
  if (identity === null) throw new Error(`no pid file ${path} can be written: no process ${pid} is running`);
  await writeFileAtomically(path, `${JSON.stringify(identity)}\n`);
  return identity;
}

/** The content of a pid file; null when there is none, or when it is damaged, for example by a power loss. */
export async function readPidFile(path: string): Promise<ProcessIdentity | null> {
  const text = await readFile(path, 'utf8').catch(() => '');
  return processIdentity.safeParse(tryParseJson(text)).data ?? null;
}

/** The process that a pid file names, if exactly that process still runs. */
export async function readLivePid(path: string): Promise<ProcessIdentity | null> {
  const identity = await readPidFile(path);
  return identity !== null && (await isAlive(identity)) ? identity : null;
}

/** A {@link ProcessIdentity} as it is kept in files. */
export const processIdentity = z.object({
  pid: z.number().int().positive(),
  startTime: z.number().int().nonnegative(),
  bootId: z.string(),
});
