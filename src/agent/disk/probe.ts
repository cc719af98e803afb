import { type ChildProcess, spawn } from 'node:child_process';

const PROGRAM = '/bin/sh';
/**
 * For every line that it reads, writes a block, waits until the disk has it, and answers. It does so in a process of its
 * own: a file call on a disk that does not answer cannot be interrupted, not even by ending its process.
 */
const SCRIPT = 'while read -r _; do dd if=/dev/zero of="$1" bs=512 count=1 conv=notrunc,fsync 2>/dev/null; echo; done';

/** Tries whether a disk takes what is written to it. */
export class DiskProbe {
  #child: ChildProcess | undefined;
  #askedAt: number | null = null;

  /** @param file that is written, in a directory that exists */
  constructor(private readonly file: string) {}

  /** Asks the disk, unless it still owes an answer. @param now milliseconds */
  ask(now: number): void {
    if (this.#askedAt !== null) return;
    this.#askedAt = now;
    this.#child ??= this.#start();
    this.#child.stdin?.write('\n');
  }

  /** For how long the disk has owed an answer, milliseconds; 0 when it owes none. */
  silentFor(now: number): number {
    return this.#askedAt === null ? 0 : now - this.#askedAt;
  }

  stop(): void {
    this.#child?.stdin?.end();
    this.#child = undefined;
    this.#askedAt = null;
  }

  #start(): ChildProcess {
    const child = spawn(PROGRAM, ['-c', SCRIPT, 'sh', this.file], {
      cwd: '/',
      env: { PATH: '/usr/bin:/bin' },
      stdio: ['pipe', 'pipe', 'ignore'],
    });
    const answered = () => {
      if (this.#child === child) this.#askedAt = null;
    };
    const ended = () => {
      answered();
      if (this.#child === child) this.#child = undefined;
    };
    // A program that does not start or ends says nothing about the disk.
    child.once('error', ended).once('exit', ended);
    child.stdin?.on('error', () => undefined);
    child.stdout?.on('data', answered);
    child.unref();
    return child;
  }
}
