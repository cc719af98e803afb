/**
 * The machines that this process is creating or adopting now, with the signals of those calls. An aborted call has
 * returned already, but its work takes some milliseconds more to stop.
 */
export class InFlight {
  readonly #calls = new Map<string, AbortSignal | undefined>();

  /** Runs work on a machine, and counts the machine as in flight meanwhile. */
  async during<T>(id: string, signal: AbortSignal | undefined, work: () => Promise<T>): Promise<T> {
    this.#calls.set(id, signal);
    try {
      return await work();
    } finally {
      this.#calls.delete(id);
    }
  }

  has(id: string): boolean {
    return this.#calls.has(id);
  }

  /** Whether a call that was not aborted works on the machine. */
  isWanted(id: string): boolean {
    return this.has(id) && !this.#calls.get(id)?.aborted;
  }
}
