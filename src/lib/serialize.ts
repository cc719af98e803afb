/** Runs functions one at a time, in the order they were given, so that an engine is never started while it stops. */
export class Serializer {
  private last: Promise<unknown> = Promise.resolve();

  run<T>(work: () => Promise<T>): Promise<T> {
    const result = this.last.then(work, work);
    this.last = result.catch(() => undefined);
    return result;
  }
}

const last = new Map<string, Promise<unknown>>();

/**
 * Runs work with the same key one at a time within this process. An aborted call returns before its work has
 * stopped; the next call for the same key must find the final state, not one in between.
 */
export async function serialized<T>(key: string, work: () => Promise<T>): Promise<T> {
  const turn = (last.get(key) ?? Promise.resolve()).then(work, work);
  last.set(key, turn);
  try {
    return await turn;
  } finally {
    if (last.get(key) === turn) last.delete(key);
  }
}

const running = new Map<string, Promise<unknown>>();

/** Runs work, unless work with this key is in progress in this process: then it gives that one's result. */
export function shared<T>(key: string, work: () => Promise<T>): Promise<T> {
  const result = (running.get(key) as Promise<T> | undefined) ?? work().finally(() => running.delete(key));
  running.set(key, result);
  return result;
}
