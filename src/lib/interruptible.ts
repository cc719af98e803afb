/** Signals within this many milliseconds count as one: npm forwards a Ctrl-C that the terminal has delivered already. */
export const SAME_SIGNAL_MS = 500;

/**
 * Aborts the work's signal on Ctrl-C or SIGTERM, so that the work can clean up before the program ends. A second signal
 * ends the program at once.
 */
export async function interruptible<T>(work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const abort = new AbortController();
  const stopListening = () => void process.off('SIGINT', interrupt).off('SIGTERM', interrupt);
  const interrupt = (name: NodeJS.Signals) => {
    abort.abort(new Error(`interrupted by ${name}; no partial result was kept`));
    // Never at once: later listeners of libraries end the process if they find no other.
    setTimeout(stopListening, SAME_SIGNAL_MS).unref();
  };
  process.on('SIGINT', interrupt).on('SIGTERM', interrupt);
  try {
    return await work(abort.signal);
  } finally {
    stopListening();
  }
}
