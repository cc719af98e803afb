import * as z from 'zod';
import { auditState } from './audit.js';
import { backgroundState } from './background.js';
import { chainSummary } from './certificate-chain.js';
import { peer } from './configuration.js';
import { identityDocument } from './identity.js';
import { mountLogins } from './logins.js';
import { engineRelease } from './names.js';
import { nodeFault } from './node-fault.js';
import { observations } from './observations.js';
import { peerSealStatus } from './peer-seal.js';
import { sealType } from './seals.js';
import { auditFileFailures } from './server-files.js';
import { snapshotId, snapshotKind, snapshotManifest, snapshotState } from './snapshots.js';
import { systemState } from './system.js';

/** Where the engine's API listener stands: `closed` demands the agent's own certificate, `public` serves clients. */
export const listenerMode = z.enum(['closed', 'public']);
export type ListenerMode = z.infer<typeof listenerMode>;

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

/** `POST /v1/join`: join the cluster of this leader. */
export const joinRequest = z.object({
  leader: peer,
  non_voter: z.boolean(),
  /** The leader's `takeovers`; left out for none. */
  takeovers: z.number().int().optional(),
  /** For a leader that Quorate did not create: its API address, the CA of its certificate (PEM), and a name in it. */
  outside: z.object({ api_addr: z.string(), ca: z.string(), server_name: z.string().optional() }).optional(),
});
export type JoinRequest = z.infer<typeof joinRequest>;

/** `POST /v1/unseal`. */
export const unsealRequest = z.object({ key: z.string() });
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

/** What a non-voter has heard of its leader. Times are ISO 8601, by the non-voter's clock. */
export const followed = z.object({
  /** The newest committed entry of the leader's log, and when it was asked for. */
  leader_index: z.number(),
  heard_at: z.string(),
  /** The non-voter has everything that was committed before this time; null while no such time is known. */
  complete_at: z.string().nullable(),
});
export type Followed = z.infer<typeof followed>;

/** Where the engine keeps the TLS key of its cluster port. The path exists only on a node that is `apart`. */
export const RAFT_KEYS_PATH = 'sys/raw/core/raft/tls';

/**
 * `GET /v1/status`: the node as its own agent sees it. Fields are null while the engine does not answer.
 * A destroy or a restore has to read that of any release, so a field that an old one does not send cannot be required.
 */
export const agentStatus = z.object({
  identity: identityDocument,
  agent: z.object({ version: z.string(), pid: z.number(), memory_bytes: z.number(), time: z.string() }),
  /** Left out by a lab's processes. */
  system: systemState.optional(),
  enrolled: z.boolean(),
  configuration: z.object({
    /** `digestOf` the runtime configuration that was delivered last, null before the first. */
    digest: z.string().nullable(),
    /** Whether a changed setting takes effect only after a restart of the engine. */
    restart_needed: z.boolean(),
    /** {@link PROTOCOL_VERSION} of the agent. */
    format: z.number().optional(),
  }),
  /** Space on the disk with the engine's data; null in a status that was put together without the agent. */
  disk: z.object({ free_bytes: z.number(), size_bytes: z.number() }).nullable(),
  /** Left out if that disk has no fixed number of them. */
  inodes: z.object({ free: z.number(), total: z.number() }).optional(),
  /** The machine's memory, with caches counted as available. Only on Linux. */
  memory: z.object({ available_bytes: z.number(), total_bytes: z.number() }).optional(),
  /** Size of the file with the engine's data; left out on an empty node. */
  data_bytes: z.number().optional(),
  /** Serial of the certificate in use, and the earliest expiry in its chain (ISO 8601). */
  certificate: z
    .object({
      serial: z.string(),
      not_after: z.string(),
      limited_by: chainSummary.shape.limited_by,
      /** Why the node's last attempt to renew it failed; null when it succeeded or none was necessary. */
      failure: z.string().nullable(),
    })
    .nullable(),
  /** The certificate of the stack's own names; null or left out when the node has none. Times in ISO 8601. */
  names_certificate: chainSummary.nullable().optional(),
  /** Set if that is the server's own: its chain (PEM), and why what is in the server's files now is not served. */
  server_certificate: z.object({ chain: z.string(), failure: z.string().optional() }).optional(),
  audit_file_failures: auditFileFailures.optional(),
  peer_seal: peerSealStatus.optional(),
  listener: listenerMode,
  admitted: z.boolean(),
  /** Set on a non-voter that has passed the trust gate: it is admitted, and takes no traffic. */
  follows: z.literal(true).optional(),
  followed: followed.optional(),
  /** How many failovers to non-voters the node's data has been through; left out for none. */
  takeovers: z.number().int().optional(),
  /** Set while the engine runs in that {@link recoveryMode}. */
  recovery: z.literal('apart').optional(),
  /** Time since a redirected client last had to wait for the engine; left out if none ever had to. */
  held_client_ms_ago: z.number().optional(),
  /** Whether the cluster's virtual IP address is on this machine; left out where there is none. */
  holds_virtual_ip: z.boolean().optional(),
  /** Null while the node does not lead, or no schedule is set. */
  snapshots: snapshotState.nullable(),
  /** The newest snapshot on the disk of a node that does not lead; left out when it has none. */
  kept_snapshot: z.object({ cluster_id: z.string(), taken: z.string(), size: z.number() }).optional(),
  /** Retained snapshots that no other member has fetched for ten minutes; left out for none. */
  unreplicated_snapshots: z.object({ count: z.number(), reason: z.string().nullable() }).optional(),
  /** State of the shipping of the audit log; null when it is not shipped. */
  audit: auditState.nullable(),
  /** Only from the leader. */
  background: backgroundState.optional(),
  /** Only from the leader. */
  logins: z.array(mountLogins).optional(),
  /** What keeps the node from taking part. */
  faults: z.array(nodeFault).default([]),
  /** Only from members. */
  observations: observations.optional(),
  engine: z.object({
    release: engineRelease.nullable(),
    process: z.enum(['running', 'stopped', 'backing-off']),
    pid: z.number().nullable(),
    restarts: z.number(),
    /** Whether the engine process that was asked to join has ended since; null if the agent was not asked. */
    restarted: z.boolean().nullable(),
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
 * `apart` is `alone` without a cluster port, and with {@link RAFT_KEYS_PATH}: the first half of a failover to a non-voter.
 */
export const recoveryMode = z.enum(['off', 'halted', 'raw', 'alone', 'apart']);
export type RecoveryMode = z.infer<typeof recoveryMode>;
export const recoveryRequest = z.object({ mode: recoveryMode, takeovers: z.number().int().optional() });

/** `PUT /v1/admitted`: whether the node may get traffic. Until then `/ready` says no, as it does on a non-voter. */
export const admission = z.object({ admitted: z.boolean(), follows: z.boolean().default(false) });

/** `POST /v1/hold`: with `shared`, the node also holds the clients of another process behind its server's port. */
export const holdRequest = z.object({ shared: z.boolean() });
/** Whether the node has clients to hold. */
export const holdReply = z.object({ prepared: z.boolean() });
/** `GET /v1/hold/active` is answered when the engine has become the active node, or the hold has ended. */
export const activeReply = z.object({ active: z.boolean() });
/** `DELETE /v1/hold`: the hold ends as soon as the engine forwards requests, or after so many milliseconds. */
export const releaseRequest = z.object({ patience_ms: z.number().min(0).max(60_000) });
/** `PUT /v1/suspended`: whether clients are kept away from an admitted node, as during a restart. */
export const suspension = z.object({ suspended: z.boolean() });
/** `POST /v1/connections/drain`: whether idle connections are reset. */
export const drainRequest = z.object({ close_idle: z.boolean() });
/** Connections that the engine of a withdrawn node still has; 0 on a node that takes traffic. */
export const drainReply = z.object({ open: z.number().int() });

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
export const takeRequest = snapshotManifest.pick({ taken_by: true, reason: true }).extend({
  kind: snapshotKind.exclude(['scheduled', 'escrow']),
});
export type TakeRequest = z.infer<typeof takeRequest>;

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
