import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { once, setMaxListeners } from 'node:events';
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import type { Client } from 'ssh2';
import { batchedStream, endOfOutput, promptly } from '../lib/index.js';
import { TUNNEL_GREETING } from '../schema/index.js';
import { releasing } from './ssh/forwarded.js';

/** sudo and Node.js start in a moment, and in many seconds on an emulated processor. */
export const START_MS = 60_000;
/** A login's startup files may print before the tunnel does. */
const MOST_NOISE = 1 << 20;

/**
 * Connections to the sockets and ports of a server, all carried by one SSH session in which the tunnel of a node's image
 * runs. It needs no port forwarding of the SSH server. Without connections it does not keep the process alive.
 */
export class Tunnel {
  #streams = 0;
  #line: Duplex | undefined;
  readonly #ended = new AbortController();

  private constructor(
    private readonly child: ChildProcessWithoutNullStreams,
    private readonly client: Client,
  ) {
    setMaxListeners(0, this.#ended.signal);
    client.on('error', () => this.close()).once('close', () => this.close());
    child.once('exit', () => this.close());
  }

  /** @param child runs the tunnel's program. @throws Error with its output when it ends before it greets */
  static async over(child: ChildProcessWithoutNullStreams): Promise<Tunnel> {
    const greeted = promptly(AbortSignal.timeout(START_MS), () => greetingOf(child));
    greeted.catch(() => undefined);
    const client = new (await import('ssh2')).default.Client();
    const tunnel = new Tunnel(child, client);
    child.stdin.on('error', () => undefined);
    try {
      await greeted;
      const sock = batchedStream(child.stdout, child.stdin).on('error', () => undefined);
      tunnel.#line = sock;
      const ready = once(client.connect({ sock, username: 'root', readyTimeout: START_MS }), 'ready');
      await promptly(tunnel.#ended.signal, () => ready);
    } catch (error) {
      child.kill();
      throw error;
    }
    tunnel.#hold();
    return tunnel;
  }

  get isOpen(): boolean {
    return !this.#ended.signal.aborted;
  }

  /**
   * Connects to a port, or to the socket with this path.
   *
   * @param options `holdsProcess`: whether the connection keeps the process alive. @default it does
   * @throws Error when nothing accepts the connection there, or the tunnel has ended
   */
  async connect(
    to: string | { readonly host: string; readonly port: number },
    signal: AbortSignal,
    { holdsProcess = true } = {},
  ): Promise<Duplex> {
    const opening = new Promise<Duplex>((resolve, reject) => {
      const opened = (error: Error | undefined, stream: Duplex) =>
        error ? reject(notAccepted(typeof to === 'string' ? to : `${to.host}:${to.port}`, error)) : resolve(stream);
      if (typeof to === 'string') this.client.openssh_forwardOutStreamLocal(to, opened);
      else this.client.forwardOut('127.0.0.1', 0, to.host, to.port, opened);
    });
    const release = holdsProcess ? this.#use() : () => undefined;
    try {
      return releasing(await promptly(signal, () => promptly(this.#ended.signal, () => opening)), release);
    } catch (error) {
      release();
      opening.then((late) => late.resume().destroy()).catch(() => undefined);
      throw error;
    }
  }

  /** Keeps the process alive during the work. */
  async holding<T>(work: () => Promise<T>): Promise<T> {
    const release = this.#use();
    return await work().finally(release);
  }

  close(): void {
    this.#ended.abort(new Error('the SSH session has ended'));
    this.#line?.destroy();
    this.child.stdin.destroy();
  }

  /** Keeps the process alive until the returned function is called. */
  #use(): () => void {
    this.#streams += 1;
    this.#hold();
    return () => {
      this.#streams -= 1;
      this.#hold();
    };
  }

  #hold(): void {
    const { child } = this;
    for (const handle of [child, ...([child.stdin, child.stdout, child.stderr] as Socket[])]) {
      if (this.#streams > 0) handle.ref();
      else handle.unref();
    }
  }
}

/**
 * One connection that a script on a server relays, after it has greeted as a tunnel does.
 *
 * @throws Error with its output when it ends before it greets
 */
export async function streamOver(child: ChildProcessWithoutNullStreams): Promise<Duplex> {
  await promptly(AbortSignal.timeout(START_MS), () => greetingOf(child)).catch((error: Error) => {
    child.kill();
    throw Object.assign(error, /Connection refused/.test(error.message) && { code: 'ECONNREFUSED' });
  });
  // Duplex.from() would drop what is still unread when the script exits and its input closes.
  const stream = new Duplex({
    allowHalfOpen: false,
    read: () => void child.stdout.resume(),
    write: (part, _, done) => void child.stdin.write(part, () => done()),
    destroy: (error, done) => {
      child.stdin.destroy();
      child.kill();
      done(error);
    },
  });
  child.stdout.on('data', (part) => stream.push(part) || child.stdout.pause()).once('close', () => stream.push(null));
  return stream.once('finish', () => child.stdin.end());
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

/** Only the server's own rejection has a numeric reason. Without one, the tunnel failed and nothing is known. */
function notAccepted(destination: string, error: Error): Error {
  const isRefused = 'reason' in error && typeof error.reason === 'number';
  return Object.assign(
    new Error(`nothing accepts connections at ${destination}`),
    isRefused && { code: 'ECONNREFUSED' },
  );
}
