import { tailOf } from '../engine/log-file.js';
import type { Node } from '../node.js';
import { noteFault } from './faults.js';

/** A line that the engine writes while it works. At the log level `error` there are only those that begin with `==>`. */
const WORKS = /^(\S+Z \[(TRACE|DEBUG|INFO|WARN)\]|==> )/;
/** How a program in Go says why it ends. */
const CRASH = /^(panic|fatal error|unexpected fault address)\b/;
/** Both engines keep log and storage in files of this library. */
const LIBRARY = 'bbolt';
/** What that library answers when it cannot even open a file; the engine ends then without a crash. */
const UNREADABLE =
  /^error initializing storage of type raft: .*\b(invalid database|file size too small|checksum error|version mismatch|unexpected EOF)\b/i;

/** A crash lists everything that the program was doing: up to 20 KB of an engine that has just started. */
const CRASH_BYTES = 64 * 1024;
/** An engine that crashes once and works again has good data. */
const CRASHED_POLLS = 2;

/** Watches whether the engine ends whenever it is started because its data is damaged. */
export class DataWatch {
  #crashedPolls = 0;
  #pid: number | null = null;

  constructor(private readonly node: Node) {}

  poll(): void {
    const { supervisor, home, faults } = this.node;
    if (faults.has('disk')) return;
    const { pid, process } = supervisor;
    // It crashes a moment after its start: what runs at two polls is well.
    const isNew = process === 'running' && pid !== this.#pid;
    this.#pid = pid;
    if (isNew) return;
    const damage = process === 'backing-off' ? dataDamage(tailOf(home.engineLog, CRASH_BYTES)) : null;
    this.#crashedPolls = damage === null ? 0 : this.#crashedPolls + 1;
    noteFault(this.node, 'data', this.#crashedPolls >= CRASHED_POLLS ? damage : null);
  }
}

/**
 * Why the engine ended, if that was its data: the words with which it ended. Null for any other reason, such as a port
 * that is taken or a key that is unreachable: wiping the data would not help then.
 *
 * @param tail end of the engine's log
 */
export function dataDamage(tail: string): string | null {
  const lines = tail.split('\n');
  // What comes before belongs to an earlier start.
  const last = lines.slice(lines.findLastIndex((line) => WORKS.test(line)) + 1);
  const unreadable = last.find((line) => UNREADABLE.test(line));
  if (unreadable !== undefined) return unreadable;
  const crash = last.findIndex((line) => CRASH.test(line));
  const isOfLibrary = crash >= 0 && last.slice(crash).some((line) => line.includes(LIBRARY));
  return isOfLibrary ? (last[crash] ?? null) : null;
}
