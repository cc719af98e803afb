const running = new Map<string, Promise<unknown>>();

/** Runs work, unless work with this key is in progress in this process: then it gives that one's result. */
export function shared<T>(key: string, work: () => Promise<T>): Promise<T> {
  const result = (running.get(key) as Promise<T> | undefined) ?? work().finally(() => running.delete(key));
  running.set(key, result);
  return result;
}
