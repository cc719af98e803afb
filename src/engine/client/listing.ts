import { keysOf } from './answer.js';
import { EngineError } from './errors.js';
import type { CallOptions } from './options.js';
import type { Transport } from './transport.js';

/** The keys below a path. The engine answers 404 without a message for an empty directory, which gives an empty list. */
export async function listKeys(transport: Transport, path: string, options?: CallOptions): Promise<string[]> {
  return (await orNull(transport.json({ method: 'GET', path, query: { list: 'true' } }, keysOf, options))) ?? [];
}

/**
 * Whether an error means that nothing is there: a 404 without a message. With a message ("no handler for route") the
 * path is wrong.
 */
const isAbsence = (error: unknown): boolean =>
  error instanceof EngineError && error.status === 404 && error.errors.length === 0;

/** The value; null if the engine answers that nothing is there. */
export async function orNull<T>(value: Promise<T>): Promise<T | null> {
  try {
    return await value;
  } catch (error) {
    if (isAbsence(error)) return null;
    throw error;
  }
}
