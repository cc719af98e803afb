import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import type { Readable } from 'node:stream';
import { type LoginOptions, loginName, SystemSsh } from '../../channel/index.js';
import { endOfOutput, quotedWord } from '../../lib/index.js';
import { type Host, hasCode, QuorateError } from '../../schema/index.js';

const PRELUDE = 'export PATH=/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C; umask 022\n';
const NOTE_AFTER_MS = 2_000;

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
  ) {}

  /**
   * Logs in and runs `work`. The login is shared with other calls and processes, and ends a minute after its last use.
   *
   * @throws QuorateError `QRT-HOST-UNKNOWN`, `QRT-HOST-KEY`, `QRT-HOST-LOGIN` or `QRT-HOST-UNREACHABLE`
   */
  static async on<T>(host: Host, { project, ...options }: Way, work: (shell: HostShell) => Promise<T>): Promise<T> {
    const ssh = await SystemSsh.open(host, project, options);
    try {
      return await work(new HostShell(host, ssh));
    } finally {
      ssh.close();
    }
  }

  /**
   * On a terminal, logs in to these hosts, lets `ssh` prompt where it has to, and keeps the logins until this process
   * exits. Later calls and Terraform's provider, which has no terminal, use them. A failure is left for those to report.
   */
  static async logInFirst(hosts: readonly Host[], project: string): Promise<void> {
    if (!process.stdin.isTTY || !process.stderr.isTTY) return;
    const logIn = async (host: Host) => {
      const slow = setTimeout(() => process.stderr.write(`logging in to ${loginName(host)} …\n`), NOTE_AFTER_MS);
      // Without prompts, all logins can run at the same time.
      const failure = await SystemSsh.open(host, project, {}).catch((error: unknown) => error);
      clearTimeout(slow);
      return hasCode(failure, 'QRT-HOST-LOGIN') ? [host] : [];
    };
    const distinct = new Map(hosts.map((host) => [host.address, host]));
    for (const host of (await Promise.all([...distinct.values()].map(logIn))).flat()) {
      await SystemSsh.open(host, project, { interactive: true }).catch(() => undefined);
    }
  }

  /**
   * Runs a script as root and returns its output. The script must hold no secret: sudo logs it.
   *
   * @param what for the error: "could not …"
   * @throws QuorateError `QRT-HOST-COMMAND` unless it exits with 0; `QRT-HOST-UNREACHABLE` when the connection is lost
   */
  async run(what: string, script: string, input?: Readable): Promise<string> {
    const { code, stdout, stderr } = await this.ssh.run(asRoot(script), input);
    if (code === 0) return stdout;
    throw new QuorateError(
      'QRT-HOST-COMMAND',
      `${loginName(this.host)} could not ${what}: ${endOfOutput(stderr) || `exit ${code}`}`,
      /\bsudo\b/.test(stderr)
        ? `Let ${this.host.user ?? 'your user'} use sudo without a password, or log in as root.`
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
    return this.ssh.spawn(asRoot(script));
  }

  /** The addresses of both ends as the server sees them. Behind a jump host, `client` is the jump host's. */
  async connection(): Promise<{ client: string; server: string }> {
    const { stdout } = await this.ssh.run('echo "$SSH_CONNECTION"');
    const [client = '', , server = ''] = stdout.trim().split(' ');
    return { client, server };
  }
}

function asRoot(script: string): string {
  return `set -- sh -euc ${quotedWord(PRELUDE + script)}\n[ "$(id -u)" = 0 ] || set -- sudo -n "$@"\nexec "$@"`;
}
