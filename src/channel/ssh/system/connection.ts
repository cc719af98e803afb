import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { basename } from 'node:path';
import type { Readable } from 'node:stream';
import { endOfOutput } from '../../../lib/index.js';
import type { Host } from '../../../schema/index.js';
import { cannotLogIn, isRefusal, loginError, unreachable } from './failure.js';
import { holdMaster, type LoginOptions } from './master.js';
import { type Destination, destinationOf, flags } from './options.js';

/** The exit code of `ssh` for its own errors. */
const SSH_FAILED = 255;
/** Separates a script's output from what the account's startup files print. */
const MARKER = 'quorate-output-begins';
/** A master that fails sooner than this had lost its connection before: the server may well be up. */
const STALE_MS = 3_000;

/** The result of a script. */
interface ScriptResult {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

type Outcome = ScriptResult & { readonly started: boolean };

/** A login to a server with the system's `ssh`. All processes of the user share it through a control master. */
export class SystemSsh {
  private constructor(
    private readonly to: Destination,
    private readonly options: LoginOptions,
    private hold: Socket,
  ) {}

  /**
   * Logs in, unless a process has recently done so.
   *
   * @param project the directory to which the host's `identity_file` is relative
   * @throws QuorateError `QRT-HOST-UNKNOWN`, `QRT-HOST-KEY`, `QRT-HOST-LOGIN` or `QRT-HOST-UNREACHABLE`
   */
  static async open(host: Host, project: string, options: LoginOptions): Promise<SystemSsh> {
    const read = () => destinationOf(host, project, options.signal);
    const to = await (options.destinations?.of(JSON.stringify([host, project]), read) ?? read());
    return new SystemSsh(to, options, await holdMaster(to, options));
  }

  /**
   * Runs a script with `sh` to its end. An exit code is a result, not an error; 255 is reported as 254.
   *
   * @throws QuorateError `QRT-HOST-UNREACHABLE` when the connection is lost; also the errors of a login
   */
  async run(script: string, input?: Readable): Promise<ScriptResult> {
    const { host, identityFile } = this.to;
    const command = remoteCommand(`echo ${MARKER}\n${script}`);
    const { code, started, stdout, stderr } = await this.#run(command, input).finally(() => input?.destroy());
    if (code === SSH_FAILED && !started && isRefusal(stderr)) {
      throw loginError(host, identityFile, { output: stderr, timedOut: null });
    }
    if (code === SSH_FAILED) throw unreachable(host, 'the connection was lost', identityFile);
    if (started) return { code, stdout, stderr };
    const reason = `the account does not run commands: ${endOfOutput(stdout + stderr) || `exit ${code}`}`;
    throw cannotLogIn(host, reason, "Check the host's `user` in the stack. It needs a shell, and no forced command.");
  }

  /** Starts a script with `sh`. It outlives {@link close}. The account's startup files may print before it does. */
  spawn(script: string): ChildProcessWithoutNullStreams {
    return this.#anyway(remoteCommand(script));
  }

  /** Makes the next {@link open} log in again. Sessions that are open continue. */
  async endSharing(): Promise<void> {
    await once(spawn('ssh', ['-O', 'stop', ...this.to.args], { cwd: this.to.directory, stdio: 'ignore' }), 'exit');
  }

  /** Lets the master exit once nobody has used it for a minute. */
  close(): void {
    this.hold.destroy();
  }

  /** Tries a second time if the command did not start. */
  async #run(command: string, input?: Readable): Promise<Outcome> {
    this.options.signal?.throwIfAborted();
    const began = performance.now();
    const first = await this.#finish(this.#throughMaster(command), input);
    if (first.started || first.code !== SSH_FAILED) return first;
    if (first.stderr.includes('Session open refused')) return await this.#finish(this.#anyway(command), input);
    if (!this.options.patient && performance.now() - began > STALE_MS) return first;
    this.hold.destroy();
    this.hold = await holdMaster(this.to, this.options);
    return await this.#finish(this.#throughMaster(command), input);
  }

  /** Fails without the master, where `ssh` would log in again and wait for a dead server a second time. */
  #throughMaster(command: string): ChildProcessWithoutNullStreams {
    const options = flags([`ControlPath=${basename(this.to.socket)}`, 'ProxyCommand=false']);
    return this.#ssh(['-F', '/dev/null', '-T', ...options, '--', this.to.host.address, command]);
  }

  /** Opens its own connection if the master is gone, or has all the sessions that the server allows (`MaxSessions`). */
  #anyway(command: string): ChildProcessWithoutNullStreams {
    const options = ['ControlMaster=no', 'ControlPersist=no', 'BatchMode=yes', 'ConnectTimeout=10', 'LogLevel=ERROR'];
    return this.#ssh([...flags(options), ...this.to.args, command]);
  }

  /** Detached, so that Ctrl-C reaches only this process, which decides what to abort. */
  #ssh(args: readonly string[]): ChildProcessWithoutNullStreams {
    const ssh = spawn('ssh', args, { cwd: this.to.directory, detached: true });
    // A script may end before it has read everything: its exit code tells more than the broken pipe.
    ssh.stdin.on('error', () => undefined);
    // The master has copies of the pipes, and keeps them open for as long as the script runs.
    ssh.once('exit', (code) => {
      if (!ssh.killed && code !== null) return;
      ssh.stdout.destroy();
      ssh.stderr.destroy();
    });
    return ssh;
  }

  /** The input is not read before the script has started, so a command that did not start can be repeated. */
  async #finish(ssh: ChildProcessWithoutNullStreams, input?: Readable): Promise<Outcome> {
    const { signal } = this.options;
    const result = { started: false, stdout: '', stderr: '' };
    ssh.stderr.setEncoding('utf8').on('data', (part: string) => {
      result.stderr += part;
    });
    ssh.stdout.setEncoding('utf8').on('data', (part: string) => {
      result.stdout += part;
      const at = result.started ? -1 : result.stdout.indexOf(`${MARKER}\n`);
      if (at < 0) return;
      result.started = true;
      result.stdout = result.stdout.slice(at + MARKER.length + 1);
      input?.pipe(ssh.stdin);
    });
    const fail = (error: Error) => ssh.emit('error', error);
    ssh.on('error', () => undefined);
    if (input === undefined) ssh.stdin.end();
    else if (input.errored) process.nextTick(fail, input.errored);
    else input.on('error', fail);
    try {
      const [code] = await once(ssh, 'close', signal ? { signal } : {});
      return { ...result, code: code ?? SSH_FAILED };
    } catch (error) {
      signal?.throwIfAborted();
      throw error;
    } finally {
      ssh.kill();
    }
  }
}

/** A command that means the same to every login shell: what fish or csh would interpret in quotes is sent in octal. */
function remoteCommand(script: string): string {
  const octal = (character: string) => `\\${character.charCodeAt(0).toString(8).padStart(3, '0')}`;
  const run = `(eval "$(printf "$1")"); c=$?; [ $c = ${SSH_FAILED} ] && c=${SSH_FAILED - 1}; exit $c`;
  return `exec sh -c '${run}' sh '${script.replace(/['\\!%\n]/g, octal)}'`;
}
