// The service's own login: a key that never leaves the operations host, and an account on each server of the cluster.
import type { HostShell } from '../../../drivers/index.js';
import { quotedWord } from '../../../lib/index.js';
import { type Host, QuorateError, sshHostKey } from '../../../schema/index.js';
import type { ServiceFile, ServicePlacement, SetUpContext } from '../../platform.js';
import { type Account, onHost, writeFile } from './accounts.js';
import { asUser, textFile } from './directory.js';
import { DROP_INS } from './ssh-server.js';

type Server = ServicePlacement['servers'][number];

/** The service's name for its own host. It uses the store through SSH, as operators do. */
export const OWN_HOST = 'quorate-store';

/** Everything that the functions here need. `shell` is that of the operations host. */
export interface Access {
  readonly context: SetUpContext;
  readonly account: Account;
  readonly service: ServicePlacement;
  readonly shell: HostShell;
}

const sudoersOf = ({ name }: Account) => `/etc/sudoers.d/${name}`;

/** Creates the key and the accounts. Returns the service's files for `ssh`. */
export async function grantAccess(access: Access): Promise<ServiceFile[]> {
  const { context, account, service } = access;
  const generate = `cd ${account.home}; mkdir -p .ssh
[ -s .ssh/id_ed25519 ] || { rm -f .ssh/id_ed25519; ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519; }`;
  await access.shell.run("generate the service's key", asUser(account.name, generate));
  await access.shell.run("admit the service's account", account.admit);
  const own = await access.shell.connection();
  const entries = [{ name: OWN_HOST, ip: own.server, port: own.port, keys: [service.host.host_key] }];
  for (const server of service.servers) {
    const script = `${account.create('/bin/sh')}
mkdir -p ${account.home}/.ssh
${writeFile(`${account.home}/.ssh/authorized_keys`, `${await authorizedKey(access, server.ip, service.source_address)}\n`)}
if selinuxenabled 2> /dev/null; then restorecon -R ${account.home}; fi
${account.admit}
[ -d /etc/sudoers.d ] || { echo 'sudo is not installed' >&2; exit 1; }
${writeFile(sudoersOf(account), `${account.name} ALL=(root) NOPASSWD: ALL\n`, '440')}`;
    await onHost(context, server, async (shell) => {
      await shell.run("create the service's account", script);
      const keys = server.host_key ?? (await shell.run('read its host keys', 'cat /etc/ssh/ssh_host_*_key.pub'));
      const { port } = await shell.connection();
      entries.push({ name: server.address, ip: server.ip, port, keys: keys.trim().split('\n') });
    });
  }
  const config = entries.map(
    ({ name, ip, port }) => `Host ${name}\n  HostName ${ip}\n  Port ${port}\n  HostKeyAlias ${name}\n`,
  );
  return [
    textFile('.ssh/config', config.join('')),
    textFile('.ssh/known_hosts', entries.flatMap(({ name, keys }) => keys.map((key) => `${name} ${key}\n`)).join('')),
    textFile('.ssh/authorized_keys', `${await authorizedKey(access, own.server, null)}\n`),
  ];
}

/** The line that admits the service's key at this address, and only from the operations host. */
async function authorizedKey({ account, shell }: Access, ip: string, source: string | null): Promise<string> {
  const script = `${asUser(account.name, `ssh-keygen -y -P '' -f ${account.home}/.ssh/id_ed25519`)} | cut -d ' ' -f 1,2
ip -o route get ${quotedWord(ip)} | sed -n 's/.* src \\([0-9a-f.:]*\\).*/\\1/p'`;
  const [key, routed] = (await shell.run("read the service's key", script)).split('\n');
  if (sshHostKey.safeParse(key).success && routed) return `restrict,from="${source ?? routed}" ${key}`;
  throw noLogin(account, shell.host, `it has no route to ${ip}, or its key is damaged`);
}

/** Logs in as the service would. Returns the first failure; null if there is none. Changes nothing. */
export async function loginFailure(
  { account, shell }: Access,
  servers: readonly Server[],
): Promise<QuorateError | null> {
  const attempt = (name: string, command: string) =>
    `{ said=$(ssh -n -o BatchMode=yes -o ConnectTimeout=10 -o UpdateHostKeys=no ${name} ${command} 2>&1) || echo "${name}: $(echo "$said" | tail -n 1)"; } &`;
  const attempts = [attempt(OWN_HOST, 'true'), ...servers.map(({ address }) => attempt(address, 'sudo -n true'))];
  const failures = await shell.run("test the service's logins", asUser(account.name, `${attempts.join('\n')}\nwait`));
  return failures === '' ? null : noLogin(account, shell.host, failures.split('\n', 1).join().trim());
}

function noLogin({ name }: Account, { address }: Host, why: string): QuorateError {
  return new QuorateError(
    'QRT-SET-UP',
    `the service on ${address} cannot log in: ${why}`,
    `Let ${address} reach the SSH port of every server, and its own. sshd_config must accept a key alone from ${name}, and deny neither that user nor its group. If it has AllowUsers or AllowGroups, add ${name}, or begin the file with "Include ${DROP_INS}/*.conf". Behind NAT, set \`operationsHost.privateAddress\` to the address that the servers see. Then deploy again.`,
  );
}

/** Removes the service's account from a server of the cluster. */
export async function revokeAccess(context: SetUpContext, account: Account, server: Server): Promise<void> {
  const script = account.remove(`rm -f ${sudoersOf(account)} ${account.home}/.ssh/authorized_keys`);
  await onHost(context, server, (shell) => shell.run("remove the service's account", script));
}
