import * as z from 'zod';
import { tryParseJson } from '../../lib/json.js';

/** Status and unparsed body of an answer. */
export interface EngineAnswer {
  readonly status: number;
  readonly text: string;
  /** Target of a redirect; null if the answer is none. */
  readonly location?: string | null;
}

/** Error messages in a refusal: the `errors` of the engine's usual body, or the beginning of any other body. */
export function errorsOf(text: string): string[] {
  const value = tryParseJson(text);
  if (value === undefined) return text === '' ? [] : [text.slice(0, 200)];
  if (typeof value !== 'object' || value === null || !('errors' in value) || !Array.isArray(value.errors)) return [];
  return value.errors.filter((error): error is string => typeof error === 'string');
}

/** Schema of the engine's usual envelope, which returns its `data`. */
export const dataOf = <T>(data: z.ZodType<T>) => z.object({ data }).transform((envelope) => envelope.data);

/** Schema of a list answer, which returns the keys. */
export const keysOf = z.object({ data: z.object({ keys: z.array(z.string()) }) }).transform(({ data }) => data.keys);

/** Schema of an array. Go encodes an empty one as null. */
export const listOf = <T>(item: z.ZodType<T>) =>
  z
    .array(item)
    .nullish()
    .transform((items) => items ?? []);
