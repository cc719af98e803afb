// The audit archive on the stack's `backupServer`, for a workstation that reaches it only as deploys do: with the system's
// `ssh`, for example through a jump host.
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect } from 'node:net';
import { dirname } from 'node:path';
import { Readable } from 'node:stream';
import * as z from 'zod';
import { HostShell } from '../drivers/index.js';
import { hexSha256, quotedWord } from '../lib/index.js';
import { AUDIT_ARCHIVE_DIR, type AuditFile, accountName, host, isService, type RemoteDir } from '../schema/index.js';
import { type EnvironmentStore, encodeJson, readDocument } from '../state/index.js';
import type { Environment } from './environment.js';

const KEY = 'cluster/backup-server';
const CONNECT_MS = 3_000;

/** How a deploy logs in to the backup server, and where that has the copies. */
const backupLogin = z.object({ host, directory: z.string() });
type BackupLogin = z.infer<typeof backupLogin>;

export async function recordBackupLogin(store: EnvironmentStore, login: BackupLogin): Promise<void> {
  await store.put(KEY, encodeJson(login));
}

/** A flat directory of audit files. */
export interface AuditDirectory {
  /** The names that sort after this text. */
  list(after: string): Promise<readonly string[]>;
  /** In the order of the names; an error stands for a file that cannot be read. */
  read(names: readonly string[]): Promise<(Uint8Array | Error)[]>;
  /** Can be repeated. */
  add(file: AuditFile): Promise<void>;
}

/** Null unless this directory is on the backup server, and this host cannot connect to it as the nodes do. */
export async function throughLogin(
  { name, store, paths }: Pick<Environment, 'name' | 'store' | 'paths'>,
  sftp: RemoteDir,
): Promise<AuditDirectory | null> {
  if (sftp.user !== accountName('backup', name) || isService(process.env)) return null;
  const login = await readDocument(store, KEY, backupLogin);
  const keyOf = (line: string | null) => line?.split(' ')[1];
  if (!login || keyOf(login.host.host_key) !== keyOf(sftp.host_key) || (await accepts(sftp))) return null;
  const project = dirname(paths.root);
  await HostShell.logInFirst([login.host], project);
  return auditOnServer(login, sftp.user, project);
}

/** Works as the nodes' account, so that no link of theirs leads to another's file. */
export function auditOnServer({ host, directory }: BackupLogin, account: string, project: string): AuditDirectory {
  const user = quotedWord(account);
  const run = (what: string, script: string, input?: Readable) => {
    const inArchive = `cd ${quotedWord(`${directory}/${AUDIT_ARCHIVE_DIR}`)}\n${script}`;
    const asAccount = `setpriv --reuid ${user} --regid ${user} --clear-groups sh -euc ${quotedWord(inArchive)}`;
    return HostShell.on(host, { project }, (shell) => shell.run(what, asAccount, input));
  };
  return {
    list: async (after) => {
      const script = `names=$(ls)\nprintf '%s\\n' "$names" | LC_ALL=C awk -v after=${quotedWord(after)} '$0 "" > after ""'`;
      return (await run('list the audit log', script)).split('\n').filter(Boolean);
    },
    read: async (names) => {
      const script = `for name in ${names.map(quotedWord).join(' ')}; do
  if base64 -w 0 -- "$name" 2>&1; then echo ' read'; fi
done`;
      const lines = (await run('read the audit log', script)).split('\n');
      return names.map((_, index) => {
        const line = lines[index] ?? '';
        return line.endsWith(' read') ? Buffer.from(line.slice(0, -' read'.length), 'base64') : new Error(line);
      });
    },
    add: async ({ name, body }) => {
      const [file, draft] = [quotedWord(name), `.${randomBytes(8).toString('hex')}.part`];
      const script = `umask 377
trap 'rm -f ${draft}' EXIT
cat > ${draft}
echo '${hexSha256(body)}  ${draft}' | sha256sum --check --quiet >&2
[ -e ${file} ] || ln ${draft} ${file}
sync ${draft} .`;
      await run('store the audit log', script, Readable.from([body]));
    },
  };
}

async function accepts({ host, port }: RemoteDir): Promise<boolean> {
  const socket = connect({ host, port });
  return await once(socket, 'connect', { signal: AbortSignal.timeout(CONNECT_MS) })
    .then(
      () => true,
      () => false,
    )
    .finally(() => socket.destroy());
}
