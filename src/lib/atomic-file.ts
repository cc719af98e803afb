// Writes files so that a reader, or a process that starts after a crash or a power loss, sees the old content or the
// new.
import { randomBytes } from 'node:crypto';
import {
  closeSync,
  constants,
  existsSync,
  fchmodSync,
  fsyncSync,
  mkdirSync,
  openSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { link, open, rename, rm } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { onCode } from '../protocol/index.js';

const { O_CREAT, O_EXCL, O_NOFOLLOW, O_WRONLY } = constants;

export interface AtomicFileOptions {
  /** Permissions of the file. @default 0o600 */
  readonly mode?: number;
  /**
   * Path of the temporary file, for a file with only one writer at a time: the next write then replaces what a killed
   * one has left. @default a unique name next to the file
   */
  readonly draft?: string;
}

/** Replaces a file. */
export function writeFileAtomically(path: string, content: Uint8Array | string, options: AtomicFileOptions = {}) {
  return publish(path, content, options, rename);
}

/** Creates a file with its whole content; false when it exists. One of several racing processes wins. */
export function createFileExclusively(path: string, content: string, options: AtomicFileOptions = {}) {
  return publish(path, content, options, link).then(() => true, onCode(false, 'EEXIST'));
}

async function publish(path: string, content: Uint8Array | string, options: AtomicFileOptions, move: typeof rename) {
  const unique = join(dirname(path), `.${basename(path)}.${process.pid}.${randomBytes(4).toString('hex')}`);
  const { mode = 0o600, draft = unique } = options;
  const file = await open(draft, options.draft ? 'w' : 'wx', mode);
  try {
    if (options.draft) await file.chmod(mode);
    await file.writeFile(content);
    await file.sync();
    await move(draft, path);
  } finally {
    await file.close();
    await rm(draft, { force: true });
  }
}

/** Makes a change of names in a directory survive a power loss. */
export async function syncDirectory(path: string): Promise<void> {
  const directory = await open(path, 'r');
  await directory.sync().finally(() => directory.close());
}

/**
 * Replaces a file that only this process writes, whatever the umask, and creates its private directory if needed.
 * Synchronous, because the agent must not handle another request between a change of its state and the write.
 */
export function writeDurably(path: string, content: string, mode = 0o600): void {
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  flushed(createPrivateFile(`${path}.new`), (file) => {
    fchmodSync(file, mode);
    writeFileSync(file, content);
  });
  renameSync(`${path}.new`, path);
  flushed(openSync(dirname(path), 'r'));
}

/** Removes a file durably. Does nothing when it does not exist. */
export function removeDurably(path: string): void {
  rmSync(path, { force: true });
  if (existsSync(dirname(path))) flushed(openSync(dirname(path), 'r'));
}

/**
 * Creates a file that only its owner can read and write. Whatever is at this path is deleted first and never written
 * through: another user might have put a link there.
 *
 * @returns its descriptor, open for writing
 * @throws Error when something appears at this path in the same moment, or a directory is there
 */
export function createPrivateFile(path: string): number {
  rmSync(path, { force: true });
  return openSync(path, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW, 0o600);
}

function flushed(file: number, write?: (file: number) => void): void {
  try {
    write?.(file);
    fsyncSync(file);
  } finally {
    closeSync(file);
  }
}
