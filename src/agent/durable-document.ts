import { existsSync, readFileSync } from 'node:fs';
import type * as z from 'zod';
import { removeDurably, writeDurably } from '../lib/atomic-file.js';
import { tryParseJson } from '../lib/json.js';

/** A JSON document on disk, checked against its schema when it is read. */
export class DurableDocument<T> {
  constructor(
    private readonly path: string,
    private readonly schema: z.ZodType<T>,
  ) {}

  /**
   * @throws Error when the file does not match the schema; its message never quotes the content, which may be secret.
   */
  read(): T | undefined {
    if (!existsSync(this.path)) return undefined;
    const parsed = this.schema.safeParse(tryParseJson(readFileSync(this.path, 'utf8')));
    if (parsed.success) return parsed.data;
    const wrong = parsed.error.issues.map(({ path, code }) => `${path.join('.') || 'document'} (${code})`);
    throw new Error(`${this.path} is not what this agent writes: ${wrong.join(', ')}`);
  }

  write(value: T): void {
    writeDurably(this.path, `${JSON.stringify(value, null, 2)}\n`);
  }

  remove(): void {
    removeDurably(this.path);
  }
}
