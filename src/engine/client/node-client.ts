import { tryParseJson } from '../../lib/json.js';
import type { WaitOptions } from '../../lib/wait-until.js';
import type { EngineAnswer } from './answer.js';
import { AuditApi } from './audit.js';
import { CertAuthApi } from './cert-auth.js';
import type { EngineWire } from './connections.js';
import { GenerateRootApi } from './generate-root.js';
import { type Health, healthBody } from './health.js';
import { type InitReply, type InitRequest, init } from './init.js';
import { awaitForwarding, type Leader, leaderBody, type StepDownOptions } from './leader.js';
import { orNull } from './listing.js';
import { type LogicalAnswer, logicalBody } from './logical.js';
import type { CallOptions, EngineClientOptions } from './options.js';
import { enginePath } from './path.js';
import { RaftApi } from './raft.js';
import { type SealStatus, sealStatusBody, type UnsealRequest } from './seal.js';
import { TokenApi } from './token.js';
import { TransitApi } from './transit.js';
import { type EngineRequest, Transport } from './transport.js';

/**
 * The part of the HTTP API of one Vault or OpenBao node that the agent uses. Answers are parsed. Redirects are never
 * followed, so an answer always comes from this node, or from the leader to which the node forwarded the request.
 *
 * Every method throws {@link EngineError} when the engine refuses the request, and {@link EngineUnreachable} when it
 * does not answer.
 *
 * @example
 * const client = new NodeClient({ address: 'https://127.64.0.5:8200', tls: { ca } });
 * if ((await client.health()).code === 501) console.log('not initialized');
 * await client.close();
 */
export class NodeClient {
  protected readonly transport: Transport;
  readonly raft: RaftApi;
  readonly audit: AuditApi;
  readonly token: TokenApi;

  constructor(source: EngineClientOptions | Transport) {
    this.transport = source instanceof Transport ? source : Transport.open(source);
    this.raft = new RaftApi(this.transport);
    this.audit = new AuditApi(this.transport);
    this.token = new TokenApi(this.transport);
  }

  /** Returns a client that reaches the engine through a relay. Errors show `address` as the engine's address. */
  static over(wire: EngineWire, address: string, deadlineMs?: number): NodeClient {
    return new NodeClient(Transport.over(wire, address, deadlineMs));
  }

  get address(): string {
    return this.transport.address;
  }

  /** The token that requests are sent with; undefined without one. It is secret. */
  get tokenInUse(): string | undefined {
    return this.transport.token();
  }

  /** Returns a client with another token on the same connections. Closing one of the two closes both. */
  withToken(token: string | (() => string | undefined)): this {
    const Client = this.constructor as new (transport: Transport) => this;
    return new Client(this.transport.withToken(typeof token === 'string' ? () => token : token));
  }

  /** Ends every connection at once. Running calls fail as unreachable. */
  close(): Promise<void> {
    return this.transport.close();
  }

  /** Needs no token. Returns every health code as a result. @throws EngineUnreachable when the engine does not answer. */
  async health(options?: CallOptions): Promise<Health> {
    const { status, text } = await this.transport.answer({ method: 'GET', path: 'sys/health' }, options);
    return { code: status, body: healthBody.safeParse(tryParseJson(text)).data ?? null };
  }

  /** Needs no token. */
  sealStatus(options?: CallOptions): Promise<SealStatus> {
    return this.transport.json({ method: 'GET', path: 'sys/seal-status' }, sealStatusBody, options);
  }

  /** Needs no token. If the node is still sealed after the last share and progress is 0 again, a share was wrong. */
  unseal(body: UnsealRequest, options?: CallOptions): Promise<SealStatus> {
    return this.transport.json({ method: 'PUT', path: 'sys/unseal', body }, sealStatusBody, options);
  }

  /** Initializes the cluster, which is possible only once. See {@link InitRequest} for mistakes that lose the keys. */
  init(request: InitRequest, options?: CallOptions): Promise<InitReply> {
    return init(this.transport, request, options);
  }

  /** The leader, and this node's own Raft indexes. Needs no token. Makes a joining node send its first heartbeat at once. */
  leader(options?: CallOptions): Promise<Leader> {
    return this.transport.json({ method: 'GET', path: 'sys/leader' }, leaderBody, options);
  }

  /** Makes the active node give up leadership. That takes at least 0.5 s. Do not repeat it within ten seconds. */
  stepDown(options?: StepDownOptions): Promise<void> {
    const noForwarding = options?.onlySelf === true;
    return this.transport.send({ method: 'PUT', path: 'sys/step-down', noForwarding }, options);
  }

  /**
   * Makes a small write, which needs no token: the active node stores an answer for a second. A standby forwards the
   * request, or refuses it with 307 while it cannot.
   */
  writeThrough(options?: CallOptions): Promise<void> {
    return this.transport.send({ method: 'GET', path: 'sys/internal/ui/mounts', wrapFor: '1s' }, options);
  }

  /** See {@link awaitForwarding}. */
  awaitForwarding(limits: WaitOptions): Promise<boolean> {
    return awaitForwarding(this.transport, limits);
  }

  /** The `cert` auth method at a mount. @param mount `cert` if left out */
  cert(mount?: string): CertAuthApi {
    return new CertAuthApi(this.transport, mount);
  }

  /** Keys of the transit engine at a mount. @param mount `transit` if left out */
  transit(mount?: string): TransitApi {
    return new TransitApi(this.transport, mount);
  }

  generateRoot(kind?: 'root' | 'recovery-token'): GenerateRootApi {
    return new GenerateRootApi(this.transport, kind);
  }

  /** Sends any request and returns the engine's own answer, refusals included. */
  answer(request: EngineRequest, options?: CallOptions): Promise<EngineAnswer> {
    return this.transport.answer(request, options);
  }

  /** Sends any request and returns the fields of its answer; an empty object if it has no JSON body. */
  async call(request: EngineRequest, options?: CallOptions): Promise<LogicalAnswer> {
    const text = await this.transport.text(request, options);
    return logicalBody.safeParse(tryParseJson(text)).data ?? {};
  }

  /** The `data` at any path; null if there is nothing. */
  async read(path: string, options?: CallOptions): Promise<Readonly<Record<string, unknown>> | null> {
    const request = { method: 'GET', path: enginePath(path) } as const;
    return (await orNull(this.transport.json(request, logicalBody, options)))?.data ?? null;
  }

  async write(path: string, body: Readonly<Record<string, unknown>>, options?: CallOptions): Promise<LogicalAnswer> {
    return await this.call({ method: 'PUT', path: enginePath(path), body }, options);
  }

  /** In the Prometheus text format. */
  metrics(options?: CallOptions): Promise<string> {
    return this.transport.text({ method: 'GET', path: 'sys/metrics', query: { format: 'prometheus' } }, options);
  }
}
