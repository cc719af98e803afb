import { once } from 'node:events';
import { connect } from 'node:net';
import type { Duplex } from 'node:stream';

const CONNECT_MS = 5_000;

/** Opens a TCP connection, without a tunnel. @throws Error when nothing accepts it within five seconds */
export async function connectDirectly(host: string, port: number, deadlineMs = CONNECT_MS): Promise<Duplex> {
  const socket = connect({ host, port, noDelay: true });
  try {
    await once(socket, 'connect', { signal: AbortSignal.timeout(deadlineMs) });
    return socket;
  } catch (error) {
    socket.destroy();
    throw error;
  }
}
