import * as z from 'zod';
import { dataOf } from './answer.js';
import { EngineError } from './errors.js';
import type { CallOptions } from './options.js';
import { enginePath } from './path.js';
import type { Transport } from './transport.js';

const mount = z.object({
  type: z.string(),
  description: z.string(),
  accessor: z.string().optional(),
  /** Under which its entries are in the storage. */
  uuid: z.string().optional(),
  options: z.record(z.string(), z.string()).nullish(),
  /** Seconds; 0 for the engine's default. */
  config: z.object({ default_lease_ttl: z.number(), max_lease_ttl: z.number() }).optional(),
  /** Version of an external plugin that the mount is pinned to; empty for one that is built in or has none. */
  plugin_version: z.string().optional(),
  /** SHA-256 of an external plugin's binary; empty for a built-in plugin. */
  running_sha256: z.string().optional(),
  /** For example `v2.0.1+builtin.vault`; empty when the plugin is missing, absent before Vault 1.12. */
  running_plugin_version: z.string().optional(),
  /** State of a built-in plugin in the engine's catalog; absent for what is in no catalog. */
  deprecation_status: z.string().optional(),
});
export type Mount = z.infer<typeof mount>;

const mountsBody = dataOf(z.record(z.string(), mount));

/** What to mount, with the engine's field names. */
export interface MountRequest {
  readonly type: string;
  readonly description?: string;
  readonly config?: Readonly<Record<string, unknown>>;
  readonly options?: Readonly<Record<string, string>>;
}

/** Settings of a mount that can be changed. */
export interface MountTuning {
  readonly description: string;
  readonly default_lease_ttl: number;
  readonly max_lease_ttl: number;
}

/** Mounts of one kind: secrets engines (`sys/mounts`) or auth methods (`sys/auth`). */
export class MountsApi {
  constructor(
    private readonly transport: Transport,
    private readonly root: 'sys/mounts' | 'sys/auth',
  ) {}

  /** Mounts by path. Each path ends with a slash. */
  list(options?: CallOptions): Promise<Readonly<Record<string, Mount>>> {
    return this.transport.json({ method: 'GET', path: this.root }, mountsBody, options);
  }

  /**
   * Whether the engine can serve this mount. A mount whose plugin is missing stays in the list, but does not answer.
   */
  async answers(path: string, options?: CallOptions): Promise<boolean> {
    const below = this.root === 'sys/auth' ? `auth/${enginePath(path)}` : enginePath(path);
    try {
      await this.transport.send({ method: 'GET', path: below, query: { help: '1' } }, options);
      return true;
    } catch (error) {
      if (error instanceof EngineError && error.status === 404) return false;
      throw error;
    }
  }

  /** @throws EngineError 400 "path is already in use" when something is mounted there. */
  enable(path: string, body: MountRequest, options?: CallOptions): Promise<void> {
    return this.transport.send({ method: 'POST', path: `${this.root}/${enginePath(path)}`, body }, options);
  }

  /** Changes a mount's description and lease times (seconds, 0 for the engine's default). */
  tune(path: string, body: MountTuning, options?: CallOptions): Promise<void> {
    return this.transport.send({ method: 'POST', path: `${this.root}/${enginePath(path)}/tune`, body }, options);
  }

  /** Removes the mount and everything in it. */
  disable(path: string, options?: CallOptions): Promise<void> {
    return this.transport.send({ method: 'DELETE', path: `${this.root}/${enginePath(path)}` }, options);
  }
}
