import { type Dial, EngineClient, EngineError, type EngineUnreachable, MfaRequired } from '../engine/index.js';
import { CERTIFICATE_MOUNT, hostPortOf, ipOf, PORTS } from '../schema/index.js';
import type { LoginFailure } from './model/index.js';

/** One of our client certificates, and the CA that signed the servers' certificates (PEM). */
export interface ClientIdentity {
  readonly certificate: string;
  readonly key: string;
  readonly serverCa: string;
}

interface Session {
  readonly client: EngineClient;
  readonly expires: number;
  readonly identityPolicies: readonly string[];
}

/** How to connect to an address that is not a node's own. */
export interface ThroughBalancer {
  /** @default 8200 */
  readonly port?: number | undefined;
  /** The name that the server's certificate must have. @default the address */
  readonly servername?: string | undefined;
  /** Certificates (PEM) to trust beside the CA of the nodes. @default none */
  readonly pinned?: string | undefined;
}

/** A client logs in again when its token is valid for less than this. */
const SPARE_MS = 30_000;

/** Logs in to the nodes by certificate. Keeps one client per role and address until its token expires. */
export class Logins {
  private readonly sessions = new Map<string, Session>();
  /** Concurrent callers share a login. */
  private readonly pending = new Map<string, Promise<EngineClient>>();
  private readonly plain = new Map<string, EngineClient>();

  /**
   * @param dial returns how to open a connection to the engine at an address. @default directly
   * @param slowness how many times as long as usual a request may take. @default 1
   */
  constructor(
    private readonly identity: (role: string) => Promise<ClientIdentity>,
    private readonly dial: (address: string) => Promise<Dial | undefined> = async () => undefined,
    private readonly slowness = 1,
  ) {}

  /** Other logins with the same certificates, whose connections are opened in this way. Close them after use. */
  through(dial: (address: string) => Promise<Dial | undefined>): Logins {
    return new Logins(this.identity, async (address) => (await dial(address)) ?? this.dial(address), this.slowness);
  }

  /** A client of the node at this address, logged in with this role. */
  async as(role: string, address: string, through?: ThroughBalancer): Promise<EngineClient> {
    const key = `${role}@${address}`;
    const known = this.sessions.get(key);
    if (known && known.expires - Date.now() > SPARE_MS) return known.client;
    const login = this.pending.get(key) ?? this.logIn(role, address, through).finally(() => this.pending.delete(key));
    this.pending.set(key, login);
    return await login;
  }

  private async logIn(role: string, address: string, through?: ThroughBalancer): Promise<EngineClient> {
    const client = await this.connect(role, address, through);
    const grant = await client.cert(CERTIFICATE_MOUNT).login(role);
    const expires = Date.now() + grant.lease_duration * 1000;
    const session = {
      client: client.withToken(grant.client_token),
      expires,
      identityPolicies: grant.identity_policies ?? [],
    };
    this.sessions.set(`${role}@${address}`, session);
    return session.client;
  }

  /** A client that presents this role's certificate and has no token. */
  async connect(
    role: string,
    address: string,
    { port, servername, pinned }: ThroughBalancer = {},
  ): Promise<EngineClient> {
    const key = `${role}@${address}`;
    const known = this.plain.get(key);
    if (known) return known;
    const { certificate, key: privateKey, serverCa } = await this.identity(role);
    const isOtherPort = port !== undefined && port !== PORTS.api;
    const at = isOtherPort ? `${ipOf(address)}:${port}` : address;
    const client = new EngineClient({
      address: `https://${isOtherPort ? at : hostPortOf(address, 'api')}`,
      dial: await this.dial(at),
      slowness: this.slowness,
      tls: {
        ca: pinned ? `${serverCa}${pinned}` : serverCa,
        cert: certificate,
        key: privateKey,
        ...(servername && { servername }),
      },
    });
    this.plain.set(key, client);
    return client;
  }

  /** Classifies an error of {@link as}, or of a request of the client that it returned. */
  failure(role: string, address: string, error: EngineError | EngineUnreachable): LoginFailure {
    const { path, message: reason } = error;
    if (error instanceof MfaRequired) return { role, kind: 'mfa', reason };
    const status = error instanceof EngineError ? error.status : null;
    const isLogin = path === `auth/${CERTIFICATE_MOUNT}/login`;
    if (status !== 403) return { role, kind: isLogin && status === 400 ? 'rejected' : 'failed', reason };
    if (isLogin) return { role, kind: 'forbidden', reason };
    const added = this.sessions.get(`${role}@${address}`)?.identityPolicies.join(', ');
    return {
      role,
      kind: 'denied',
      reason: added ? `${reason}; its entity or groups add the policies ${added}` : reason,
    };
  }

  /** Drops every token. After a restore the engine no longer knows them. */
  forget(): void {
    this.pending.clear();
    this.sessions.clear();
  }

  /** Closes every connection. */
  async close(): Promise<void> {
    await Promise.all([...this.plain.values()].map((client) => client.close()));
    this.plain.clear();
    this.sessions.clear();
  }
}
