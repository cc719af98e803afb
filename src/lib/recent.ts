/** Keeps results for a short time, for work that is repeated in bursts. Failures are not kept. */
export class Recent<T> {
  readonly #results = new Map<string, { readonly value: T; readonly until: number }>();

  /** @param isUsable whether a result that is young enough may still be used. @default it may */
  constructor(
    private readonly lifetimeMs: number,
    private readonly isUsable: (value: T) => boolean = () => true,
  ) {}

  /** The recent result for this key, or else that of `work`. */
  async of(key: string, work: () => Promise<T>): Promise<T> {
    const known = this.#results.get(key);
    if (known && performance.now() < known.until && this.isUsable(known.value)) return known.value;
    this.#results.delete(key);
    const value = await work();
    this.#results.set(key, { value, until: performance.now() + this.lifetimeMs });
    return value;
  }
}
