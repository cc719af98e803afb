import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onExit } from 'signal-exit';

/** A directory that only this user can open, for files with secrets. */
export interface PrivateDir {
  readonly path: string;
  readonly remove: () => void;
}

/**
 * Makes a temporary directory that only this user can open. It is also removed when a signal ends this process. While others
 * listen for the signal, such as a running Terraform that has to stop in order, they decide when the process ends.
 */
export function privateDir(name: string, parent = tmpdir()): PrivateDir {
  const path = mkdtempSync(join(parent, `quorate-${name}-`));
  const erase = () => rmSync(path, { recursive: true, force: true });
  // execa and listr2 use this library too. It leaves a signal to any other listener, so a second mechanism that does
  // the same would make both ignore it.
  const forget = onExit(erase);
  const remove = () => {
    erase();
    forget();
  };
  return { path, remove };
}
