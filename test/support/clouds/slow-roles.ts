/** New roles reach a key service late. The delay runs from an identity's first request, so a slow test cannot miss it. */
export class SlowRoles {
  delayMs = 0;
  readonly #firstAsked = new Map<string, number>();

  hasReached(principal: string): boolean {
    if (this.delayMs === 0) return true;
    if (!this.#firstAsked.has(principal)) this.#firstAsked.set(principal, Date.now());
    return Date.now() - (this.#firstAsked.get(principal) ?? 0) >= this.delayMs;
  }
}
