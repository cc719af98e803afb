import { execFile } from 'node:child_process';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { type Host, QuorateError } from '../../schema/index.js';

const SSH_PORT = 22;

/**
 * The keys that a host may show: that of the stack, else those that OpenSSH knows for it. Whoever answers is never
 * asked.
 *
 * @throws QuorateError `QRT-HOST-UNKNOWN` when there is none
 */
export async function hostKeysOf(
  { address, port, host_key }: Host,
  files: readonly string[] = [join(homedir(), '.ssh', 'known_hosts'), '/etc/ssh/ssh_known_hosts'],
): Promise<readonly string[]> {
  if (host_key !== null) return [host_key];
  const name = port === SSH_PORT ? address : `[${address}]:${port}`;
  const lines = (await Promise.all(files.map((file) => linesFor(name, file)))).flat();
  const revoked = lines.filter(([marker]) => marker === '@revoked').map(([, , , key]) => key);
  const keys = lines.filter(([, type, key]) => type === 'ssh-ed25519' && !revoked.includes(key));
  if (keys.length > 0) return keys.map(([, type, key]) => `${type} ${key}`);
  throw new QuorateError(
    'QRT-HOST-UNKNOWN',
    `the host ${address} has no hostKey in the stack, and no Ed25519 key in ${files.join(' or ')}`,
    'Nothing was sent to it. Read /etc/ssh/ssh_host_ed25519_key.pub on its console, and put that line into the stack as its `hostKey`.',
  );
}

/** The words of each line for this name. `ssh-keygen` knows hashed names and patterns, and fails when it finds none. */
async function linesFor(name: string, file: string): Promise<string[][]> {
  const { stdout } = await promisify(execFile)('ssh-keygen', ['-F', name, '-f', file]).catch(() => ({ stdout: '' }));
  return stdout
    .split('\n')
    .filter((line) => line !== '' && !line.startsWith('#'))
    .map((line) => line.trim().split(/\s+/));
}
