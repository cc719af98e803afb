import type { IncomingMessage, Server } from 'node:http';
import { connect } from 'node:net';
import { type Duplex, pipeline } from 'node:stream';
import { ENGINE_RELAY, listenerOf } from '../../protocol/index.js';

/**
 * Relays connections to the engine's API listener, for operators who reach the machine only over SSH. TLS stays end to
 * end between operator and engine; to the engine, the client's address is the machine's own.
 *
 * @param other the socket for any other target; undefined to refuse it
 */
export function relayToEngine(
  api: Server,
  address: string,
  other: (target: string | undefined) => { readonly path: string } | undefined = () => undefined,
): void {
  api.on('connect', ({ url }: IncomingMessage, stream: Duplex, head: Buffer) => {
    const refuse = (reason: string) => void stream.end(`HTTP/1.1 ${reason}\r\n\r\n`);
    // Until `pipeline` takes over, nothing else handles errors of this stream.
    stream.on('error', () => undefined);
    const to = url === ENGINE_RELAY ? listenerOf(address, 'api') : other(url);
    if (to === undefined) return refuse('404 Not Found');
    const refused = () => refuse('502 Bad Gateway');
    const engine = connect(to, () => {
      engine.off('error', refused);
      stream.write('HTTP/1.1 200 Connected\r\n\r\n');
      if (head.byteLength > 0) engine.write(head);
      pipeline(stream, engine, stream, () => engine.destroy());
    });
    engine.once('error', refused);
    stream.once('close', () => engine.destroy());
  });
}
