import type { Duplex } from 'node:stream';
import * as z from 'zod';
import {
  type AdmittedNetworks,
  type AgentStatus,
  activeReply,
  agentStatus,
  BUCKET_PROBE_LIMIT_MS,
  type BucketProbeReply,
  type BucketProbeRequest,
  bucketProbeReply,
  type CeremonyReply,
  type CeremonyRequest,
  type ConfigureRequest,
  ceremonyReply,
  drainReply,
  ENGINE_RELAY,
  type Enrolment,
  holdReply,
  type InitReply,
  type InitRequest,
  type InitState,
  initReply,
  initState,
  type JoinRequest,
  type LogsReply,
  type LogsRequest,
  logsReply,
  OUTBOUND_LIMIT_MS,
  type OutboundReply,
  type OutboundRequest,
  outboundReply,
  type PeerKeys,
  type PluginList,
  pluginList,
  QuorateError,
  type RecoveryMode,
  type ReplicateRequest,
  type RestoreRequest,
  recordReply,
  type SnapshotList,
  type SnapshotManifest,
  type SnapshotOffer,
  snapshotList,
  snapshotManifest,
  snapshotPiece,
  type TakeRequest,
  type TrialReply,
  type TrialRequest,
  type TrialSocket,
  transitTokenReply,
  trialRelay,
  trialReply,
  type UnsealRequest,
} from '../schema/index.js';
import { AgentCalls } from './agent-calls.js';
import { DEFAULT_TIMEOUT_MS } from './channel.js';

const request = z.object({ machine_id: z.string(), csr: z.string() });

/** A restart waits for the old process to hand over leadership, and 90 s at most for a slow machine's engine to answer. */
const RESTART_TIMEOUT_MS = 100_000;
/** Large archives are read to their end before the answer comes. */
const VERIFY_TIMEOUT_MS = 30 * 60_000;
/** A machine that has just booted is busy, and syncs each certificate to its disk. */
const ENROLLMENT_TIMEOUT_MS = 30_000;
const PIECE_TIMEOUT_MS = 30_000;
/** As long as an Instance Connect endpoint keeps a connection. */
const TRANSFER_TIMEOUT_MS = 60 * 60_000;
/** The agent waits 10 s for its engine's answer, and 5 s each for Vault 2 to open and to close its endpoints. */
const CEREMONY_TIMEOUT_MS = 25_000;
/** An agent that admits or withdraws clients waits for two services of root's: the packet filter, and a reload. */
const ADMISSION_TIMEOUT_MS = 3 * DEFAULT_TIMEOUT_MS;
/** In base64 this stays below the largest request that an agent accepts. */
const UPLOAD_BYTES = 512 * 1024;

/** The commands of one node's agent, typed. */
export class AgentClient extends AgentCalls {
  /** With `engine: false` the agent does not ask its engine, which may hang for a second. @default it asks */
  async status({
    engine = true,
    ...limits
  }: {
    engine?: boolean;
    signal?: AbortSignal;
    timeoutMs?: number;
  } = {}): Promise<AgentStatus> {
    const path = engine ? '/v1/status' : '/v1/status?engine=unasked';
    return agentStatus.parse(await this.call({ method: 'GET', path, ...limits }));
  }

  /** The logs of agent and engine. */
  async logs({ lines, agent, engine }: LogsRequest, signal?: AbortSignal): Promise<LogsReply> {
    const query = new URLSearchParams({ lines: `${lines}`, ...(agent && { agent }), ...(engine && { engine }) });
    return logsReply.parse(await this.call({ method: 'GET', path: `/v1/logs?${query}`, signal }));
  }

  /** A certificate request for the machine's own key. The private key never leaves the machine. */
  async certificateRequest(): Promise<{ machine_id: string; csr: string }> {
    return request.parse(await this.call({ method: 'GET', path: '/v1/enrolment', timeoutMs: ENROLLMENT_TIMEOUT_MS }));
  }

  async enrol(enrolment: Enrolment): Promise<void> {
    await this.call({ method: 'PUT', path: '/v1/enrolment', body: enrolment, timeoutMs: ENROLLMENT_TIMEOUT_MS });
  }

  /** From now on, allows SSH logins with these keys and no others. */
  async admitOperators(keys: readonly string[]): Promise<void> {
    await this.call({ method: 'PUT', path: '/v1/operators', body: { keys } });
  }

  async configure(configuration: ConfigureRequest): Promise<void> {
    await this.call({ method: 'PUT', path: '/v1/configuration', body: configuration, timeoutMs: RESTART_TIMEOUT_MS });
  }

  /** Gives the node the keys of its peer seal, with which it starts an engine that has waited for them. */
  async givePeerKeys(body: PeerKeys): Promise<void> {
    await this.call({ method: 'PUT', path: '/v1/peer-keys', body, timeoutMs: RESTART_TIMEOUT_MS });
  }

  /** Initializes the engine; the encrypted reply is on the node's disk before it is returned. */
  async initialize(body: InitRequest): Promise<InitReply> {
    return initReply.parse(await this.call({ method: 'POST', path: '/v1/init', body, timeoutMs: RESTART_TIMEOUT_MS }));
  }

  async initialization(): Promise<InitState> {
    return initState.parse(await this.call({ method: 'GET', path: '/v1/init' }));
  }

  /** Makes the node delete its copy of the reply; called once custody holds it. */
  async forgetInitialization(operation: string): Promise<void> {
    await this.call({ method: 'DELETE', path: `/v1/init?operation=${encodeURIComponent(operation)}` });
  }

  /** Withdraws an initialization that the engine has not received yet. Once this returns, none is in progress. */
  async withdrawInitialization(operation: string): Promise<void> {
    const body = { operation };
    await this.call({ method: 'POST', path: '/v1/init/withdraw', body, timeoutMs: RESTART_TIMEOUT_MS });
  }

  async join(body: JoinRequest): Promise<void> {
    await this.call({ method: 'POST', path: '/v1/join', body, timeoutMs: RESTART_TIMEOUT_MS });
  }

  /**
   * Opens the API listener to clients. Refused while the restart that it takes would leave the engine sealed forever.
   */
  async open(): Promise<void> {
    await this.call({ method: 'POST', path: '/v1/open', timeoutMs: RESTART_TIMEOUT_MS });
  }

  async unseal(body: UnsealRequest): Promise<void> {
    await this.call({ method: 'POST', path: '/v1/unseal', body, timeoutMs: RESTART_TIMEOUT_MS });
  }

  /**
   * Sends one request of a share holders' ceremony to the engine, through its agent. Null when the engine's own port
   * has to take it, because the engine cannot be closed to strangers.
   */
  async ceremony(body: CeremonyRequest): Promise<CeremonyReply | null> {
    const path = '/v1/ceremony';
    return ceremonyReply.parse(await this.call({ method: 'POST', path, body, timeoutMs: CEREMONY_TIMEOUT_MS }));
  }

  /** The plugins that are built into the engine of the node's image. */
  async plugins(): Promise<PluginList> {
    return pluginList.parse(await this.call({ method: 'GET', path: '/v1/plugins', timeoutMs: RESTART_TIMEOUT_MS }));
  }

  /** Has the node request a URL. */
  async testOutbound(body: OutboundRequest): Promise<OutboundReply> {
    const timeoutMs = OUTBOUND_LIMIT_MS + DEFAULT_TIMEOUT_MS * this.slowness;
    return outboundReply.parse(await this.call({ method: 'POST', path: '/v1/outbound', body, timeoutMs }));
  }

  /** Has the node probe a bucket. Null when the agent is from 0.4.0, which cannot do this. */
  async probeBucket(body: BucketProbeRequest): Promise<BucketProbeReply | null> {
    const timeoutMs = BUCKET_PROBE_LIMIT_MS + DEFAULT_TIMEOUT_MS * this.slowness;
    const known = await this.callIfKnown({ method: 'POST', path: '/v1/bucket/probe', body, timeoutMs });
    return known && bucketProbeReply.parse(known.answer);
  }

  async setAdmitted(admitted: boolean): Promise<void> {
    const timeoutMs = ADMISSION_TIMEOUT_MS * this.slowness;
    await this.call({ method: 'PUT', path: '/v1/admitted', body: { admitted }, timeoutMs });
  }

  /** Admits the node as a non-voter, which takes no traffic. */
  async follow(): Promise<void> {
    const timeoutMs = ADMISSION_TIMEOUT_MS * this.slowness;
    await this.call({ method: 'PUT', path: '/v1/admitted', body: { admitted: true, follows: true }, timeoutMs });
  }

  /**
   * Has the node get ready to hold its clients. False if it has none, or no packet filter.
   *
   * @param shared whether another process may serve its server's port; requests in progress are not awaited then
   */
  async prepareHold(shared: boolean): Promise<boolean> {
    const known = await this.callIfKnown({ method: 'POST', path: '/v1/hold', body: { shared } });
    return known !== null && holdReply.parse(known.answer).prepared;
  }

  /** Holds the node's clients for the next five seconds. Returns once the requests that had begun have ended. */
  async hold(): Promise<void> {
    await this.call({ method: 'PUT', path: '/v1/hold' });
  }

  /** Waits until the node's engine is the active one. False if the hold ends first. */
  async awaitActive(timeoutMs: number): Promise<boolean> {
    return activeReply.parse(await this.call({ method: 'GET', path: '/v1/hold/active', timeoutMs })).active;
  }

  /** Ends the hold as soon as the node's engine forwards requests, or after so many milliseconds. */
  async release(patienceMs: number): Promise<void> {
    const timeoutMs = patienceMs + DEFAULT_TIMEOUT_MS * this.slowness;
    await this.call({ method: 'DELETE', path: '/v1/hold', body: { patience_ms: patienceMs }, timeoutMs });
  }

  /**
   * Keeps clients away from an admitted node, or lets them return. The agent lets them return by itself after 30 s.
   * False if the node has no packet filter.
   */
  async setSuspended(suspended: boolean): Promise<boolean> {
    const timeoutMs = ADMISSION_TIMEOUT_MS * this.slowness;
    return (await this.callIfKnown({ method: 'PUT', path: '/v1/suspended', body: { suspended }, timeoutMs })) !== null;
  }

  /** How many connections a withdrawn or suspended node still has. Null if it has no packet filter. */
  async drainConnections({ closeIdle = false } = {}): Promise<number | null> {
    const body = { close_idle: closeIdle };
    const known = await this.callIfKnown({ method: 'POST', path: '/v1/connections/drain', body });
    return known && drainReply.parse(known.answer).open;
  }

  /** Connects to the node's engine from its own machine, where no hold applies. Null on a channel without SSH. */
  get dialEngine(): (() => Promise<Duplex>) | null {
    const relay = this.channel.relay?.bind(this.channel);
    return relay ? () => relay(ENGINE_RELAY) : null;
  }

  /** Tells a node that is about to give up leadership where its clients go. */
  async setSuccessors(addresses: readonly string[]): Promise<void> {
    await this.call({ method: 'PUT', path: '/v1/successors', body: { addresses } });
  }

  /** With `kill` the engine gets no time to shut down. */
  async restart({ kill = false } = {}): Promise<void> {
    await this.call({ method: 'POST', path: `/v1/restart${kill ? '?kill' : ''}`, timeoutMs: RESTART_TIMEOUT_MS });
  }

  /** Stops the engine permanently, after it has handed over leadership. The agent keeps running and reports `stopped`. */
  async leave(): Promise<void> {
    await this.call({ method: 'POST', path: '/v1/leave', timeoutMs: RESTART_TIMEOUT_MS });
  }

  /** Ships what is left of the audit log. @throws QuorateError `QRT-AUDIT-UNSHIPPED` when the destination does not take it */
  async drainAudit(): Promise<void> {
    await this.call({ method: 'POST', path: '/v1/audit/drain', timeoutMs: RESTART_TIMEOUT_MS });
  }

  /**
   * Copies the snapshots that have no copy yet.
   *
   * @throws QuorateError `QRT-SNAPSHOT-STORAGE` when the storage does not take a snapshot
   */
  async drainSnapshots(): Promise<void> {
    await this.call({ method: 'POST', path: '/v1/snapshots/drain', timeoutMs: RESTART_TIMEOUT_MS });
  }

  /** The snapshots on the node's disk, newest first. */
  async snapshotList(): Promise<SnapshotList> {
    return snapshotList.parse(await this.call({ method: 'GET', path: '/v1/snapshots' }));
  }

  /** Lets another node download one snapshot from this one. */
  async offerSnapshot(body: SnapshotOffer): Promise<void> {
    await this.call({ method: 'POST', path: '/v1/snapshots/offer', body });
  }

  /** Has the node download a snapshot. @throws QuorateError `QRT-SNAPSHOT-NO-SPACE`, or what is wrong with it */
  async replicateSnapshot(body: ReplicateRequest, signal?: AbortSignal): Promise<void> {
    await this.call({ method: 'POST', path: '/v1/snapshots/replicate', body, timeoutMs: TRANSFER_TIMEOUT_MS, signal });
  }

  /** Sends a snapshot to the node's disk. @throws QuorateError `QRT-SNAPSHOT-NO-SPACE`, or what is wrong with it */
  async uploadSnapshot(
    manifest: SnapshotManifest,
    archive: AsyncIterable<Buffer>,
    signal?: AbortSignal,
  ): Promise<void> {
    let offset = 0;
    for await (const chunk of archive) {
      for (let start = 0; start < chunk.byteLength; start += UPLOAD_BYTES) {
        const body = { manifest, offset: offset + start, data: chunk.toString('base64', start, start + UPLOAD_BYTES) };
        await this.call({ method: 'PUT', path: '/v1/snapshots/piece', body, timeoutMs: VERIFY_TIMEOUT_MS, signal });
      }
      offset += chunk.byteLength;
    }
    if (offset < manifest.size) throw new Error(`snapshot ${manifest.id} has ${offset} of ${manifest.size} bytes`);
  }

  /** Deletes a snapshot on the node's disk. */
  async deleteSnapshot(id: string): Promise<void> {
    await this.call({ method: 'POST', path: '/v1/snapshots/delete', body: { id }, timeoutMs: TRANSFER_TIMEOUT_MS });
  }

  /** Makes the node check a whole snapshot on its disk. @throws QuorateError that shows what is wrong with it */
  async verifySnapshot(id: string): Promise<void> {
    await this.call({ method: 'POST', path: '/v1/snapshots/verify', body: { id }, timeoutMs: VERIFY_TIMEOUT_MS });
  }

  /** Reads the archive of a snapshot on the node's disk, piece by piece. The node does not delete it meanwhile. */
  async *snapshotArchive(id: string): AsyncGenerator<Buffer> {
    await this.call({ method: 'POST', path: '/v1/snapshots/hold', body: { id } });
    for (let offset = 0; ; ) {
      const path = `/v1/snapshots/piece?id=${encodeURIComponent(id)}&offset=${offset}`;
      const reply = await this.call({ method: 'GET', path, timeoutMs: PIECE_TIMEOUT_MS });
      const piece = Buffer.from(snapshotPiece.parse(reply).data, 'base64');
      if (piece.byteLength === 0) return;
      yield piece;
      offset += piece.byteLength;
    }
  }

  /**
   * Has the node take a snapshot from its engine and copy it to object storage.
   *
   * @throws QuorateError `QRT-SNAPSHOT-STORAGE`, or what is wrong with the snapshot
   */
  async takeSnapshot(body: TakeRequest, signal: AbortSignal): Promise<SnapshotManifest> {
    const path = '/v1/snapshots/take';
    return snapshotManifest.parse(
      await this.call({ method: 'POST', path, body, timeoutMs: TRANSFER_TIMEOUT_MS, signal }),
    );
  }

  /** Gives the machine's packet filter these networks. @throws QuorateError `QRT-NETWORKS` if they would cut it off */
  async admit(body: AdmittedNetworks): Promise<void> {
    await this.call({ method: 'PUT', path: '/v1/networks', body, timeoutMs: VERIFY_TIMEOUT_MS });
  }

  /** The leader's recovery record for the sealed keys with this digest, if it has or can create one. */
  async recoveryRecord(sealed_keys: string, signal: AbortSignal, { for_escrow = false } = {}) {
    const request = { method: 'POST', path: '/v1/snapshots/record', timeoutMs: VERIFY_TIMEOUT_MS, signal } as const;
    return recordReply.parse(await this.call({ ...request, body: { sealed_keys, for_escrow } })).record;
  }

  /**
   * Has the node fetch a snapshot from object storage, unless it has it, and verify it.
   *
   * @throws QuorateError `QRT-SNAPSHOT-STORAGE`, or what is wrong with the snapshot
   */
  async fetchSnapshot(body: SnapshotManifest, signal: AbortSignal): Promise<void> {
    await this.call({ method: 'POST', path: '/v1/snapshots/fetch', body, timeoutMs: TRANSFER_TIMEOUT_MS, signal });
  }

  /**
   * Has the node upload a snapshot on its disk to its engine, which answers before the restore is complete.
   *
   * @throws QuorateError `QRT-SNAPSHOT-OTHER-SEAL` or `QRT-NOT-REACHED`, as after an upload from here
   */
  async restoreSnapshot(body: RestoreRequest, signal: AbortSignal): Promise<void> {
    await this.call({ method: 'POST', path: '/v1/snapshots/restore', body, timeoutMs: TRANSFER_TIMEOUT_MS, signal });
  }

  /** Starts the unit for an upgrade trial on a node that has not joined. @throws QuorateError `QRT-FENCE`, `QRT-TRIAL-MACHINE` */
  async startTrial(body: TrialRequest, signal: AbortSignal): Promise<TrialReply> {
    const timeoutMs = RESTART_TIMEOUT_MS * this.slowness;
    return trialReply.parse(await this.call({ method: 'POST', path: '/v1/trial', body, timeoutMs, signal }));
  }

  /** Connects to a socket of that unit. */
  async dialTrial(socket: TrialSocket): Promise<Duplex> {
    if (this.channel.relay) return await this.channel.relay(trialRelay(socket));
    throw new QuorateError('QRT-FENCE', 'the machines of this platform run no trial', 'The cluster was not changed.');
  }

  /** Stops that unit, and deletes its files. */
  async stopTrial(): Promise<void> {
    await this.call({ method: 'DELETE', path: '/v1/trial', timeoutMs: RESTART_TIMEOUT_MS });
  }

  /** Stops the engine and wipes its data, so that the node can join again. */
  async wipe(): Promise<void> {
    await this.call({ method: 'POST', path: '/v1/wipe', timeoutMs: RESTART_TIMEOUT_MS });
  }

  /** Takes the engine out of service for a recovery, or back in. @param takeovers the node's number from now on */
  async recover(mode: RecoveryMode, takeovers?: number): Promise<void> {
    await this.call({ method: 'PUT', path: '/v1/recovery', body: { mode, takeovers }, timeoutMs: RESTART_TIMEOUT_MS });
  }

  /** Seal role only: makes the transit key ready. Idempotent. */
  async prepareTransit(keyName: string): Promise<void> {
    await this.call({ method: 'PUT', path: '/v1/transit', body: { key_name: keyName }, timeoutMs: RESTART_TIMEOUT_MS });
  }

  /** Seal role only: a token that can encrypt and decrypt with the transit key and nothing else. */
  async transitToken(machineId: string): Promise<string> {
    const reply = await this.call({ method: 'POST', path: '/v1/transit/token', body: { machine_id: machineId } });
    return transitTokenReply.parse(reply).token;
  }
}
