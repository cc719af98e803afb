// The account on the backup server, which the SSH server confines to the directory of the copies.
import ssh2 from 'ssh2';
import { newSshKeyPair } from '../../channel/index.js';
import { keepSealCredentials, storedCredentials } from '../../custody/index.js';
import { quotedWord } from '../../lib/index.js';
import { BACKUP_FOLDER, QuorateError } from '../../schema/index.js';
import type { ConfigOf, quorateBackupServer } from '../../schema/resources/index.js';
import { Account, onHost, type SetUpContext, writeFile } from './accounts.js';

export type BackupServer = ConfigOf<(typeof quorateBackupServer)['attributes']>;

const DROP_INS = '/etc/ssh/sshd_config.d';
const RELOAD = `for unit in ssh sshd; do
  if systemctl --quiet is-active $unit.service; then systemctl reload $unit.service; break; fi
done`;

const rootOf = (environment: string) => `/srv/quorate-backup/${environment}`;
/** Where the backup server has the copies of an environment's snapshots. */
export const copiesDirectory = (environment: string): string => rootOf(environment) + BACKUP_FOLDER;

async function layoutOf({ environment }: SetUpContext) {
  const account = await Account.of('backup', environment);
  const root = rootOf(environment.name);
  const [settings, keys] = [`${DROP_INS}/${account.name}.conf`, `${DROP_INS}/${account.name}.keys`];
  const isConfined = `sshd -T -C user=${account.name},host=node,addr=192.0.2.1 | grep -qixF 'chrootdirectory ${root}'`;
  return { account, root, copies: copiesDirectory(environment.name), settings, keys, isConfined };
}

/** Can be repeated. @throws QuorateError of {@link onHost} */
export async function installBackupAccount(context: SetUpContext, { host, credentials_id }: BackupServer) {
  const { working } = context.environment;
  const { account, root, copies, settings, keys, isConfined } = await layoutOf(context);
  const privateKey =
    (await storedCredentials(working, credentials_id)) ?? (await newSshKeyPair(account.name)).privateKey;
  await keepSealCredentials(working, credentials_id, privateKey);
  // Only this block names the file of the key. Without the block, the key opens nothing.
  const match = `Match User ${account.name}
  ChrootDirectory ${root}
  ForceCommand internal-sftp
  AuthenticationMethods publickey
  AuthorizedKeysFile ${keys}
`;
  const script = `${account.create('/usr/sbin/nologin')}
mkdir -p ${copies} ${DROP_INS}
chown -hR ${account.name}: ${copies}; chmod 700 ${copies}
${writeFile(settings, match)}
if ! ${isConfined}; then
  rm -f ${settings} ${keys}
  echo 'its SSH server does not apply ${settings}. It needs OpenSSH 8.4, and "Include ${DROP_INS}/*.conf" at the top of sshd_config' >&2
  exit 1
fi
${writeFile(keys, `${authorizedKey(privateKey, credentials_id)}\n`)}
${RELOAD}`;
  await onHost(context, host, (shell) => shell.run('create the backup account', script));
  context.progress(`${host.address} takes the copies of snapshots in ${copies}`);
}

/** Whether the account is as a deploy leaves it. Changes nothing. */
export async function hasBackupAccount(context: SetUpContext, { host, credentials_id }: BackupServer) {
  const { account, copies, keys, isConfined } = await layoutOf(context);
  const privateKey = await storedCredentials(context.environment.working, credentials_id);
  if (privateKey === undefined) return false;
  const hasKey = `[ "$(cat ${keys})" = ${quotedWord(authorizedKey(privateKey, credentials_id))} ]`;
  const script = `if ${hasKey} && [ "$(stat -c %U ${copies})" = ${account.name} ] && ${isConfined}; then echo yes; fi`;
  return (await onHost(context, host, (shell) => shell.run('check the backup account', script))) === 'yes\n';
}

/** The copies stay. They go to root, because another account may get the user ID. */
export async function removeBackupAccount(context: SetUpContext, { host }: BackupServer): Promise<void> {
  const { account, copies, settings, keys } = await layoutOf(context);
  const script = account.remove(`rm -f ${keys} ${settings}
if sshd -t; then ${RELOAD}; fi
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
