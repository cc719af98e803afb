import type { Duplex } from 'node:stream';
import { hexSha256 } from '../../lib/index.js';
import { QuorateError, reasonOf } from '../../schema/index.js';
import {
  type AgentChannel,
  type AgentReply,
  type AgentRequest,
  AgentUnreachable,
  deadlineOf,
  exchange,
} from '../channel.js';
import { throughAgent } from '../relay.js';
import { SshSession } from './session.js';
import { nameOf, type SshTarget } from './target.js';
import { within } from './within.js';

/** A connection that is open or being opened, with the number of exchanges that use it. */
interface Shared {
  readonly session: Promise<SshSession>;
  users: number;
}

/**
 * Reaches agents over SSH by forwarding their unix sockets. All exchanges with one machine share one connection, which
 * is replaced when it has ended or did not answer in time. Idle connections do not keep the process alive.
 *
 * @example
 * const pool = new SshPool();
 * const agent = new AgentClient(pool.channel({ host, user, privateKey, hostKey }, '/run/quorate/agent.sock'));
 */
export class SshPool {
  private readonly connections = new Map<string, Shared>();

  /** The agent behind a socket of this machine. The connection is opened by the first exchange. */
  channel(target: SshTarget, socketPath: string): AgentChannel {
    return {
      request: (request) => this.#request(target, socketPath, request),
      relay: (to) => this.engine(target, socketPath, to),
    };
  }

  /**
   * A connection to the engine of this machine, relayed by the agent behind the socket.
   *
   * @throws QuorateError `QRT-NO-RELAY` when the agent is from an earlier version
   */
  async engine(target: SshTarget, socketPath: string, to?: string): Promise<Duplex> {
    const shared = await this.#shared(target);
    shared.users += 1;
    const done = () => this.#done(target, shared);
    try {
      const session = await shared.session;
      session.setIdle(false);
      const stream = await throughAgent(await session.forward(socketPath), target.host, to);
      stream.once('close', done);
      return stream;
    } catch (error) {
      await done();
      throw error;
    }
  }

  /** Ends every connection, and the exchanges that are in progress. */
  async close(): Promise<void> {
    const all = [...this.connections.values()];
    this.connections.clear();
    await Promise.all(all.map(({ session }) => session.then((open) => open.close()).catch(() => undefined)));
  }

  async #request(target: SshTarget, socketPath: string, request: AgentRequest): Promise<AgentReply> {
    const signal = deadlineOf(request);
    const shared = await this.#shared(target);
    shared.users += 1;
    try {
      const session = await within(signal, shared.session);
      session.setIdle(false);
      const stream = await within(signal, session.forward(socketPath));
      return await exchange({ createConnection: () => stream }, request, signal);
    } catch (error) {
      this.#forget(target, shared);
      request.signal?.throwIfAborted();
      if (error instanceof QuorateError) throw error;
      const where = `the agent of ${nameOf(target)} behind ${socketPath}`;
      throw new AgentUnreachable(`${where} did not answer over SSH: ${reasonOf(error)}`, { cause: error });
    } finally {
      await this.#done(target, shared);
    }
  }

  async #done(target: SshTarget, shared: Shared): Promise<void> {
    shared.users -= 1;
    if (shared.users === 0) await this.#rest(target, shared);
  }

  async #shared(target: SshTarget): Promise<Shared> {
    const key = keyOf(target);
    const known = this.connections.get(key);
    if (known && (await isUsable(known))) return known;
    const latest = this.connections.get(key);
    if (latest && latest !== known) return latest;
    const made = { session: SshSession.connect(target), users: 0 };
    // Whoever awaits the session gets its error. This line prevents an unhandled rejection when nobody does any more.
    made.session.catch(() => undefined);
    this.connections.set(key, made);
    return made;
  }

  /** The next exchange opens a new connection; those that use this one may still finish. */
  #forget(target: SshTarget, shared: Shared): void {
    if (this.connections.get(keyOf(target)) === shared) this.connections.delete(keyOf(target));
  }

  async #rest(target: SshTarget, shared: Shared): Promise<void> {
    const kept = this.connections.get(keyOf(target)) === shared;
    const leave = (session: SshSession) => (kept ? session.setIdle(true) : session.close());
    if (kept) await shared.session.then(leave, () => undefined);
    else void shared.session.then(leave, () => undefined);
  }
}

async function isUsable({ session }: Shared): Promise<boolean> {
  return await session.then(
    (open) => open.isOpen,
    () => false,
  );
}

/** Includes both keys: another machine may have got the same address, and the operator a new key. */
function keyOf({ host, port, user, hostKey, privateKey }: SshTarget): string {
  return JSON.stringify([host, port, user, hostKey, hexSha256(privateKey)]);
}
