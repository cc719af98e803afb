/** Why the engine did not answer. If the caller aborts, the caller's own reason is thrown instead. */
export type UnreachableKind = 'refused' | 'no-route' | 'tls' | 'reset' | 'timeout' | 'closed' | 'other';

/** The engine refused a request. Never contains the request's body or token. */
export class EngineError extends Error {
  override readonly name = 'EngineError';

  constructor(
    readonly method: string,
    /** Path below `v1/`. */
    readonly path: string,
    /** HTTP status. 307 means that another node is the leader; redirects are never followed. */
    readonly status: number,
    /** The engine's messages, with all secrets of the request removed. */
    readonly errors: readonly string[],
    /** Target of a redirect. */
    readonly location: string | null = null,
  ) {
    super(`${method} ${path} answered ${status}${errors.length > 0 ? `: ${errors.map(oneLine).join('; ')}` : ''}`);
  }

  /** Whether one of the engine's messages contains this text, in upper or lower case. */
  says(text: string): boolean {
    return this.errors.some((error) => error.toLowerCase().includes(text.toLowerCase()));
  }
}

/** A login returned no token, because these login enforcements demand a second factor. */
export class MfaRequired extends EngineError {
  constructor(path: string, enforcements: readonly string[]) {
    super('POST', path, 200, [`MFA is required by the login enforcement ${enforcements.join(', ')}`]);
  }
}

/** The engine did not answer: it cannot be reached, is not trusted, or took too long. */
export class EngineUnreachable extends Error {
  override readonly name = 'EngineUnreachable';

  constructor(
    readonly address: string,
    readonly method: string,
    readonly path: string,
    readonly kind: UnreachableKind,
    /** False if the request was certainly not sent. True if it may have been carried out: check before repeating it. */
    readonly maybeDelivered: boolean,
    detail: string,
    options?: ErrorOptions,
  ) {
    super(`${address} did not answer ${method} ${path}: ${detail}`, options);
  }
}

const oneLine = (text: string): string => text.trim().replace(/\s+/g, ' ');
