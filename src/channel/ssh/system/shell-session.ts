import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import type { Socket } from 'node:net';
import { createInterface } from 'node:readline';
import type { SystemSsh } from './connection.js';

/** `ssh` itself notices a dead server sooner. This limit is for one whose disk hangs. */
const SILENCE_MS = 60_000;

/** The exit code of a command, and the lines of its standard output and standard error. */
export interface ShellReply {
  readonly code: number;
  readonly lines: readonly string[];
}

interface Waiting {
  readonly resolve: (reply: ShellReply) => void;
  readonly reject: (error: Error) => void;
}

/**
 * One `sh` on a server that runs many short commands in order, each in one round trip. Commands are sent on its
 * standard input, so they appear in no process list. An idle session does not keep this process alive.
 */
export class ShellSession {
  readonly #end = `end-${randomBytes(8).toString('hex')}`;
  readonly #waiting: Waiting[] = [];
  readonly #child: ChildProcessWithoutNullStreams;
  #lines: string[] = [];
  #ended: Error | undefined;
  #silence: NodeJS.Timeout | undefined;

  /** @param definitions shell text with the variables and functions that commands use */
  constructor(
    private readonly ssh: SystemSsh,
    definitions: string,
  ) {
    this.#child = ssh.spawn('exec sh -s');
    const lost = () => this.close(new Error('the connection was lost'));
    this.#child.once('error', lost).once('exit', lost).stderr.resume();
    createInterface({ input: this.#child.stdout }).on('line', (line) => this.#read(line));
    this.#child.stdin.write(`${definitions}\n`);
    // The reply to this has what the account's startup files print.
    this.run('true').catch(() => undefined);
  }

  get isOpen(): boolean {
    return this.#ended === undefined;
  }

  /**
   * Runs a command in a subshell. One that arrives incompletely is a syntax error, and does not run.
   *
   * @throws Error when the session ends first; the command may have run
   */
  run(command: string): Promise<ShellReply> {
    return new Promise((resolve, reject) => {
      if (this.#ended) return reject(this.#ended);
      this.#waiting.push({ resolve, reject });
      if (this.#waiting.length === 1) this.#watch();
      this.#child.stdin.write(`(${command}) </dev/null 2>&1; echo "${this.#end} $?"\n`);
    });
  }

  close(reason = new Error('the connection was closed')): void {
    this.#ended ??= reason;
    for (const { reject } of this.#waiting.splice(0)) reject(this.#ended);
    this.#watch();
    this.#child.stdin.destroy();
    this.#child.kill();
    this.ssh.close();
  }

  #read(line: string): void {
    this.#silence?.refresh();
    const [last = '', code] = line.split(`${this.#end} `);
    if (last !== '') this.#lines.push(last);
    if (code === undefined) return;
    this.#waiting.shift()?.resolve({ code: Number(code), lines: this.#lines });
    this.#lines = [];
    this.#watch();
  }

  /** Only the timer keeps this process alive, and only while a reply is due. */
  #watch(): void {
    const { stdin, stdout, stderr } = this.#child;
    this.#child.unref();
    for (const pipe of [stdin, stdout, stderr]) (pipe as unknown as Socket).unref();
    clearTimeout(this.#silence);
    const giveUp = () => this.close(new Error(`the server did not answer for ${SILENCE_MS / 1000} s`));
    this.#silence = this.#waiting.length > 0 ? setTimeout(giveUp, SILENCE_MS) : undefined;
  }
}
