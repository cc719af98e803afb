// The account on the backup server, which can only add and read files in the directory of the copies (decision 073).
import { dirname } from 'node:path/posix';
import ssh2 from 'ssh2';
import { newSshKeyPair } from '../../../channel/index.js';
import { keepSealCredentials, storedCredentials } from '../../../custody/index.js';
import { hexSha256, quotedWord } from '../../../lib/index.js';
import {
  AUDIT_ARCHIVE_DIR,
  accountName,
  copiesDirectory,
  DEFAULT_EVERY,
  DEFAULT_RETENTION,
  isSameHost,
  QuorateError,
  reasonOf,
} from '../../../schema/index.js';
import type { BackupPlace, DeclaredBackups, SetUpContext } from '../../platform.js';
import { Account, onHost, warnOfLeftover, writeFile } from './accounts.js';
import { expiryScript, expiryUnits } from './backup-expiry.js';
import { DROP_INS, matchBlock, RELOAD, settingsFile, settingsOf } from './ssh-server.js';

const UNITS = '/etc/systemd/system';

/**
 * The SFTP server with the only requests that it accepts. None removes a name or changes a mode, and uploads are created
 * read-only, so a file can be written only once.
 */
export const WRITE_ONCE_SFTP =
  'internal-sftp -p open,close,read,write,stat,lstat,fstat,opendir,readdir,realpath,mkdir,hardlink,fsync,limits';

export function backupServer(context: SetUpContext, server: DeclaredBackups): BackupPlace {
  const user = accountName('backup', context.environment.name);
  const remove = (one: DeclaredBackups) =>
    removeBackupAccount(context, one).catch(warnOfLeftover(context, user, one.host, `userdel ${user}`));
  async function install(prior: DeclaredBackups | null): Promise<void> {
    const stays = prior !== null && isSameHost(prior.host, server.host);
    try {
      await installBackupAccount(context, server);
    } catch (error) {
      if (!stays) await remove(server);
      if (!stays || prior.credentials_id !== server.credentials_id) throw error;
      // The next refresh finds it again.
      context.warn(`QRT-SET-UP: the backup account on ${server.host.address} was not restored`, reasonOf(error));
    }
    if (prior && !stays) await remove(prior);
  }
  return { install, isInstalled: () => hasBackupAccount(context, server), remove: () => remove(server) };
}

async function layoutOf({ environment }: SetUpContext) {
  const account = await Account.of('backup', environment);
  const copies = copiesDirectory(environment.name);
  const root = dirname(copies);
  // The SSH server reads the key as the account, which cannot enter the directory of the drop-ins on the RHEL family.
  const [settings, keys] = [settingsFile(account.name), `${account.home}/.ssh/backup_keys`];
  const applies = (line: string) => `${settingsOf(account.name)} | grep -qixF '${line}'`;
  const isConfined = `{ ${applies(`chrootdirectory ${root}`)} && ${applies(`forcecommand ${WRITE_ONCE_SFTP}`)}; }`;
  const [programs, timer] = [`/opt/${account.name}`, `${account.name}.timer`];
  return { account, root, copies, settings, keys, isConfined, programs, timer };
}

/** The files that delete expired copies, by their paths. */
async function expiryFiles(context: SetUpContext, { every, keep }: DeclaredBackups): Promise<[string, string][]> {
  const { account, copies, programs, timer } = await layoutOf(context);
  const script = `${programs}/expire`;
  const units = expiryUnits(account.name, script);
  return [
    [script, expiryScript(copies, { every: every ?? DEFAULT_EVERY, keep: keep ?? DEFAULT_RETENTION })],
    [`${UNITS}/${account.name}.service`, units.service],
    [`${UNITS}/${timer}`, units.timer],
  ];
}

async function installBackupAccount(context: SetUpContext, server: DeclaredBackups) {
  const { host, credentials_id } = server;
  const { working } = context.environment;
  const { account, root, copies, settings, keys, isConfined, programs, timer } = await layoutOf(context);
  const privateKey =
    (await storedCredentials(working, credentials_id)) ?? (await newSshKeyPair(account.name)).privateKey;
  await keepSealCredentials(working, credentials_id, privateKey);
  // Only this block names the file of the key. Without the block, the key opens nothing.
  const match = `${matchBlock(account.name)}  ChrootDirectory ${root}
  ForceCommand ${WRITE_ONCE_SFTP}
  AuthenticationMethods publickey
  AuthorizedKeysFile ${keys}
`;
  const expiry = (await expiryFiles(context, server)).map(([path, text]) => writeFile(path, text));
  // An open connection keeps the key and the permissions that it began with, so all are ended.
  const script = `${account.create('/usr/sbin/nologin')}
mkdir -p ${copies} ${DROP_INS} ${dirname(keys)}
${writeFile(settings, match)}
if ! ${isConfined}; then
  rm -f ${settings} ${keys}
  echo 'its SSH server does not apply ${settings}. It needs OpenSSH 8.4, and "Include ${DROP_INS}/*.conf" at the top of sshd_config' >&2
  exit 1
fi
${writeFile(keys, `${authorizedKey(privateKey, credentials_id)}\n`)}
if selinuxenabled 2> /dev/null; then restorecon -R ${account.home}; fi
${RELOAD}
pkill -KILL -u ${account.name} || [ $? = 1 ] || loginctl terminate-user ${account.name} 2> /dev/null || true
mkdir -p ${copies}/${AUDIT_ARCHIVE_DIR}
chown -hR ${account.name}: ${copies}; chmod 700 ${copies}
find ${copies} -maxdepth 3 -type f ! -perm 400 -exec chmod 400 {} +
install -d -m 755 ${programs}
${expiry.join('\n')}
systemctl daemon-reload
systemctl --quiet enable --now ${timer}`;
  await onHost(context, host, (shell) => shell.run('create the backup account', script));
  context.progress(`${host.address} takes the copies of snapshots in ${copies}`);
}

async function hasBackupAccount(context: SetUpContext, server: DeclaredBackups) {
  const { host, credentials_id } = server;
  const { account, copies, keys, isConfined, timer } = await layoutOf(context);
  const privateKey = await storedCredentials(context.environment.working, credentials_id);
  if (privateKey === undefined) return false;
  const hasKey = `[ "$(cat ${keys})" = ${quotedWord(authorizedKey(privateKey, credentials_id))} ]`;
  const hasFiles = (await expiryFiles(context, server)).map(
    ([path, text]) => `echo '${hexSha256(text)}  ${path}' | sha256sum --check --status`,
  );
  const isOwner = `[ "$(stat -c %U ${copies})" = ${account.name} ]`;
  const isAdmitted = `${settingsOf(account.name)} | grep -qixF 'allowusers ${account.name}'`;
  const conditions = [hasKey, isOwner, isConfined, isAdmitted, ...hasFiles, `systemctl --quiet is-active ${timer}`];
  const script = `if ${conditions.join(' && ')}; then echo yes; fi`;
  return (await onHost(context, host, (shell) => shell.run('check the backup account', script))) === 'yes\n';
}

/** The copies stay. They go to root, because another account may get the user ID. */
async function removeBackupAccount(context: SetUpContext, { host }: DeclaredBackups): Promise<void> {
  const { account, copies, keys, programs, timer } = await layoutOf(context);
  const script = account.remove(`rm -f ${keys}
systemctl --quiet disable --now ${timer} 2> /dev/null || true
rm -rf ${UNITS}/${timer} ${UNITS}/${account.name}.service ${programs}
systemctl daemon-reload || true
[ ! -d ${copies} ] || chown -hR root: ${copies}`);
  await onHost(context, host, (shell) => shell.run('remove the backup account', script));
  context.progress(`${host.address} has no backup account any more; copies of snapshots stay in ${copies}`);
}

function authorizedKey(privateKey: string, id: string): string {
  const key = ssh2.utils.parseKey(privateKey);
  if (!(key instanceof Error)) return `restrict ${key.type} ${key.getPublicSSH().toString('base64')}`;
  const fix = 'Give `backupServer` another `keyId`, and deploy.';
  throw new QuorateError('QRT-STORAGE-CREDENTIALS', `the credentials ${id} are not a private SSH key`, fix);
}
