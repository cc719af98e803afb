import type { Readable } from 'node:stream';

/** Between the time limit, at which execa ends a program, and the end of waiting for its output. Milliseconds. */
const LAST_WORDS_MS = 1_000;

interface Running {
  readonly stdout: Readable | null;
  readonly stderr: Readable | null;
}

/**
 * Waits for a program that execa started with a time limit. execa ends the program, and then waits for its output,
 * which a child of that program may hold open forever: a `curl` in a script, for example.
 *
 * @param timeout the time limit that execa was given, milliseconds
 */
export async function inTime<T>(running: Running & PromiseLike<T>, timeout: number): Promise<T> {
  const late = setTimeout(() => {
    running.stdout?.destroy();
    running.stderr?.destroy();
  }, timeout + LAST_WORDS_MS);
  try {
    return await running;
  } finally {
    clearTimeout(late);
  }
}
