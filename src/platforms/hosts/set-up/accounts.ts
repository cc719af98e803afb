// The accounts that the set-up adds to servers. Their comment names their environment, and no other account is touched.
import { dirname } from 'node:path';
import { HostShell } from '../../../drivers/index.js';
import { quotedWord } from '../../../lib/index.js';
import { accountName, type Host, reasonOf } from '../../../schema/index.js';
import { readIdentity } from '../../../state/index.js';
import type { SetUpContext } from '../../platform.js';
import { DROP_INS, matchBlock, RELOAD, settingsFile, settingsOf } from './ssh-server.js';

/** Runs `work` with root's shell. @throws QuorateError of {@link HostShell.on} */
export function onHost<T>(
  { environment, signal }: SetUpContext,
  host: Host,
  work: (shell: HostShell) => Promise<T>,
): Promise<T> {
  return HostShell.on(host, { project: dirname(environment.paths.root), signal }, work);
}

/** For `catch`: a server that cannot be cleaned up may be gone for good. @param commands that do it by hand */
export function warnOfLeftover({ warn }: SetUpContext, user: string, { address }: Host, commands: string) {
  return (error: unknown) =>
    warn(
      `the account ${user} may still be on ${address}`,
      `${reasonOf(error)}\nIf that server returns, run there: ${commands}`,
    );
}

/** Shell text for one account. */
export class Account {
  /** SELinux lets the SSH server read `.ssh` directly below /var/lib/NAME. */
  readonly home: string;

  private constructor(
    readonly name: string,
    /** Empty for an environment of an early release, until its cluster has converged. */
    private readonly id: string,
  ) {
    this.home = `/var/lib/${name}`;
  }

  static async of(role: 'service' | 'backup', { name, store }: SetUpContext['environment']): Promise<Account> {
    return new Account(accountName(role, name), (await readIdentity(store))?.id ?? '');
  }

  /** Creates it without a password. A locked one would make an SSH server without PAM reject its key. Hardening tools take the shell of system accounts away, so it is set again. */
  create(shell: string): string {
    const { name, home } = this;
    const comment = quotedWord(`Quorate ${this.id}`);
    return `if ${this.#isForeign}; then
  echo 'the account ${name} belongs to another environment or program. If it is no longer used, delete it with userdel' >&2
  exit 1
fi
if getent passwd ${name} > /dev/null; then usermod --shell ${shell} --comment ${comment} ${name}
else useradd --system --user-group --no-log-init --no-create-home --home-dir ${home} --shell ${shell} --password '*' --comment ${comment} ${name}
fi`;
  }

  /** Lets it log in to a server that admits only listed users or groups. */
  get admit(): string {
    const { name } = this;
    return `if ${settingsOf(name)} | grep -qE '^allow(users|groups) '; then
mkdir -p ${DROP_INS}
${writeFile(settingsFile(name), matchBlock(name))}
${RELOAD}
fi`;
  }

  /** Ends its logins and deletes it with its home, after these commands. Does nothing if it is somebody else's. */
  remove(first: string): string {
    const { name, home } = this;
    return `if ${this.#isForeign}; then exit 0; fi
${first}
if [ -e ${settingsFile(name)} ]; then
  rm -f ${DROP_INS}/${name}.*
  if sshd -t; then ${RELOAD}; fi
fi
if getent passwd ${name} > /dev/null; then
  loginctl terminate-user ${name} 2> /dev/null || true
  userdel --force ${name}
  groupdel ${name} 2> /dev/null || true
fi
rm -rf ${home}`;
  }

  get #isForeign(): string {
    return `getent passwd ${this.name} | cut -d : -f 5 | grep -qvxF -e ${quotedWord(`Quorate ${this.id}`)} -e 'Quorate '`;
  }
}

/** Shell text that replaces a file durably. The text must not be secret. */
export function writeFile(path: string, text: string, mode = '644'): string {
  return `printf %s ${quotedWord(text)} > ${path}.new
chmod ${mode} ${path}.new; sync ${path}.new; mv -f ${path}.new ${path}`;
}
