import type * as z from 'zod';

/** Parses an option of a stack. @param what names it in the error. @throws Error when the value does not fit */
export function checked<T>(what: string, schema: z.ZodType<T>, value: unknown): T {
  const { data, error } = schema.safeParse(value);
  if (error) throw new Error(`${what}: ${error.issues[0]?.message}, received ${JSON.stringify(value)}`);
  return data;
}
