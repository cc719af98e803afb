// What a move needs to know of a synthesized stack.
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import * as z from 'zod';
import { hostsIn } from '../../platforms/index.js';
import type { SynthesisedStack } from '../../terraform/synthesis.js';

const storage = z.object({
  bucket: z.string().nullish(),
  endpoint: z.string().nullish(),
  sftp: z.object({ host: z.string(), host_key: z.string() }).nullish(),
});
const copies = z.object({
  resource: z.object({ quorate_cluster: z.object({ cluster: z.object({ snapshots: z.object({ storage }) }) }) }),
});
const backends = z.object({
  terraform: z.object({
    backend: z.record(z.string(), z.object({ path: z.string().optional() })).default({}),
    cloud: z.unknown().optional(),
  }),
  locals: z.object({ quorate_shared_state: z.string().optional() }).optional(),
});

/** A server as a stack specifies it. */
export interface Server {
  readonly address: string;
  readonly port?: number | null | undefined;
  readonly hostKey?: string | null | undefined;
}

/** Where an environment's data is. */
export interface DataLocations {
  readonly hosts: readonly Server[];
  /** Destination of the copies of its snapshots. */
  readonly copies: z.infer<typeof storage> | undefined;
}

export interface Stack {
  readonly configuration: unknown;
  readonly uses: DataLocations;
  /** The file of a local backend; `shared` after a move, `remote` for any other backend. */
  readonly state: { readonly file: string } | 'shared' | 'remote';
}

export function readStack({ dir, configurationFile }: SynthesisedStack): Stack {
  const configuration: unknown = JSON.parse(readFileSync(configurationFile, 'utf8'));
  const uses = {
    hosts: hostsIn(configuration).map(({ address, port, host_key }) => ({ address, port, hostKey: host_key })),
    copies: copies.safeParse(configuration).data?.resource.quorate_cluster.cluster.snapshots.storage,
  };
  return { configuration, uses, state: stateOf(configuration, dir) };
}

function stateOf(configuration: unknown, dir: string): Stack['state'] {
  const { terraform, locals } = backends.safeParse(configuration).data ?? {};
  if (locals?.quorate_shared_state !== undefined) return 'shared';
  const { local, ...others } = terraform?.backend ?? {};
  if (terraform?.cloud !== undefined || Object.keys(others).length > 0) return 'remote';
  return { file: resolve(dir, local?.path ?? 'terraform.tfstate') };
}
