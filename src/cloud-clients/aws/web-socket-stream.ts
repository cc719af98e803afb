import { Duplex } from 'node:stream';
import { EnvHttpProxyAgent, WebSocket } from 'undici';
import { proxyAgent } from '../../lib/index.js';

const OPEN_MS = 15_000;

/** A WebSocket as a stream of bytes. @throws Error when it does not open within 15 seconds */
export async function webSocketStream(address: URL): Promise<Duplex> {
  const socket = new WebSocket(address, proxyAgent() ? { dispatcher: new EnvHttpProxyAgent() } : undefined);
  socket.binaryType = 'arraybuffer';
  const stream = new Duplex({
    read: () => undefined,
    write: (chunk: Buffer, _, done) => {
      socket.send(chunk);
      done();
    },
    final: (done) => {
      socket.close();
      done();
    },
    destroy: (error, done) => {
      socket.close();
      done(error);
    },
  });
  socket.addEventListener('message', ({ data }) => {
    stream.push(typeof data === 'string' ? data : Buffer.from(data as ArrayBuffer));
  });
  socket.addEventListener('close', () => {
    stream.push(null);
    stream.destroy();
  });
  await new Promise<void>((open, fail) => {
    const late = setTimeout(() => {
      socket.close();
      fail(new Error(`${address.host} did not open a tunnel in ${OPEN_MS / 1_000} s`));
    }, OPEN_MS);
    const settle = (then: () => void) => () => {
      clearTimeout(late);
      then();
    };
    socket.addEventListener('open', settle(open));
    socket.addEventListener(
      'error',
      settle(() => fail(new Error(`${address.host} opened no tunnel`))),
    );
  });
  return stream;
}
