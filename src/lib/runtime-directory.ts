import { lstat, mkdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { QuorateError } from '../protocol/index.js';
import { os } from './os/index.js';

/**
 * The private directory for sockets of running processes, `quorate-<uid>` in `$XDG_RUNTIME_DIR` or the temporary
 * directory; made when it is missing. It is short, and independent of the checkout: an environment copied
 * to another path still reaches its machines.
 *
 * @throws QuorateError `QRT-RUNTIME-DIR` when the directory is somebody else's or open to others.
 */
export async function runtimeDirectory(): Promise<string> {
  // A uid need not have an entry in the user database.
  const uid = process.getuid?.() ?? -1;
  const directory = join(await parentDirectory(uid), `quorate-${uid}`);
  await mkdir(directory, { mode: 0o700 }).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'EEXIST') throw unusable(directory, error.message);
  });
  // A temporary directory is shared: another user could have put a link or a directory there first.
  const found = await lstat(directory);
  if (!found.isDirectory()) throw unusable(directory, 'it is not a directory');
  if (found.uid !== uid) throw unusable(directory, `it belongs to uid ${found.uid}, expected ${uid}`);
  const open = found.mode & 0o077;
  if (open !== 0) throw unusable(directory, `its mode is ${(found.mode & 0o777).toString(8)}, expected 700`);
  return directory;
}

/**
 * Path of the unix socket of that name in the runtime directory.
 *
 * @throws QuorateError `QRT-RUNTIME-DIR`, also when the path is too long for a socket.
 */
export async function socketPath(name: string): Promise<string> {
  const path = join(await runtimeDirectory(), `${name}.sock`);
  if (Buffer.byteLength(path) <= os.socketPathLimit) return path;
  throw unusable(path, `a socket's path is at most ${os.socketPathLimit} bytes, received ${Buffer.byteLength(path)}`);
}

/** After `su` and in containers, XDG_RUNTIME_DIR may be missing or another user's; then it is ignored. */
async function parentDirectory(uid: number): Promise<string> {
  const xdg = process.env['XDG_RUNTIME_DIR'];
  if (!xdg) return os.runtimeParent();
  const found = await stat(xdg).catch(() => null);
  return found?.isDirectory() && found.uid === uid ? xdg : os.runtimeParent();
}

function unusable(path: string, why: string): QuorateError {
  return new QuorateError(
    'QRT-RUNTIME-DIR',
    `${path} cannot hold the sockets of this user's machines: ${why}`,
    'Remove it if it is yours, or set XDG_RUNTIME_DIR to a short path of a directory that only you can write.',
  );
}
