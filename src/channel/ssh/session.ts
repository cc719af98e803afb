import { createHash, timingSafeEqual } from 'node:crypto';
import { once } from 'node:events';
import { connect, Socket } from 'node:net';
import type { Duplex, Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import type { Client, SFTPWrapper } from 'ssh2';
import { QuorateError, reasonOf } from '../../protocol/index.js';
import { type Login, nameOf, type SshTarget } from './target.js';

/** From the first packet to the end of authentication. */
const CONNECT_TIMEOUT_MS = 5_000;
const SSH_PORT = 22;

/** The result of a command. */
interface CommandResult {
  /** Null when a signal ended it. */
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** One authenticated connection. It forwards no agent, tries no password, and accepts only the pinned host key. */
export class SshSession {
  #open = true;

  private constructor(
    private readonly client: Client,
    private readonly socket: Duplex,
  ) {
    const ended = () => {
      this.#open = false;
    };
    // An error after the handshake ends the connection; its users notice that on their streams.
    client.on('error', ended).once('close', ended);
  }

  /**
   * Connects and authenticates.
   *
   * @throws QuorateError `QRT-HOST-KEY` when the server shows another key than the pinned one, before anything of ours
   * is sent; `QRT-SSH-REFUSED` when the server does not accept the caller's key. Any other error means that it cannot
   * be reached.
   */
  static async connect(target: SshTarget, signal?: AbortSignal): Promise<SshSession> {
    const pinned = publicKeyBytes(target.hostKey);
    return await SshSession.#connect(
      target,
      (shown) => (isPinned(pinned, shown) ? undefined : otherHostKey(target, shown)),
      signal,
    );
  }

  /**
   * Connects to whoever answers, and returns the host key that he has shown, as a line of a `.pub` file. Send nothing but
   * a question by which he can prove who he is. A login by key gives him nothing that he could use elsewhere.
   */
  static async stranger(target: Login, signal?: AbortSignal): Promise<{ session: SshSession; hostKey: string }> {
    let hostKey = '';
    const note = (shown: Buffer) => {
      hostKey ||= `${HOST_KEY_TYPE} ${shown.toString('base64')}`;
      return undefined;
    };
    return { session: await SshSession.#connect(target, note, signal), hostKey };
  }

  static async #connect(
    target: Login,
    refuse: (hostKey: Buffer) => QuorateError | undefined,
    signal: AbortSignal | undefined,
  ): Promise<SshSession> {
    signal?.throwIfAborted();
    const { Client } = (await import('ssh2')).default;
    const { host, port = SSH_PORT, dial } = target;
    const socket = dial ? await dial() : connect({ host, port, noDelay: true });
    // A failed login emits several errors, and over a tunnel before the first one is caught below.
    const client = new Client().on('error', () => undefined);
    let refusal: QuorateError | undefined;
    const hostVerifier = (presented: Buffer): boolean => {
      refusal = refuse(presented);
      return refusal === undefined;
    };
    try {
      client.connect({
        sock: socket,
        username: target.user,
        privateKey: target.privateKey,
        authHandler: ['publickey'],
        algorithms: { serverHostKey: [HOST_KEY_TYPE] },
        readyTimeout: CONNECT_TIMEOUT_MS,
        hostVerifier,
      });
      // The library reports no error when a server hangs up during the login, as sshd does while its system boots.
      const hungUp = () => client.emit('error', new Error(`${nameOf(target)} closed the connection during the login`));
      await once(client.once('close', hungUp), 'ready', signal ? { signal } : {});
      client.off('close', hungUp);
      return new SshSession(client, socket);
    } catch (error) {
      client.destroy();
      socket.destroy();
      throw refusal ?? notAuthenticated(target, error) ?? error;
    }
  }

  /** False once either side has ended the connection. */
  get isOpen(): boolean {
    return this.#open;
  }

  /** A stream to a unix socket of the other machine. */
  forward(socketPath: string): Promise<Duplex> {
    return new Promise((resolve, reject) => {
      this.client.openssh_forwardOutStreamLocal(socketPath, (error, stream) =>
        error ? reject(error) : resolve(stream),
      );
    });
  }

  /** Starts the server's SFTP subsystem. */
  sftp(): Promise<SFTPWrapper> {
    return new Promise((resolve, reject) => this.client.sftp((error, sftp) => (error ? reject(error) : resolve(sftp))));
  }

  /** Runs a command to its end, with `input` as its standard input. An exit code is a result, not an error. */
  run(command: string, input?: Buffer | Readable, signal?: AbortSignal): Promise<CommandResult> {
    signal?.throwIfAborted();
    return new Promise((resolve, reject) => {
      const abort = () => this.close();
      signal?.addEventListener('abort', abort, { once: true });
      this.client.exec(command, (error, stream) => {
        if (error) return reject(error);
        const output = { stdout: '', stderr: '' };
        let code: number | null = null;
        stream.on('data', (part: Buffer) => {
          output.stdout += part.toString();
        });
        stream.stderr.on('data', (part: Buffer) => {
          output.stderr += part.toString();
        });
        stream.once('exit', (exitCode: number | null) => {
          code = exitCode;
        });
        stream.once('error', reject);
        stream.once('close', () => {
          signal?.removeEventListener('abort', abort);
          if (signal?.aborted) reject(signal.reason);
          else resolve({ code, ...output });
        });
        if (input === undefined || Buffer.isBuffer(input)) stream.end(input);
        // A command may end before it has read everything: its exit code tells more than the broken pipe.
        else pipeline(input, stream).catch(() => stream.end());
      });
    });
  }

  /** An idle connection does not keep the process alive; one whose socket does not allow that is closed. */
  setIdle(idle: boolean): void {
    const { socket } = this;
    if (socket instanceof Socket) idle ? socket.unref() : socket.ref();
    else if (idle) this.close();
  }

  close(): void {
    this.#open = false;
    this.client.end();
    // After `end`, the library's `destroy` does nothing, and the socket would stay open until the server closes it.
    this.socket.destroy();
  }
}

/** ssh2 marks what failed by the `level` of its error. */
function notAuthenticated(target: Login, error: unknown): QuorateError | undefined {
  if (!(error instanceof Error && 'level' in error && error.level === 'client-authentication')) return undefined;
  return new QuorateError(
    'QRT-SSH-REFUSED',
    `${nameOf(target)} presented the right host key and did not accept this operator's key: ${reasonOf(error)}`,
    'Work from the project directory whose `.quorate` holds this environment, or ask an operator with access to add your key.',
  );
}

/** The only kind of host key that machines make. */
const HOST_KEY_TYPE = 'ssh-ed25519';

const TYPE_LENGTH_BYTES = 4;

/**
 * The key in a public key line, as bytes.
 *
 * @throws Error when the line is no ed25519 public key.
 */
function publicKeyBytes(line: string): Buffer {
  const [type, base64 = ''] = line.trim().split(/\s+/);
  const bytes = Buffer.from(base64, 'base64');
  const inside = bytes.subarray(TYPE_LENGTH_BYTES, TYPE_LENGTH_BYTES + HOST_KEY_TYPE.length).toString('latin1');
  if (type === HOST_KEY_TYPE && inside === HOST_KEY_TYPE) return bytes;
  throw new Error(`expected a public key line that begins with ${HOST_KEY_TYPE}, received ${line.slice(0, 40)}`);
}

/** The fingerprint that `ssh-keygen -l` shows for these bytes. */
function fingerprint(key: Buffer): string {
  return `SHA256:${createHash('sha256').update(key).digest('base64').replace(/=+$/, '')}`;
}

/** Whether the presented key is the pinned one. */
function isPinned(pinned: Buffer, presented: Buffer): boolean {
  return pinned.byteLength === presented.byteLength && timingSafeEqual(pinned, presented);
}

/** Its cause has both fingerprints. */
function otherHostKey(target: SshTarget, presented: Buffer): QuorateError {
  const keys = `expected the host key ${fingerprint(publicKeyBytes(target.hostKey))}, received ${fingerprint(presented)}`;
  return new QuorateError(
    'QRT-HOST-KEY',
    `${nameOf(target)} failed host key verification: ${keys}`,
    'Nothing was sent to it. A machine never changes its host key: find out which other machine answers on this address.',
    { cause: new Error(keys) },
  );
}
