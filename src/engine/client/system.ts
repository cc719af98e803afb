import * as z from 'zod';
import { dataOf } from './answer.js';
import type { CallOptions } from './options.js';
import type { Transport } from './transport.js';

const historyBody = dataOf(z.object({ key_info: z.record(z.string(), z.object({ timestamp_installed: z.string() })) }));

const inFlightBody = z.record(
  z.string(),
  z.object({ request_path: z.string(), client_remote_address: z.string(), client_id: z.string().default('') }),
);

/** A request that the engine has not answered yet. */
export interface OpenRequest {
  readonly id: string;
  /** Below `v1/`. */
  readonly path: string;
  /** The client's IP address. */
  readonly client: string;
  readonly isAuthenticated: boolean;
}

/** What an engine reports about itself and its host. */
export class SystemApi {
  constructor(private readonly transport: Transport) {}

  /** Includes this request, and those that standbys have forwarded. */
  async openRequests(options?: CallOptions): Promise<readonly OpenRequest[]> {
    const requests = await this.transport.json({ method: 'GET', path: 'sys/in-flight-req' }, inFlightBody, options);
    return Object.entries(requests).map(([id, { request_path, client_remote_address, client_id }]) => ({
      id,
      path: request_path.replace(/^\/v1\//, ''),
      client: client_remote_address.replace(/:\d+$/, ''),
      isAuthenticated: client_id !== '',
    }));
  }

  /**
   * Versions that have led the cluster, oldest first. Once the new version is listed, an upgrade cannot be rolled back.
   */
  async versionHistory(): Promise<readonly string[]> {
    const request = { method: 'GET', path: 'sys/version-history', query: { list: 'true' } } as const;
    const { key_info } = await this.transport.json(request, historyBody);
    return Object.entries(key_info)
      .sort(([, a], [, b]) => Date.parse(a.timestamp_installed) - Date.parse(b.timestamp_installed))
      .map(([version]) => version);
  }
}
