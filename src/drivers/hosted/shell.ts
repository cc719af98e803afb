import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { PassThrough, pipeline, type Readable } from 'node:stream';
import { type LoginOptions, loginName, SystemSsh } from '../../channel/index.js';
import { endOfOutput, hasTerminal } from '../../lib/index.js';
import { type Host, hasCode, QuorateError, UNWRITABLE_FIX } from '../../schema/index.js';
import { accountOf, type Sudo, shareSudoPassword, sudoOn, verifySudo } from './sudo.js';

const NOTE_AFTER_MS = 2_000;
const DISK_REFUSAL = /No space left on device|Disk quota exceeded|Read-only file system|Input\/output error/;

/** How a host is reached. */
interface Way extends LoginOptions {
  /** Directory to which the host's `identity_file` is relative. */
  readonly project: string;
}

/** Root's shell on a host, through the system's `ssh` with the operator's own configuration. */
export class HostShell {
  private constructor(
    readonly host: Host,
    private readonly ssh: SystemSsh,
    private readonly sudo: Sudo,
  ) {}

  /**
   * Logs in and runs `work`. The login is shared with other calls and processes, and ends a minute after its last use.
   *
   * @throws QuorateError `QRT-HOST-UNKNOWN`, `QRT-HOST-KEY`, `QRT-HOST-LOGIN`, `QRT-HOST-SUDO` or `QRT-HOST-UNREACHABLE`
   */
  static async on<T>(host: Host, { project, ...options }: Way, work: (shell: HostShell) => Promise<T>): Promise<T> {
    const ssh = await SystemSsh.open(host, project, options);
    try {
      return await work(new HostShell(host, ssh, await sudoOn(host, ssh)));
    } finally {
      ssh.close();
    }
  }

  /** Declares the servers of one cluster, for which the operator types one sudo password. */
  static readonly sharePassword = shareSudoPassword;

  /**
   * On a terminal, logs in to these hosts, asks for what `ssh` and sudo need, and keeps the logins until this process
   * exits. Later calls and Terraform's provider, which has no terminal, use them. A failure is left for those to report.
   *
   * @param servers of one cluster, which share a sudo password
   * @param others such as the operations host and the backup server: each gets only a password that was typed for it
   */
  static async logInFirst(servers: readonly Host[], project: string, others: readonly Host[] = []): Promise<void> {
    if (!hasTerminal()) return;
    shareSudoPassword(servers);
    const hosts = [...servers, ...others];
    const logins = new Map<Host, SystemSsh>();
    const open = async (host: Host, options: LoginOptions) =>
      logins.set(host, await SystemSsh.open(host, project, options));
    const logIn = async (host: Host) => {
      const slow = setTimeout(() => process.stderr.write(`logging in to ${loginName(host)} …\n`), NOTE_AFTER_MS);
      // Without prompts, all logins can run at the same time.
      const failure = await open(host, {}).catch((error: unknown) => error);
      clearTimeout(slow);
      return hasCode(failure, 'QRT-HOST-LOGIN') ? [host] : [];
    };
    const distinct = new Map(hosts.map((host) => [accountOf(host), host]));
    for (const host of (await Promise.all([...distinct.values()].map(logIn))).flat()) {
      await open(host, { interactive: true }).catch(() => undefined);
    }
    await Promise.allSettled([...logins].map(([host, ssh]) => sudoOn(host, ssh)));
  }

  /**
   * Runs a script as root and returns its output. The script must hold no secret: sudo logs it.
   *
   * @param what for the error: "could not …"
   * @throws QuorateError `QRT-HOST-COMMAND` unless it exits with 0; `QRT-HOST-SUDO`; `QRT-HOST-UNREACHABLE` when
   *   the connection is lost
   */
  async run(what: string, script: string, input?: Readable): Promise<string> {
    const { code, stdout, stderr } = await this.ssh.run(this.sudo.wrap(script), prefixed(this.sudo.preamble, input));
    if (code === 0) return stdout;
    if (/\bsudo\b/.test(stderr)) await verifySudo(this.host, this.ssh);
    throw new QuorateError(
      'QRT-HOST-COMMAND',
      `${loginName(this.host)} could not ${what}: ${endOfOutput(stderr) || `exit ${code}`}`,
      DISK_REFUSAL.test(stderr)
        ? UNWRITABLE_FIX
        : '`quorate doctor` with the name of the environment shows what the host is missing.',
    );
  }

  /**
   * Starts a script as root, with binary-clean pipes. It outlives {@link on}, until it ends or is killed. The script
   * gets no signal, so one that runs indefinitely has to exit when its input ends.
   *
   * The account's startup files may print before it does. Exit code 255 means that the
   * connection was lost.
   */
  spawn(script: string): ChildProcessWithoutNullStreams {
    const child = this.ssh.spawn(this.sudo.wrap(script));
    child.stdin.write(this.sudo.preamble);
    return child;
  }

  /** Both addresses and the server's port, as the server sees them. Behind a jump host, `client` is the jump host's. */
  async connection(): Promise<{ client: string; server: string; port: number }> {
    const { stdout } = await this.ssh.run('echo "$SSH_CONNECTION"');
    const [client = '', , server = '', port = '22'] = stdout.trim().split(' ');
    return { client, server, port: Number(port) };
  }

  /** See {@link SystemSsh.endSharing}. */
  endSharing(): Promise<void> {
    return this.ssh.endSharing();
  }
}

function prefixed(preamble: string, input?: Readable): Readable | undefined {
  if (preamble === '') return input;
  const both = new PassThrough().on('error', () => undefined);
  both.write(preamble);
  // A failure of either stream destroys the other.
  return input ? pipeline(input, both, () => undefined) : both.end();
}

const ABSENT = ['QRT-HOST-UNREACHABLE', 'QRT-HOST-KEY', 'QRT-HOST-UNKNOWN', 'QRT-HOST-LOGIN'];

/** Whether an error says that the host cannot be logged in to: it may be off, or be another one now. */
export function isAbsent(error: unknown): error is QuorateError {
  return error instanceof QuorateError && ABSENT.includes(error.code);
}
