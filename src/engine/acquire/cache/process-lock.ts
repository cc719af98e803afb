import { readFile, rename, rm } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import * as z from 'zod';
import { createFileExclusively, identityOf, isAlive, processIdentity } from '../../../lib/index.js';
import { hasCode, onCode } from '../../../schema/index.js';
import type { OnProgress } from '../progress.js';

const POLL_MS = 100;

const turnFile = processIdentity.extend({ since: z.string() });
type Turn = z.infer<typeof turnFile>;

/**
 * Runs `work` while no other process does, so that concurrent callers wait for one download or build. If the process
 * that holds the turn has ended, the turn is taken over. This only saves work: programs are published by renaming, so
 * two holders at once would do no harm.
 */
export async function withLock<T>(
  path: string,
  options: { readonly onProgress?: OnProgress | undefined; readonly signal?: AbortSignal | undefined },
  work: () => Promise<T>,
): Promise<T> {
  const mine = await take(path, options);
  try {
    return await work();
  } finally {
    if ((await read(path)) === mine) await rm(path, { force: true });
  }
}

async function take(
  path: string,
  { onProgress, signal }: { readonly onProgress?: OnProgress | undefined; readonly signal?: AbortSignal | undefined },
): Promise<string> {
  const identity = await identityOf();
  if (identity === null) throw new Error('a process that runs has an identity');
  let shown: string | null = null;
  for (;;) {
    signal?.throwIfAborted();
    // The random id makes the turns of one process differ, so that two callers in the same process wait for each other.
    const mine = `${JSON.stringify({ ...identity, since: new Date().toISOString(), turn: crypto.randomUUID() })}\n`;
    if (await createFileExclusively(path, mine, { mode: 0o600 })) return mine;
    const found = await read(path);
    if (found === null) continue;
    const holder = parse(found);
    if (holder === null || !(await isAlive(holder))) {
      await discard(path, found);
      continue;
    }
    if (shown !== found) onProgress?.({ type: 'waiting', pid: holder.pid, since: holder.since });
    shown = found;
    await sleep(POLL_MS, undefined, { ...(signal ? { signal } : {}) }).catch(() => signal?.throwIfAborted());
  }
}

/**
 * Removes the turn of a dead process. It is renamed first, so that only one of several waiting processes removes it.
 */
async function discard(path: string, dead: string): Promise<void> {
  const aside = `${path}.${process.pid}.${crypto.randomUUID()}`;
  try {
    await rename(path, aside);
  } catch (error) {
    if (hasCode(error, 'ENOENT')) return;
    throw error;
  }
  // Another process was faster, and the moved file is its new turn: put it back, unless there is yet another one.
  const moved = await read(aside);
  if (moved !== null && moved !== dead) await createFileExclusively(path, moved, { mode: 0o600 });
  await rm(aside, { force: true });
}

async function read(path: string): Promise<string | null> {
  return await readFile(path, 'utf8').catch(onCode(null, 'ENOENT'));
}

function parse(content: string): Turn | null {
  try {
    return turnFile.parse(JSON.parse(content));
  } catch {
    return null;
  }
}
