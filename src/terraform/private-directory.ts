import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/** A directory that only this user can open, for files with secrets. */
export interface PrivateFolder {
  readonly path: string;
  readonly remove: () => void;
}

/**
 * Makes a temporary directory that only this user can open. It is also removed when a signal ends this process. While others
 * listen for the signal, such as a running Terraform that has to stop in order, they decide when the process ends.
 */
export function privateFolder(name: string): PrivateFolder {
  const path = mkdtempSync(join(tmpdir(), `quorate-${name}-`));
  const end = (signal: NodeJS.Signals) => {
    if (process.listenerCount(signal) > open.size) return;
    for (const one of [...open]) one();
    process.kill(process.pid, signal);
  };
  const remove = () => {
    rmSync(path, { recursive: true, force: true });
    for (const signal of SIGNALS) process.off(signal, end);
    open.delete(remove);
  };
  open.add(remove);
  for (const signal of SIGNALS) process.on(signal, end);
  return { path, remove };
}

/** Removes the directories that are in use. Each of them listens once for every signal. */
const open = new Set<() => void>();
