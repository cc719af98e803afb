import { appendFileSync } from 'node:fs';
import { chmod } from 'node:fs/promises';
import { join } from 'node:path';
import { Sshd } from '../channel/sshd.js';
import { knownHost, type Workstation } from '../channel/workstation.js';
import { temporaryDir } from './temporary-dir.js';

/** A user of a store's server, who needs no account on this computer. */
export interface Account {
  readonly uid: number;
  readonly groups: readonly number[];
}

/**
 * Starts an SSH server that the workstation's configuration calls `alias`.
 *
 * @param account who runs its commands. @default the user of the tests
 */
export async function storeServer(station: Workstation, alias: string, account?: Account): Promise<Sshd> {
  const groups = account?.groups.length ? `--groups ${account.groups.join()}` : '--clear-groups';
  const as = `setpriv --reuid ${account?.uid} --regid ${account?.uid} ${groups}`;
  const forced = account ? [`ForceCommand exec ${as} sh -c "$SSH_ORIGINAL_COMMAND"`] : [];
  // Tests kill sessions, which must not be in the middle of the developer's startup files.
  const sshd = await Sshd.start('', ['SetEnv HOME=/nonexistent', ...forced]);
  await station.write(`.ssh/${alias}`, sshd.target.privateKey);
  const key = join(station.home, '.ssh', alias).replaceAll('%', '%%').replaceAll('"', '\\"');
  const lines = [`Host ${alias}`, 'HostName 127.0.0.1', `Port ${sshd.target.port}`, `IdentityFile "${key}"`];
  appendFileSync(join(station.home, '.ssh', 'config'), `${lines.join('\n')}\n`, { mode: 0o600 });
  appendFileSync(join(station.home, '.ssh', 'known_hosts'), `${knownHost(sshd)}\n`);
  return sshd;
}

/** An empty directory that every user can reach. */
export async function serverDirectory(): Promise<string> {
  const directory = await temporaryDir();
  await chmod(directory, 0o755);
  return directory;
}
