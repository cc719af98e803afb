/** The condition is not met yet; `not` is what was seen instead. */
interface Not {
  readonly not: unknown;
}

/** Repeats `poll` until it returns a result. After the deadline throws an error with what was last seen. */
export async function until<T>(what: string, poll: () => Promise<T>, deadlineMs = 100_000): Promise<Exclude<T, Not>> {
  const end = performance.now() + deadlineMs;
  for (;;) {
    const seen = await poll();
    if (!isNot(seen)) return seen as Exclude<T, Not>;
    if (performance.now() > end)
      throw new Error(`${what} did not happen in ${deadlineMs} ms, last seen: ${show(seen)}`);
    await new Promise((resolve) => setTimeout(resolve, 25));
  }
}

const isNot = (value: unknown): value is Not => typeof value === 'object' && value !== null && 'not' in value;

const show = ({ not }: Not): string => (not instanceof Error ? not.message : JSON.stringify(not));
