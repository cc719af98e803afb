// Asks the agents of other members whether they could lead. It makes no file call, because those may hang.
import { X509Certificate } from 'node:crypto';
import { Agent } from 'node:https';
import { text } from 'node:stream/consumers';
import { createSecureContext, type TLSSocket } from 'node:tls';
import { httpRequest } from '../../lib/http.js';
import { certificatesIn, listenerOf } from '../../protocol/index.js';
import type { Sickness } from './guarded-node.js';

/** The answer to `GET /fitness`. */
export interface Fitness {
  readonly address: string;
  /** Whether it is an unsealed standby, and its agent finds nothing wrong with its server. */
  readonly fit: boolean;
  /** The causes for which it has given up leadership in the last quarter of an hour. */
  readonly gave_way: readonly Sickness[];
  /** Address of the node that its engine follows. */
  readonly leader: string | null;
  /** Newest entry that it has applied. */
  readonly index: number | null;
  /** Milliseconds since the epoch, by its clock. */
  readonly time: number;
  /** After the trial of `paths`, if it cannot forward requests: the members whose cluster port accepts its connections. */
  readonly reaches?: readonly string[];
}

/** What a node tries before it answers: a new connection to its own engine, or the way to its leader. */
export type Trial = 'connection' | 'paths' | 'none';

/** Entries that a voter may be missing and lead all the same: it has them before it is elected. */
const SLACK_ENTRIES = 100;
const MOST_BYTES = 16 * 1024;
const WRONG_TIME = ['CERT_HAS_EXPIRED', 'CERT_NOT_YET_VALID'];

/** @param applied newest entry of a voter. @param index that of the leader */
export function hasLogOf(applied: number | null | undefined, index: number): boolean {
  return typeof applied === 'number' && applied >= index - SLACK_ENTRIES;
}

/** Whether these nodes include a majority of the voters. */
export function areQuorum(nodes: readonly string[], voters: readonly string[]): boolean {
  return voters.filter((voter) => nodes.includes(voter)).length > voters.length / 2;
}

/** The agents of the other members. Connections are kept between questions. */
export class MemberAgents {
  readonly #agent: Agent;

  /** @param ca CAs of the members' certificates (PEM) */
  constructor(readonly ca: string) {
    const secureContext = createSecureContext({ ca });
    // A resumed session has no certificates for `isMember`.
    this.#agent = new Agent({ keepAlive: true, secureContext, rejectUnauthorized: false, maxCachedSessions: 0 });
  }

  /** The answers of those that give one in time. */
  async ask(addresses: readonly string[], deadlineMs: number, trial: Trial): Promise<Fitness[]> {
    const answers = await Promise.allSettled(addresses.map((address) => this.#askOne(address, deadlineMs, trial)));
    return answers.flatMap((answer) => (answer.status === 'fulfilled' ? answer.value : []));
  }

  async #askOne(address: string, deadlineMs: number, trial: Trial): Promise<Fitness> {
    const { host, port } = listenerOf(address, 'probe');
    const signal = AbortSignal.timeout(deadlineMs);
    const path = `/fitness?try=${trial}`;
    const response = await httpRequest({ protocol: 'https:', host, port, path, agent: this.#agent, signal });
    const isSmall = Number(response.headers['content-length']) < MOST_BYTES;
    if (response.statusCode === 200 && isSmall && isMember(response.socket as TLSSocket, host, this.ca))
      return { ...(JSON.parse(await text(response)) as Fitness), address };
    response.destroy();
    throw new Error(`${address} did not answer as a member`);
  }
}

/** Verifies a certificate, except for its dates: the clock of this node may be what is wrong. */
function isMember(socket: TLSSocket, ip: string, ca: string): boolean {
  if (socket.authorized) return true;
  if (!WRONG_TIME.includes(String(socket.authorizationError))) return false;
  const authorities = certificatesIn(ca);
  const isSignedBy = (certificate: X509Certificate, issuer: X509Certificate) =>
    issuer.ca && certificate.verify(issuer.publicKey);
  const peer = socket.getPeerCertificate(true);
  const own = new X509Certificate(peer.raw);
  if (own.checkIP(ip) === undefined) return false;
  // A certificate that its node has renewed comes from an intermediate CA.
  const issuer = peer.issuerCertificate && new X509Certificate(peer.issuerCertificate.raw);
  const chain = issuer && isSignedBy(own, issuer) ? [own, issuer] : [own];
  return chain.some((one) => authorities.some((authority) => isSignedBy(one, authority)));
}
