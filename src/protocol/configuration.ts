import * as z from 'zod';
import { auditShipping } from './audit.js';
import { caCertificates, outwardProxy } from './company-network.js';
import { engineRelease } from './names.js';
import { sealConfiguration, sealKey, withoutWrapping } from './seals.js';
import { snapshotSchedule } from './snapshots.js';

export const logLevel = z.enum(['trace', 'debug', 'info', 'warn', 'error']);
export const tlsVersion = z.enum(['tls12', 'tls13']);

/**
 * The options as nodes get them: three values of the template, and HCL for four places in it. The agent knows no more of
 * them, so that a further option needs no other agent, and so no new machines.
 */
export const engineAdditions = z.object({
  log_level: logLevel.optional(),
  tls_min_version: tlsVersion.optional(),
  /** Networks beside the agent that may speak the PROXY protocol. */
  proxied_from: z.array(z.string()).optional(),
  server: z.string().optional(),
  storage: z.string().optional(),
  listener: z.string().optional(),
  telemetry: z.string().optional(),
});
export type EngineAdditions = z.infer<typeof engineAdditions>;

/** The data of another node that `retry_join` and TLS need. */
export const peer = z.object({ id: z.string(), address: z.string() });
export type Peer = z.infer<typeof peer>;

/** Size of an entry, in bytes: between the engines' default and the largest request that they take by default. */
export const entrySize = z
  .number()
  .int()
  .min(1024 ** 2)
  .max(32 * 1024 ** 2);

/**
 * Settings that may change during a machine's life. The convergence delivers them, and the agent writes them into the
 * engine's configuration. They are not attributes of the machine, so a change never replaces one.
 */
export const runtimeConfiguration = z.object({
  cluster_name: z.string(),
  engine: engineRelease,
  peers: z.array(peer),
  /** Name under which clients reach the balancer, also a SAN of every server certificate. */
  balancer_address: z.string().nullable(),
  performance_multiplier: z.number().int().min(1).max(10),
  /** Milliseconds; small values make bootstrap fast, production values are set through the API afterwards. */
  autopilot_interval_ms: z.number().int().min(100),
  ui: z.boolean(),
  /** Null: snapshots are taken only on request. */
  snapshots: snapshotSchedule.nullable().default(null),
  /** Whether snapshots get a recovery record. */
  recovery_records: z.literal(true).optional(),
  /** Null: the audit log stays on the node. */
  audit: auditShipping.nullable().default(null),
  seal: sealConfiguration,
  /**
   * The auto-seal that the cluster had before, while the stack still names it: the engine needs it to migrate its seal.
   */
  former_seal: sealConfiguration.optional(),
  /** Left out: everything is reached directly. */
  proxy: outwardProxy.optional(),
  /** CAs that outbound connections trust in addition to the usual ones. */
  ca_certificates: caCertificates.optional(),
  /** Whether a second listener serves clients with the certificate of the stack's own names. */
  named: z.literal(true).optional(),
  /** False: standbys forward reads to the leader. Left out: they do what their engine does by default. */
  standby_reads: z.literal(false).optional(),
  /** Bytes that one entry of the storage may have; left out for the engine's default. */
  max_entry_size: entrySize.optional(),
  /** What the stack's options add to the engine's configuration; left out for nothing. */
  additions: engineAdditions.optional(),
});
export type RuntimeConfiguration = z.infer<typeof runtimeConfiguration>;

/** The configuration without what can change while an engine runs: a change of the rest restarts it. */
export function readAtStart(configuration: RuntimeConfiguration | null): object {
  const changing = { peers: [], balancer_address: null, snapshots: null, audit: null, former_seal: undefined };
  const { recovery_records: _, ...rest } = configuration ?? {};
  return { ...rest, ...changing, ...(configuration && { seal: withoutWrapping(configuration.seal) }) };
}

/** Name of the credentials that a node needs for its seal, or for the one that it leaves; undefined for none. */
export function credentialsIdOf({
  seal,
  former_seal: former,
}: Pick<RuntimeConfiguration, 'seal' | 'former_seal'>): string | undefined {
  return [seal, former].flatMap((one) => (one && 'credentials_id' in one ? (one.credentials_id ?? []) : []))[0];
}

/**
 * `PUT /v1/configuration`. The secrets of the seal are not a part of the configuration; the machine keeps them in files
 * with mode 0600.
 */
export const configureRequest = z.object({
  configuration: runtimeConfiguration,
  seal_token: z.string().optional(),
  /** Keys of a static seal, the one in use first. */
  seal_keys: z.array(sealKey).optional(),
  /** Credentials for the key service of the seal, as its vendor gives them out. */
  seal_credentials: z.string().optional(),
  /** Credentials for the storage of snapshots: an AWS credentials file, or a private key of SSH. */
  storage_credentials: z.string().optional(),
  /** Private key and certificate of the stack's own names, with its chain: one PEM text, so that both change at once. */
  names_certificate: z.string().optional(),
});
export type ConfigureRequest = z.infer<typeof configureRequest>;

/**
 * The seal that an engine uses at present. During a seal migration that can still be the former one.
 *
 * @param type the seal's type, as the engine reports it
 */
export function sealInUse(
  { seal, former_seal: former }: Pick<RuntimeConfiguration, 'seal' | 'former_seal'>,
  type: string,
): RuntimeConfiguration['seal'] {
  if (type === 'shamir') return { type };
  return former?.type === type || former?.type === 'peers' ? former : seal;
}
