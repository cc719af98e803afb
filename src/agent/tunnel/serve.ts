import { createServer, type ServerHttp2Stream } from 'node:http2';
import { connect, type NetConnectOpts } from 'node:net';
import { type Duplex, pipeline } from 'node:stream';
import { reasonOf, TUNNEL_WINDOW } from '../../schema/index.js';

/**
 * Carries many connections over one stream, as HTTP/2 requests: `/HOST:PORT` connects to that port, and `/unix/PATH` to
 * that socket. Whoever is at the other end is root on this server already.
 */
export function serveTunnel(line: Duplex): void {
  createServer({ settings: { initialWindowSize: TUNNEL_WINDOW } })
    .on('session', (session) => session.setLocalWindowSize(TUNNEL_WINDOW))
    .on('stream', (stream, headers) => relay(stream, destinationOf(headers[':path'] ?? '')))
    .emit('connection', line);
}

function destinationOf(path: string): NetConnectOpts {
  if (path.startsWith('/unix/')) return { path: path.slice('/unix'.length) };
  const [host = '', port] = path.slice(1).split(':');
  return { host, port: Number(port), noDelay: true };
}

function relay(stream: ServerHttp2Stream, destination: NetConnectOpts): void {
  const refuse = (error: unknown) => {
    if (!stream.destroyed && !stream.closed)
      stream.respond({ ':status': 502, reason: reasonOf(error) }, { endStream: true });
  };
  const socket = connect(destination, () => {
    if (stream.destroyed || stream.closed) return;
    socket.off('error', refuse);
    stream.respond({ ':status': 200 });
    pipeline(stream, socket, stream, () => socket.destroy());
  });
  socket.once('error', refuse);
  stream.on('error', () => undefined).once('close', () => socket.destroy());
}
