import * as z from 'zod';
import { auditShipping, auditState } from './audit.js';
import { engineAdditions } from './engine-options.js';
import { identityDocument } from './identity.js';
import { engineRelease } from './names.js';
import { nodeFault } from './node-fault.js';
import { peerSealStatus } from './peer-seal.js';
import { outwardProxy } from './proxy.js';
import { type SealConfiguration, sealConfiguration, sealKey, sealType, withoutWrapping } from './seal-type.js';
import { snapshotId, snapshotKind, snapshotManifest, snapshotSchedule, snapshotState } from './snapshots.js';

/** Where the engine's API listener stands: `closed` demands the agent's own certificate, `public` serves clients. */
export const listenerMode = z.enum(['closed', 'public']);
export type ListenerMode = z.infer<typeof listenerMode>;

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
  /** Null: the audit log stays on the node. */
  audit: auditShipping.nullable().default(null),
  seal: sealConfiguration,
  /**
   * The auto-seal that the cluster had before, while the stack still names it: the engine needs it to migrate its seal.
   */
  former_seal: sealConfiguration.optional(),
  /** Left out: everything is reached directly. */
  proxy: outwardProxy.optional(),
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
  return { ...configuration, ...changing, ...(configuration && { seal: withoutWrapping(configuration.seal) }) };
}

/** Name of the credentials that a node needs for its seal, or for the one that it leaves; undefined for none. */
export function credentialsIdOf({
  seal,
  former_seal: former,
}: Pick<RuntimeConfiguration, 'seal' | 'former_seal'>): string | undefined {
  return [seal, former].flatMap((one) => (one && 'credentials_id' in one ? (one.credentials_id ?? []) : []))[0];
}

/**
 * Version of the runtime configuration: 1 is that of the first release, 2 adds `audit.when_full`, 3 adds `proxy`, and
 * `client_id` and `credentials_id` of seals, 4 adds `named`, 5 adds `standby_reads` and `max_entry_size`, 6 adds
 * `additions`, Azure's `environment` and `resource`, and existing transit servers, 7 adds storage of snapshots with
 * delivered credentials or without Amazon's defaults, and the seal `peers`, 8 adds its TPM or HSM. An agent ignores
 * fields that it does not know, also in the digest that it reports.
 */
export const CONFIGURATION_FORMAT = 8;

/** Since this {@link CONFIGURATION_FORMAT} agents can keep standbys from answering reads. */
const READS_FORMAT = 5;

/** The configuration without the fields that an agent with this format ignores. */
export function asKeptBy(format: number | undefined, configuration: RuntimeConfiguration): RuntimeConfiguration {
  const has = (since: number) => (format ?? 1) >= since;
  const known = (one: SealConfiguration) => (has(8) ? one : withoutWrapping(has(6) ? one : beforeSix(one)));
  const { audit } = configuration;
  const seal = known(configuration.seal);
  const former = configuration.former_seal && known(configuration.former_seal);
  return {
    ...configuration,
    seal,
    ...(former && { former_seal: former }),
    ...(!has(2) && audit !== null && { audit: { ...audit, when_full: undefined } }),
    ...(!has(3) && {
      proxy: undefined,
      seal: withoutCredentials(seal),
      ...(former && { former_seal: withoutCredentials(former) }),
    }),
    ...(!has(4) && { named: undefined }),
    ...(!has(READS_FORMAT) && { standby_reads: undefined, max_entry_size: undefined }),
    ...(!has(6) && { additions: undefined }),
    ...(!has(7) && { snapshots: snapshotsBeforeSeven(configuration.snapshots) }),
  };
}

/** An agent that cannot use the storage makes no copies: failing ones would keep its machine from being replaced. */
function snapshotsBeforeSeven(schedule: RuntimeConfiguration['snapshots']): RuntimeConfiguration['snapshots'] {
  if (!schedule?.storage) return schedule;
  const { credentials_id, ca_cert, server_side_encryption } = schedule.storage;
  return (credentials_id ?? ca_cert ?? server_side_encryption) === undefined
    ? schedule
    : { ...schedule, storage: null };
}

function beforeSix(seal: SealConfiguration): SealConfiguration {
  if (seal.type === 'azurekeyvault') return { ...seal, environment: undefined, resource: undefined };
  if (seal.type !== 'transit') return seal;
  return { type: seal.type, address: seal.address, key_name: seal.key_name, mount_path: seal.mount_path };
}

function withoutCredentials(seal: SealConfiguration): SealConfiguration {
  const { client_id: _, credentials_id: __, ...known } = { client_id: undefined, credentials_id: undefined, ...seal };
  return known;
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

/** `PUT /v1/enrolment`: the signed certificate of the machine's own key, and the CAs it trusts (PEM). */
export const enrolment = z.object({ certificate: z.string(), server_ca: z.string(), client_ca: z.string() });
export type Enrolment = z.infer<typeof enrolment>;

/** `POST /v1/init`. Keys are base64 of the binary public key, as the engine wants them. */
export const initRequest = z.object({
  operation: z.string(),
  seal: sealType,
  shares: z.number().int().min(1),
  threshold: z.number().int().min(1),
  recipients: z.array(z.string()),
  root_recipient: z.string().min(1),
});
export type InitRequest = z.infer<typeof initRequest>;

/** `POST /v1/init/withdraw`: the operation whose initialization is not wanted any more. */
export const initWithdrawal = z.object({ operation: z.string() });

/** Encrypted reply of the engine's init, fsynced on the node before the agent answers with it. */
export const initReply = z.object({
  operation: z.string(),
  node_id: z.string(),
  kind: z.enum(['unseal', 'recovery']),
  /** Base64 PGP messages, one per recipient. */
  shares: z.array(z.string()),
  /** Base64 PGP message to the bootstrap key. */
  root_token: z.string(),
});
export type InitReply = z.infer<typeof initReply>;

/** `GET /v1/init`: what the node knows of an initialization it was asked for. */
export const initState = z.discriminatedUnion('state', [
  z.object({ state: z.literal('none') }),
  /** The engine was asked and the reply was never kept: keys may exist that nobody has. */
  z.object({ state: z.literal('asked'), operation: z.string() }),
  z.object({ state: z.literal('replied'), reply: initReply }),
]);
export type InitState = z.infer<typeof initState>;

/** `POST /v1/join`: join the cluster that this leader is the leader. */
export const joinRequest = z.object({
  leader: peer,
  non_voter: z.boolean(),
  /** The leader's `takeovers`; left out for none. */
  takeovers: z.number().int().optional(),
  /** For a leader that Quorate did not create: its API address, and the CA of its certificate (PEM). */
  outside: z.object({ api_addr: z.string(), ca: z.string() }).optional(),
});
export type JoinRequest = z.infer<typeof joinRequest>;

/** `POST /v1/unseal`. */
export const unsealRequest = z.object({
  key: z.string(),
});
export type UnsealRequest = z.infer<typeof unsealRequest>;

/**
 * `POST /v1/ceremony`: a request of generate-root or rekey, which share holders make without a token. No other is
 * taken.
 */
export const ceremonyRequest = z.object({
  method: z.enum(['GET', 'PUT', 'DELETE']),
  /** Path below `v1/` of the engine's API. */
  path: z.string().regex(/^sys\/(generate-root\/(attempt|update)|rekey(-recovery-key)?\/(init|update|verify))$/),
  body: z.unknown().optional(),
});
export type CeremonyRequest = z.infer<typeof ceremonyRequest>;

/** The engine's answer; null when the engine cannot be closed to strangers, so that its own port takes ceremonies. */
export const ceremonyReply = z.object({ status: z.number(), text: z.string() }).nullable();
export type CeremonyReply = NonNullable<z.infer<typeof ceremonyReply>>;

/** What a follower has heard of its leader. Times are ISO 8601, by the follower's clock. */
export const followed = z.object({
  /** The newest committed entry of the leader's log, and when it was asked for. */
  leader_index: z.number(),
  heard_at: z.string(),
  /** The follower has everything that was committed before this time; null while no such time is known. */
  complete_at: z.string().nullable(),
});
export type Followed = z.infer<typeof followed>;

/** Where the engine keeps the TLS key of its cluster port. The path exists only on a node that is `apart`. */
export const RAFT_KEYS_PATH = 'sys/raw/core/raft/tls';

/** `GET /v1/status`: the node as its own agent sees it. Fields are null while the engine does not answer. */
export const agentStatus = z.object({
  identity: identityDocument,
  agent: z.object({ version: z.string(), pid: z.number(), memory_bytes: z.number(), time: z.string() }),
  enrolled: z.boolean(),
  configuration: z.object({
    /** `digestOf` the runtime configuration that was delivered last, null before the first. */
    digest: z.string().nullable(),
    /** Whether a changed setting takes effect only after a restart of the engine. */
    restart_needed: z.boolean(),
    /** {@link CONFIGURATION_FORMAT} of the agent; agents of the first release do not send it. */
    format: z.number().optional(),
  }),
  /** Space on the disk with the engine's data; null from agents of earlier versions. */
  disk: z.object({ free_bytes: z.number(), size_bytes: z.number() }).nullable().default(null),
  /** Size of the file with the engine's data; agents of earlier versions, and those of empty nodes, do not send it. */
  data_bytes: z.number().optional(),
  /** Serial of the certificate in use and its end of validity (ISO 8601). */
  certificate: z
    .object({
      serial: z.string(),
      not_after: z.string(),
      /** Why the node's last attempt to renew it failed; null when it succeeded or none was necessary. */
      failure: z.string().nullable().default(null),
    })
    .nullable(),
  /** The certificate of the stack's own names; null or left out when the node has none. Times in ISO 8601. */
  names_certificate: z
    .object({ serial: z.string(), not_before: z.string(), not_after: z.string() })
    .nullable()
    .optional(),
  /** Agents of earlier versions do not send it. */
  peer_seal: peerSealStatus.optional(),
  listener: listenerMode,
  admitted: z.boolean(),
  /** Set on a follower that has passed the trust gate: it is admitted, and takes no traffic. */
  follows: z.literal(true).optional(),
  followed: followed.optional(),
  /** How many failovers to followers the node's data has been through; left out for none. */
  takeovers: z.number().int().optional(),
  /** Set while the engine runs in that {@link recoveryMode}. */
  recovery: z.literal('apart').optional(),
  /** Time since a redirected client last had to wait for the engine; left out if none ever had to. */
  held_client_ms_ago: z.number().optional(),
  /** Whether the cluster's virtual IP address is on this machine; left out where there is none. */
  holds_virtual_ip: z.boolean().optional(),
  /** Null while the node does not lead, or no schedule is set. */
  snapshots: snapshotState.nullable().default(null),
  /** The newest snapshot on the disk of a node that does not lead; left out when it has none. */
  kept_snapshot: z.object({ cluster_id: z.string(), taken: z.string(), size: z.number() }).optional(),
  /** Retained snapshots that no other member has fetched for ten minutes; left out for none. */
  unreplicated_snapshots: z.object({ count: z.number(), reason: z.string().nullable() }).optional(),
  /** State of the shipping of the audit log; null when it is not shipped. */
  audit: auditState.nullable().default(null),
  /** What keeps the node from taking part; agents of earlier versions do not look. */
  faults: z.array(nodeFault).default([]),
  engine: z.object({
    release: engineRelease.nullable(),
    process: z.enum(['running', 'stopped', 'backing-off']),
    pid: z.number().nullable(),
    restarts: z.number(),
    /** Whether the engine process that was asked to join has ended since; null from agents that do not report it. */
    restarted: z.boolean().nullable().default(null),
    health_code: z.number().nullable(),
    initialized: z.boolean().nullable(),
    sealed: z.boolean().nullable(),
    seal_type: z.string().nullable(),
    /** Number of shares that the seal configuration holds; 0 on a joiner until its first log is applied. */
    shares: z.number().nullable(),
    unseal_progress: z.number().nullable(),
    migration: z.boolean().nullable(),
    removed: z.boolean().nullable(),
    version: z.string().nullable(),
    cluster_id: z.string().nullable(),
    is_leader: z.boolean().nullable(),
    leader_address: z.string().nullable(),
    /** Since when this node leads (ISO 8601), null on every other. */
    active_since: z.string().nullable(),
    applied_index: z.number().nullable(),
    has_data: z.boolean(),
    last_error: z.string().nullable(),
  }),
});
export type AgentStatus = z.infer<typeof agentStatus>;

/** `GET /v1/plugins`: what is built into the engine of the node's image. */
export const pluginList = z.object({ auth: z.array(z.string()), secret: z.array(z.string()) });
export type PluginList = z.infer<typeof pluginList>;

/**
 * `PUT /v1/recovery`: `halted` stops the engine and keeps it stopped; `raw` runs it in recovery mode, where it serves
 * only its storage; `alone` makes it forget every other member at its next start; `off` starts it normally.
 * `apart` is `alone` without a cluster port, and with {@link RAFT_KEYS_PATH}: the first half of a failover to a follower.
 */
export const recoveryMode = z.enum(['off', 'halted', 'raw', 'alone', 'apart']);
export type RecoveryMode = z.infer<typeof recoveryMode>;
export const recoveryRequest = z.object({ mode: recoveryMode, takeovers: z.number().int().optional() });

/** `PUT /v1/admitted`: whether the node may get traffic. Until then `/ready` says no, as it does on a follower. */
export const admission = z.object({ admitted: z.boolean(), follows: z.boolean().default(false) });

/** `PUT /v1/successors`: addresses of nodes with another engine, one of which leads next. */
export const successorsRequest = z.object({ addresses: z.array(z.string()) });

/** `PUT /v1/operators`: the public keys, as OpenSSH writes them, of all who may log in from now on. */
export const operatorsRequest = z.object({
  keys: z.array(z.string().regex(/^ssh-ed25519 [\w+/=]+( [\w.@-]*)?$/)).min(1),
});

/** `POST /v1/snapshots/verify`, `…/hold` and `…/delete`. */
export const snapshotRequest = z.object({ id: snapshotId });

/** `GET /v1/snapshots/piece?id=…&offset=…`, where the offset is in bytes. */
export const snapshotPieceRequest = z.object({ id: snapshotId, offset: z.coerce.number().int().min(0) });

/** The piece that begins at the offset: base64, empty at the end of the archive. */
export const snapshotPiece = z.object({ data: z.base64() });

/** `POST /v1/snapshots/take`: why the snapshot is taken. The reply is its manifest. */
export const snapshotOrder = snapshotManifest.pick({ taken_by: true, reason: true }).extend({
  kind: snapshotKind.exclude(['scheduled', 'escrow']),
});
export type SnapshotOrder = z.infer<typeof snapshotOrder>;

/** `POST /v1/snapshots/restore`: a snapshot on the node's disk, and a token of the engine that may restore it. */
export const restoreRequest = z.object({
  id: snapshotId,
  /** Whether the engine takes a snapshot that its current key does not open. */
  force: z.boolean(),
  token: z.string().min(1),
});
export type RestoreRequest = z.infer<typeof restoreRequest>;

/** `PUT /v1/transit` (seal role): the key to make. */
export const transitKeyRequest = z.object({ key_name: z.string() });

/** `POST /v1/transit/token` (seal role): a token of the transit key for one member. */
export const transitTokenRequest = z.object({ machine_id: z.string() });
export const transitTokenReply = z.object({ token: z.string() });

/** Health codes of an engine that serves clients: active, standby, performance standby. */
export const SERVING_CODES: ReadonlySet<number> = new Set([200, 429, 473]);

/** Health code of an engine that takes itself for removed from its cluster, permanently. */
export const REMOVED_CODE = 530;

/** Whether an engine reports in either way that it was removed from its cluster. */
export function isRemoved({ removed, health_code }: Pick<AgentStatus['engine'], 'removed' | 'health_code'>): boolean {
  return removed === true || health_code === REMOVED_CODE;
}
