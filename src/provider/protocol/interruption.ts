/** The work was cut short because Terraform was stopped, or after an uncaught error. */
export class Interrupted extends Error {
  override readonly name = 'Interrupted';

  constructor(reason: string) {
    super(`interrupted: ${reason}`);
  }
}

/** Milliseconds for interrupted work to return a result of its own: Terraform may be gone 45 ms after an interrupt. */
const GRACE_MS = 10;

/**
 * All work that runs in this process, with one signal that interrupts it.
 *
 * After an interruption the caller gets an answer at once, because Terraform would not receive a later one. The work
 * itself may still continue, for example to close its journal.
 */
export class InFlight {
  readonly #controller = new AbortController();
  readonly #pending = new Set<Promise<unknown>>();

  /** Interrupts all running and all later work. Only the first reason counts. */
  interrupt(reason: string): void {
    if (!this.#controller.signal.aborted) this.#controller.abort(new Interrupted(reason));
  }

  /** @throws Interrupted when the process was interrupted and the work did not settle right away. */
  async run<T>(work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const { signal } = this.#controller;
    signal.throwIfAborted();
    const running = work(signal);
    const settled = running.then(
      () => undefined,
      () => undefined,
    );
    this.#pending.add(settled);
    settled.finally(() => this.#pending.delete(settled));

    let giveUp: (() => void) | undefined;
    const cut = new Promise<never>((_, reject) => {
      giveUp = () => setTimeout(() => reject(signal.reason), GRACE_MS);
      signal.addEventListener('abort', giveUp, { once: true });
    });
    try {
      return await Promise.race([running, cut]);
    } finally {
      if (giveUp) signal.removeEventListener('abort', giveUp);
    }
  }

  /** Waits until no work is in progress, at most the given milliseconds. */
  async finished(withinMs: number): Promise<void> {
    let timer: NodeJS.Timeout | undefined;
    const deadline = new Promise<void>((resolve) => {
      timer = setTimeout(resolve, withinMs);
    });
    await Promise.race([Promise.all(this.#pending), deadline]);
    clearTimeout(timer);
  }
}
