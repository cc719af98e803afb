import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { once } from 'node:events';
import type { ClientHttp2Session } from 'node:http2';
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { endOfOutput } from '../lib/index.js';
import { reasonOf, TUNNEL_GREETING, TUNNEL_WINDOW } from '../schema/index.js';
import { type AgentChannel, AgentUnreachable, deadlineOf, exchange } from './channel.js';
import { within } from './ssh/within.js';

/** sudo and Node.js start in a moment, and in many seconds on an emulated processor. */
const START_MS = 60_000;
/** A login's startup files may print before the tunnel does. */
const MOST_NOISE = 1 << 20;

/**
 * Connections to the sockets and ports of a server, all carried by one SSH session in which the tunnel of a node's image
 * runs. It needs no port forwarding of the SSH server. Without connections it does not keep the process alive.
 */
export class Tunnel {
  #streams = 0;

  private constructor(
    private readonly child: ChildProcessWithoutNullStreams,
    private readonly session: ClientHttp2Session,
  ) {
    // Whoever uses a connection learns of an error from that connection.
    session.on('error', () => undefined).once('close', () => child.stdin.end());
    session.once('connect', () => session.setLocalWindowSize(TUNNEL_WINDOW));
    child.once('exit', () => session.destroy());
    this.#hold();
  }

  /** @param child runs the tunnel's program. @throws Error with its output when it ends before it greets */
  static async over(child: ChildProcessWithoutNullStreams): Promise<Tunnel> {
    const { connect } = await import('node:http2');
    child.stdin.on('error', () => undefined);
    await within(AbortSignal.timeout(START_MS), greetingOf(child)).catch((error: unknown) => {
      child.kill();
      throw error;
    });
    const line = Duplex.from({ readable: child.stdout, writable: child.stdin }).on('error', () => undefined);
    const options = { createConnection: () => line, settings: { initialWindowSize: TUNNEL_WINDOW } };
    return new Tunnel(child, connect('http://tunnel', options));
  }

  get isOpen(): boolean {
    return !this.session.destroyed && !this.session.closed;
  }

  /**
   * Connects to `HOST:PORT`, or to the socket with this absolute path.
   *
   * @throws Error when nothing accepts the connection there, or the tunnel has ended
   */
  async connect(destination: string, signal: AbortSignal): Promise<Duplex> {
    const path = destination.startsWith('/') ? `/unix${destination}` : `/${destination}`;
    const stream = this.session.request({ ':method': 'POST', ':path': path });
    this.#streams += 1;
    this.#hold();
    const closed = new AbortController();
    stream
      .on('error', () => undefined)
      .once('close', () => {
        closed.abort(new Error('the SSH session has ended'));
        this.#streams -= 1;
        this.#hold();
      });
    const either = AbortSignal.any([signal, closed.signal]);
    try {
      const [headers] = await once(stream, 'response', { signal: either });
      if (headers[':status'] !== 200) throw new Error(String(headers['reason']));
      return stream;
    } catch (error) {
      const reason: unknown = either.aborted ? either.reason : error;
      stream.destroy();
      throw reason;
    }
  }

  close(): void {
    this.session.destroy();
  }

  #hold(): void {
    const { child } = this;
    for (const handle of [child, ...([child.stdin, child.stdout, child.stderr] as Socket[])]) {
      if (this.#streams > 0) handle.ref();
      else handle.unref();
    }
  }
}

function greetingOf(child: ChildProcessWithoutNullStreams): Promise<void> {
  let [heard, errors] = [Buffer.alloc(0), ''];
  child.stderr.on('data', (part: Buffer) => {
    errors = `${errors}${part}`.slice(-2_000);
  });
  return new Promise((resolve, reject) => {
    const hear = (part: Buffer) => {
      heard = Buffer.concat([heard, part]);
      const at = heard.indexOf(TUNNEL_GREETING);
      if (at < 0) return heard.length > MOST_NOISE ? reject(new Error('the login prints without end')) : undefined;
      child.stdout
        .off('data', hear)
        .pause()
        .unshift(heard.subarray(at + TUNNEL_GREETING.length));
      resolve();
    };
    child.stdout.on('data', hear);
    child.once('error', reject);
    child.once('close', (code) => reject(new Error(endOfOutput(errors) || `the tunnel exited with ${code}`)));
  });
}

/** The agent behind a socket of a server. @param tunnel asked for every request */
export function tunnelChannel(tunnel: () => Promise<Tunnel>, socketPath: string): AgentChannel {
  return {
    request: async (request) => {
      const signal = deadlineOf(request);
      let stream: Duplex | undefined;
      try {
        const opened = await (await within(signal, tunnel())).connect(socketPath, signal);
        stream = opened;
        return await exchange({ createConnection: () => opened }, request, signal);
      } catch (error) {
        request.signal?.throwIfAborted();
        const message = `the agent behind ${socketPath} did not answer over SSH: ${reasonOf(error)}`;
        throw new AgentUnreachable(message, { cause: error });
      } finally {
        stream?.destroy();
      }
    },
  };
}
