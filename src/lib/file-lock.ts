import { randomBytes } from 'node:crypto';
import { readlink, symlink, unlink } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { onCode } from '../protocol/index.js';
import { ownProcess, processState, type SharedIdentity } from './process-identity.js';

/** The process that holds a lock. */
export interface LockHolder extends SharedIdentity {
  readonly nonce: string;
  /** When it took the lock, in milliseconds since the epoch. */
  readonly since: number;
}

/** How to wait for a lock. */
export interface FileLockOptions {
  /** Called before each pause; throws to give up. The holder is undefined if the link is not one of ours. */
  readonly onWait: (holder: LockHolder | undefined, waitedMs: number) => void;
  /** The longest pause between two attempts. @default 10 */
  readonly pollMs?: number;
  /** How long a holder on another host, boot or container, which cannot be looked up, keeps the lock. @default 0 */
  readonly graceMs?: number;
}

/**
 * Runs `work` while no other caller, in this process or another, holds the lock at `path`. Node.js has no file locks.
 *
 * The lock is a symbolic link whose target names its holder. A link is created together with its target, so a killed
 * process never leaves a lock without a name. When the holder is gone, the waiting processes compete for a second lock,
 * named after the holder's nonce, and the winner removes the first. Nonces are never used again, so only a dead lock is
 * ever removed. Two releases share a store during an upgrade, so the form of the target must not change.
 */
export async function withFileLock<T>(path: string, options: FileLockOptions, work: () => Promise<T>): Promise<T> {
  const own = await take(path, options);
  try {
    return await work();
  } finally {
    await remove(path, own);
  }
}

/** Returns the target of the link. */
async function take(path: string, options: FileLockOptions): Promise<string> {
  const { onWait, pollMs = 10, graceMs = 0 } = options;
  const caller = { ...(await ownProcess()), nonce: randomBytes(8).toString('hex') };
  const started = performance.now();
  for (;;) {
    const own = encode({ ...caller, since: Date.now() });
    if (await create(path, own)) return own;
    const target = await targetOf(path);
    if (target === undefined) continue;
    const holder = decode(target);
    if (holder !== undefined && (await isAbandoned(holder, graceMs))) {
      await withFileLock(`${path}.${holder.nonce}`, options, () => remove(path, target));
      continue;
    }
    onWait(holder, performance.now() - started);
    await sleep(2 + Math.random() * pollMs);
  }
}

async function isAbandoned(holder: LockHolder, graceMs: number): Promise<boolean> {
  const state = await processState(holder);
  if (state !== 'elsewhere') return state === 'gone';
  // After a reboot, the clock may be behind the time in the lock.
  return graceMs === 0 || Date.now() - holder.since > graceMs;
}

function create(path: string, target: string): Promise<boolean> {
  return symlink(target, path).then(() => true, onCode(false, 'EEXIST'));
}

function targetOf(path: string): Promise<string | undefined> {
  return readlink(path).catch(onCode(undefined, 'ENOENT'));
}

async function remove(path: string, target: string): Promise<void> {
  if ((await targetOf(path)) === target) await unlink(path).catch(onCode(undefined, 'ENOENT'));
}

function encode({ pid, startTime, bootId, pidNamespace, nonce, since }: LockHolder): string {
  return [pid, startTime, bootId, pidNamespace, nonce, since].join(',');
}

function decode(target: string): LockHolder | undefined {
  const [pid, startTime, bootId, pidNamespace, nonce, since] = target.split(',');
  if (!pid || !startTime || !bootId || !pidNamespace || !nonce || !since) return undefined;
  return { pid: Number(pid), startTime: Number(startTime), bootId, pidNamespace, nonce, since: Number(since) };
}
