/** Clients ask for a new token some minutes before theirs expires, so one that is handed out lasts at least this long. */
const SPARE_MS = 10 * 60_000;

/** An access token, and when it expires: milliseconds since 1970. */
export interface AccessToken {
  readonly token: string;
  readonly expires: number;
}

/** Fetches a token when it is first needed, and again shortly before it expires. If that fails, the old one is used up. */
export function cachedToken<T extends Pick<AccessToken, 'expires'>>(
  fetch: () => Promise<T>,
  now = Date.now,
): () => Promise<T> {
  let kept: T | undefined;
  let fetching: Promise<T> | undefined;
  return async () => {
    if (kept && kept.expires - now() > SPARE_MS) return kept;
    fetching ??= fetch().finally(() => {
      fetching = undefined;
    });
    try {
      kept = await fetching;
    } catch (error) {
      if (!kept || kept.expires <= now()) throw error;
    }
    return kept;
  };
}
