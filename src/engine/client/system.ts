import * as z from 'zod';
import { dataOf } from './answer.js';
import type { CallOptions } from './options.js';
import type { Transport } from './transport.js';

const historyBody = dataOf(
  z.object({
    key_info: z.record(
      z.string(),
      z.object({
        previous_version: z.string().nullish(),
        timestamp_installed: z.string(),
        build_date: z.string().optional(),
      }),
    ),
  }),
);

/** A version that has led the cluster, and since when (RFC 3339). */
export interface InstalledVersion {
  readonly version: string;
  readonly installedAt: string;
}

/** What an engine reports about itself and its host. */
export class SystemApi {
  constructor(private readonly transport: Transport) {}

  /**
   * Versions that have led the cluster, oldest first. Once the new version is listed, an upgrade cannot be rolled back.
   */
  async versionHistory(options?: CallOptions): Promise<readonly InstalledVersion[]> {
    const request = { method: 'GET', path: 'sys/version-history', query: { list: 'true' } } as const;
    const { key_info } = await this.transport.json(request, historyBody, options);
    return Object.entries(key_info)
      .map(([version, info]) => ({ version, installedAt: info.timestamp_installed }))
      .sort((a, b) => Date.parse(a.installedAt) - Date.parse(b.installedAt));
  }
}
