import * as z from 'zod';
import { listKeys, orNull } from './listing.js';
import { enginePath } from './path.js';
import type { Transport } from './transport.js';

const anyRecord = z.record(z.string(), z.unknown());

/** The fields of an answer that callers use, unparsed. */
export const logicalBody = z.object({
  data: anyRecord.nullish(),
  auth: anyRecord.nullish(),
  warnings: z.array(z.string()).nullish(),
});
export type LogicalAnswer = z.infer<typeof logicalBody>;

const entryBody = z.object({ data: z.object({ value: z.string() }) });

/**
 * The decrypted storage below all mounts; in recovery mode the only access to data. The root path ends with a slash.
 */
export class RawApi {
  constructor(private readonly transport: Transport) {}

  /** Names in a directory. An empty path is the root. */
  list(dir: string): Promise<readonly string[]> {
    return listKeys(this.transport, `${rawPath(dir)}/`);
  }

  /** An entry as text; null if there is none. */
  async read(path: string): Promise<string | null> {
    const request = { method: 'GET', path: rawPath(path) } as const;
    return (await orNull(this.transport.json(request, entryBody)))?.data.value ?? null;
  }

  remove(path: string): Promise<void> {
    return this.transport.send({ method: 'DELETE', path: rawPath(path) });
  }
}

function rawPath(path: string): string {
  return path === '' ? 'sys/raw' : enginePath('sys/raw', path);
}
