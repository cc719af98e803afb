import { stripVTControlCharacters } from 'node:util';
import { visible } from './visible.js';

/**
 * An operational error: something outside the program went wrong and a person can fix it.
 *
 * The message says what happened, what was expected and what was received; `fix` says what to do. Programming mistakes
 * and misuse of constructs throw a plain `Error` instead. Both texts may quote an engine or an agent, so that anything
 * that would act on the reader's terminal is removed or shown as an escape.
 */
export class QuorateError extends Error {
  override readonly name = 'QuorateError';
  /** What the reader should do next; one or two sentences, commands included. */
  readonly fix: string;

  constructor(
    /** Stable code, documented in docs/reference/errors.md, for example `QRT-INIT-LOST`. */
    readonly code: `QRT-${string}`,
    message: string,
    fix: string,
    options?: ErrorOptions,
  ) {
    super(readable(message), options);
    this.fix = readable(fix);
  }

  /** The error as operators read it: code, what happened, fix. */
  override toString(): string {
    return `${this.code}: ${this.message}\n${this.fix}`;
  }
}

/** The reason of any thrown value, as one readable line. */
export function reasonOf(error: unknown): string {
  return readable(error instanceof Error ? error.message : String(error));
}

/** Whether a thrown value is a system error or a {@link QuorateError} with one of these codes. */
export function hasCode(error: unknown, ...codes: readonly `QRT-${string}`[]): error is QuorateError;
export function hasCode(error: unknown, ...codes: readonly string[]): boolean;
export function hasCode(error: unknown, ...codes: readonly string[]): boolean {
  return error instanceof Error && 'code' in error && typeof error.code === 'string' && codes.includes(error.code);
}

/** For `catch`: returns this value for an error with one of these codes, and throws any other error again. */
export function onCode<const T>(value: T, ...codes: readonly string[]): (error: unknown) => T {
  return (error) => {
    if (hasCode(error, ...codes)) return value;
    throw error;
  };
}

function readable(text: string): string {
  return visible(stripVTControlCharacters(text).replaceAll('\r\n', '\n'));
}
