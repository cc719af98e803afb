import { constants, openSync, writeSync } from 'node:fs';
import { visible } from '../../schema/index.js';

/** Do not make it the controlling terminal, and never block: a terminal that nobody reads must not stop a deploy. */
const FLAGS = constants.O_WRONLY | constants.O_APPEND | constants.O_NOCTTY | constants.O_NONBLOCK;

/**
 * Shows progress lines on the terminal that Terraform runs in. cdktf runs Terraform in a terminal of its own and prints
 * what appears there as output of the stack; `quorate deploy` names a file instead. Without either, lines are dropped.
 */
export class Terminal {
  #file: number | null | undefined;

  /** @param named returns the file that stands in for the terminal. A running provider is told of it late. */
  constructor(private readonly named: () => string | undefined) {}

  /** Writes one line; line ends inside it become spaces. False where there is no terminal. */
  progress(line: string): boolean {
    this.#file ??= this.#open();
    if (this.#file === null) return false;
    try {
      writeSync(this.#file, `${visible(line.replace(/\s*[\r\n]+\s*/g, ' ')).trimEnd()}\r\n`);
      return true;
    } catch {
      // The terminal went away or is full: the work continues without it.
      return false;
    }
  }

  #open(): number | null {
    try {
      return openSync(this.named() ?? '/dev/tty', FLAGS);
    } catch {
      return null;
    }
  }
}
