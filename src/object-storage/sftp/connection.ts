import { connect } from 'node:net';
import type { SFTPWrapper } from 'ssh2';
import { SshSession } from '../../channel/ssh/session.js';
import { hasCode, type RemoteDir, reasonOf } from '../../protocol/index.js';

/** How long a connection may go without a byte in either direction. */
const SILENCE_MS = 60_000;

/** Status codes of SFTP, version 3. */
export const STATUS = { noSuchFile: 2, denied: 3 } as const;

/** The status with which the server refused a request; undefined when it did not answer. */
export function statusOf(error: unknown): number | undefined {
  const code = (error as { code?: unknown } | null)?.code;
  return typeof code === 'number' ? code : undefined;
}

type Done<T> = (error?: Error | null, result?: T) => void;

/** One SFTP session. Every request ends, at the latest with the connection. */
export class SftpConnection {
  readonly #waiting = new Set<(error: Error) => void>();
  #ended: Error | undefined;

  private constructor(
    private readonly session: SshSession,
    private readonly sftp: SFTPWrapper,
  ) {
    sftp.on('error', (error: Error) => this.#end(error)).once('close', () => this.#end());
  }

  /**
   * Logs in, if the server shows the pinned host key.
   *
   * @throws Error that says what to correct, or why the server cannot be reached
   */
  static async open(config: RemoteDir, privateKey: string, silenceMs = SILENCE_MS): Promise<SftpConnection> {
    const { host, port, user, host_key: hostKey } = config;
    let connection: SftpConnection | undefined;
    const dial = async () => {
      const socket = connect({ host, port, noDelay: true, timeout: silenceMs });
      return socket.once('timeout', () => {
        if (connection) connection.#end(new Error(`${host} was silent for ${silenceMs / 1_000} s`));
        socket.destroy();
      });
    };
    const session = await SshSession.connect({ host, port, user, hostKey, privateKey, dial }).catch((error) => {
      throw explained(error, config);
    });
    try {
      connection = new SftpConnection(session, await session.sftp());
      return connection;
    } catch (error) {
      session.close();
      throw new Error(`${host} accepted the login but offers no SFTP: ${reasonOf(error)}`);
    }
  }

  get isOpen(): boolean {
    return this.#ended === undefined && this.session.isOpen;
  }

  /** Sends a request. The library never answers one that is sent after the end of its connection. */
  ask<T = void>(send: (sftp: SFTPWrapper, done: Done<T>) => void): Promise<T> {
    return new Promise((resolve, reject) => {
      if (this.#ended) return reject(this.#ended);
      send(this.sftp, (error, result) => {
        this.#waiting.delete(reject);
        if (error) reject(error);
        else resolve(result as T);
      });
      this.#waiting.add(reject);
    });
  }

  close(): void {
    this.#end();
  }

  #end(reason = new Error('the connection has ended')): void {
    this.#ended ??= reason;
    for (const reject of this.#waiting) reject(this.#ended);
    this.#waiting.clear();
    this.session.close();
  }
}

/** The session's own errors speak of operators and machines. */
function explained(error: unknown, { user, host }: RemoteDir): unknown {
  if (hasCode(error, 'QRT-SSH-REFUSED')) {
    return new Error(`${host} did not accept the key: add its public half to the authorized_keys of ${user}`);
  }
  if (hasCode(error, 'QRT-HOST-KEY')) {
    const keys = reasonOf(error.cause);
    return new Error(`${host} presented a different key than hostKey, and nothing was sent to it: ${keys}`);
  }
  if (!/privateKey/.test(reasonOf(error))) return error;
  return new Error('the credentials are not an OpenSSH private key without a passphrase');
}
