import type { Duplex } from 'node:stream';
import { hexSha256, promptly } from '../../lib/index.js';
import { QuorateError, reasonOf } from '../../schema/index.js';
import {
  type AgentChannel,
  type AgentReply,
  type AgentRequest,
  AgentUnreachable,
  deadlineOf,
  exchangeOver,
} from '../channel.js';
import { throughAgent } from '../relay.js';
import { releasing } from './forwarded.js';
import { SshSession } from './session.js';
import { nameOf, type SshTarget } from './target.js';

/** For a tunnel, the login and the forwarded socket together. */
const RELAY_MS = 25_000;

/** A connection that is open or being opened, with the number of streams that use it. */
interface Shared {
  readonly login: Promise<SshSession>;
  /** Set once the login has succeeded. */
  session?: SshSession;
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

  /** A connection to the engine of this machine, relayed by the agent behind the socket. */
  async engine(target: SshTarget, socketPath: string, to?: string): Promise<Duplex> {
    const stream = await this.#forward(target, this.#shared(target), socketPath, AbortSignal.timeout(RELAY_MS));
    return await throughAgent(stream, target.host, to);
  }

  /** Ends every connection, and the exchanges that are in progress. */
  async close(): Promise<void> {
    const all = [...this.connections.values()];
    this.connections.clear();
    await Promise.all(all.map(({ login }) => login.then((open) => open.close()).catch(() => undefined)));
  }

  async #request(target: SshTarget, socketPath: string, request: AgentRequest): Promise<AgentReply> {
    const signal = deadlineOf(request);
    const shared = this.#shared(target);
    try {
      const stream = await this.#forward(target, shared, socketPath, signal);
      return await exchangeOver(stream, request, signal);
    } catch (error) {
      this.#forget(target, shared);
      request.signal?.throwIfAborted();
      if (error instanceof QuorateError) throw error;
      const where = `the agent of ${nameOf(target)} behind ${socketPath}`;
      throw new AgentUnreachable(`${where} did not answer over SSH: ${reasonOf(error)}`, { cause: error });
    }
  }

  /** A stream to the socket. It keeps the process alive until it closes or is destroyed. */
  async #forward(target: SshTarget, shared: Shared, socketPath: string, signal: AbortSignal): Promise<Duplex> {
    shared.users += 1;
    const release = () => {
      shared.users -= 1;
      this.#rest(target, shared);
    };
    try {
      const session = await promptly(signal, () => shared.login);
      session.setIdle(false);
      return releasing(await promptly(signal, () => session.forward(socketPath)), release);
    } catch (error) {
      this.#forget(target, shared);
      release();
      throw error;
    }
  }

  /** Synchronous, so that a connection cannot be closed as idle between this choice and its use. */
  #shared(target: SshTarget): Shared {
    const known = this.connections.get(keyOf(target));
    if (known && known.session?.isOpen !== false) return known;
    const shared: Shared = { login: SshSession.connect(target), users: 0 };
    shared.login.then(
      (session) => {
        shared.session = session;
        this.#rest(target, shared);
      },
      () => this.#forget(target, shared),
    );
    this.connections.set(keyOf(target), shared);
    return shared;
  }

  /** The next exchange opens a new connection; those that use this one may still finish. */
  #forget(target: SshTarget, shared: Shared): void {
    if (this.connections.get(keyOf(target)) === shared) this.connections.delete(keyOf(target));
    this.#rest(target, shared);
  }

  /** Without users, a connection becomes idle, or is closed if it was replaced. */
  #rest(target: SshTarget, shared: Shared): void {
    if (shared.users > 0) return;
    if (this.connections.get(keyOf(target)) === shared) shared.session?.setIdle(true);
    else shared.session?.close();
  }
}

/** Includes both keys: another machine may have got the same address, and the operator a new key. */
function keyOf({ host, port, user, hostKey, privateKey }: SshTarget): string {
  return JSON.stringify([host, port, user, hostKey, hexSha256(privateKey)]);
}
