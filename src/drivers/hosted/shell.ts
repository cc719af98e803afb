import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import type { Readable } from 'node:stream';
import { promisify } from 'node:util';
import { SshSession, type SshTarget } from '../../channel/index.js';
import { endOfOutput, quotedWord } from '../../lib/index.js';
import { type Host, hasCode, QuorateError, reasonOf } from '../../schema/index.js';

const SSH_PORT = 22;

/** The files that OpenSSH tries, below `~/.ssh`. */
const USUAL_KEYS = ['id_ed25519', 'id_ecdsa', 'id_rsa'];
const ATTEMPTS = 4;
const PRELUDE = 'export PATH=/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C; umask 022\n';

type Credential = Pick<SshTarget, 'privateKey' | 'agent'>;

/** How a host is reached. */
interface Way {
  /** Directory to which the host's `identity_file` is relative. */
  readonly project: string;
  readonly signal?: AbortSignal | undefined;
  /** Whether a login that took too long is tried again: a busy host is not a dead one. @default false */
  readonly patient?: boolean;
}

/** Root's shell on a host, over SSH with the operator's own login. */
export class HostShell {
  private constructor(
    readonly host: Host,
    private readonly session: SshSession,
    private readonly signal: AbortSignal | undefined,
  ) {}

  /**
   * Logs in, runs `work`, and logs out.
   *
   * @throws QuorateError `QRT-HOST-UNKNOWN`, `QRT-HOST-KEY`, `QRT-HOST-LOGIN` or `QRT-HOST-UNREACHABLE`
   */
  static async on<T>(
    host: Host,
    { project, signal, patient = false }: Way,
    work: (shell: HostShell) => Promise<T>,
  ): Promise<T> {
    const [hostKeys, credentials] = [await hostKeysOf(host), await credentialsOf(host, project)];
    const attempt = (left: number): Promise<SshSession> =>
      logIn(host, hostKeys, credentials, signal).catch((error: unknown) =>
        left > 1 && isSlow(error) ? attempt(left - 1) : Promise.reject(error),
      );
    const session = await attempt(patient ? ATTEMPTS : 1);
    try {
      return await work(new HostShell(host, session, signal));
    } finally {
      session.close();
    }
  }

  /**
   * Runs a script as root and returns its output. The script must hold no secret: sudo logs it.
   *
   * @param what for the error: "could not …"
   * @throws QuorateError `QRT-HOST-COMMAND` unless it exits with 0
   */
  async run(what: string, script: string, input?: Readable): Promise<string> {
    const { address, user } = this.host;
    const command = `${user === 'root' ? '' : 'sudo -n '}sh -euc ${quotedWord(PRELUDE + script)}`;
    const { code, stdout, stderr } = await this.session.run(command, input, this.signal);
    if (code === 0) return stdout;
    throw new QuorateError(
      'QRT-HOST-COMMAND',
      `${user}@${address} could not ${what}: ${endOfOutput(stderr) || `exit ${code ?? 'by a signal'}`}`,
      /\bsudo\b/.test(stderr)
        ? `Let ${user} use sudo without a password, or log in as root.`
        : '`quorate doctor` with the name of the environment shows what the host is missing.',
    );
  }
}

async function logIn(
  host: Host,
  hostKeys: readonly string[],
  credentials: readonly Credential[],
  signal?: AbortSignal,
): Promise<SshSession> {
  const { address, port, user } = host;
  let stranger: QuorateError | undefined;
  for (const hostKey of hostKeys) {
    stranger = undefined;
    for (const credential of credentials) {
      try {
        return await SshSession.connect({ host: address, port, user, hostKey, ...credential }, signal);
      } catch (error) {
        signal?.throwIfAborted();
        if (hasCode(error, 'QRT-HOST-KEY')) stranger = error;
        else if (!isRefusal(error)) throw unreachable(host, error);
      }
      if (stranger) break;
    }
    if (!stranger) break;
  }
  if (stranger) {
    const cure =
      'Nothing was sent to it. If the host was installed again, put its new key into the stack as `hostKey`.';
    throw new QuorateError(stranger.code, stranger.message, cure);
  }
  throw new QuorateError(
    'QRT-HOST-LOGIN',
    `${user}@${address} accepts no key of ${host.identity_file ?? 'the SSH agent or of ~/.ssh'}`,
    "Check the host's `user` and `identityFile` in the stack. A key with a passphrase has to be in the agent: ssh-add.",
  );
}

/** Whether the key was at fault: the host refused it, it has a passphrase, or the agent did not answer. */
function isRefusal(error: unknown): boolean {
  if (error instanceof QuorateError) return error.code === 'QRT-SSH-REFUSED';
  return error instanceof Error && (Reflect.get(error, 'level') === 'agent' || /privateKey/.test(error.message));
}

function isSlow(error: unknown): boolean {
  return (
    error instanceof Error && error.cause instanceof Error && Reflect.get(error.cause, 'level') === 'client-timeout'
  );
}

function unreachable({ address, port }: Host, cause: unknown): QuorateError {
  return new QuorateError(
    'QRT-HOST-UNREACHABLE',
    `the host ${address} does not answer over SSH on port ${port}: ${reasonOf(cause)}`,
    'Switch it on, or put another host in its place in the stack.',
    { cause },
  );
}

async function credentialsOf({ identity_file: named }: Host, project: string): Promise<readonly Credential[]> {
  const files =
    named === null
      ? USUAL_KEYS.map((name) => join(homedir(), '.ssh', name))
      : [named.startsWith('~/') ? join(homedir(), named.slice(2)) : resolve(project, named)];
  const keys = await Promise.all(files.map((file) => readFile(file, 'utf8').catch(() => '')));
  const agent = process.env['SSH_AUTH_SOCK'];
  return [...keys.filter(Boolean).map((privateKey) => ({ privateKey })), ...(agent ? [{ privateKey: '', agent }] : [])];
}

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
