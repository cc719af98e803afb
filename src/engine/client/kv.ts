import * as z from 'zod';
import { dataOf } from './answer.js';
import { listKeys, orNull } from './listing.js';
import type { CallOptions } from './options.js';
import { enginePath } from './path.js';
import type { Transport } from './transport.js';

const anyData = z.record(z.string(), z.unknown());
const secretBody = dataOf(z.object({ data: anyData, metadata: z.object({ version: z.number() }) }));
const writtenBody = dataOf(z.object({ version: z.number() }));

const metadataBody = dataOf(
  z.object({
    current_version: z.number(),
    max_versions: z.number(),
    cas_required: z.boolean(),
    delete_version_after: z.string(),
    custom_metadata: z.record(z.string(), z.string()).nullish(),
    versions: z.record(z.string(), z.object({ deletion_time: z.string(), destroyed: z.boolean() })),
  }),
);

/** Settings and versions of a secret, with the engine's field names. */
export type KvMetadata = z.infer<typeof metadataBody>;

/** One version of a secret. */
export interface KvSecret {
  readonly data: Readonly<Record<string, unknown>>;
  readonly version: number;
}

/** A key-value mount of version 2. For version 1 use `read` and `write` of the client. */
export class Kv2Api {
  constructor(
    private readonly transport: Transport,
    private readonly mount: string,
  ) {}

  /** The newest version, or the given one. Null if there is none or it was deleted. */
  async get(path: string, options?: CallOptions & { readonly version?: number }): Promise<KvSecret | null> {
    const query = options?.version === undefined ? {} : { query: { version: `${options.version}` } };
    const request = { method: 'GET', path: this.path('data', path), ...query } as const;
    const secret = await orNull(this.transport.json(request, secretBody, options));
    return secret === null ? null : { data: secret.data, version: secret.metadata.version };
  }

  /** Returns the new version's number. `cas` is the version that has to be the current one, 0 for none. */
  async put(
    path: string,
    data: Readonly<Record<string, unknown>>,
    options?: CallOptions & { readonly cas?: number },
  ): Promise<number> {
    const body = { data, ...(options?.cas === undefined ? {} : { options: { cas: options.cas } }) };
    const request = { method: 'POST', path: this.path('data', path), body } as const;
    return (await this.transport.json(request, writtenBody, options)).version;
  }

  /** Null if nothing was ever written there, or everything was removed. */
  metadata(path: string): Promise<KvMetadata | null> {
    return orNull(this.transport.json({ method: 'GET', path: this.path('metadata', path) }, metadataBody));
  }

  /** Changes the settings of a secret. */
  putMetadata(path: string, body: Partial<Omit<KvMetadata, 'current_version' | 'versions'>>): Promise<void> {
    return this.transport.send({ method: 'POST', path: this.path('metadata', path), body });
  }

  list(path: string): Promise<readonly string[]> {
    return listKeys(this.transport, this.path('metadata', path));
  }

  /** Removes a secret with all its versions. */
  remove(path: string): Promise<void> {
    return this.transport.send({ method: 'DELETE', path: this.path('metadata', path) });
  }

  private path(kind: 'data' | 'metadata', path: string): string {
    return path === '' ? `${enginePath(this.mount)}/${kind}` : `${enginePath(this.mount)}/${kind}/${enginePath(path)}`;
  }
}
