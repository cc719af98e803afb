import type { IncomingMessage, Server } from 'node:http';
import { connect } from 'node:net';
import { type Duplex, pipeline } from 'node:stream';
import { ENGINE_RELAY, listenerOf } from '../../schema/index.js';

/**
 * Relays connections to the engine's API listener, for operators who reach the machine only over SSH. TLS stays end to
 * end between operator and engine; to the engine, the client's address is the machine's own.
 */
export function relayToEngine(api: Server, address: string): void {
  api.on('connect', ({ url }: IncomingMessage, stream: Duplex, head: Buffer) => {
    const refuse = (reason: string) => void stream.end(`HTTP/1.1 ${reason}\r\n\r\n`);
    // Until `pipeline` takes over, nothing else handles errors of this stream.
    stream.on('error', () => undefined);
    if (url !== ENGINE_RELAY) return refuse('404 Not Found');
    const refused = () => refuse('502 Bad Gateway');
    const engine = connect(listenerOf(address, 'api'), () => {
      engine.off('error', refused);
      stream.write('HTTP/1.1 200 Connected\r\n\r\n');
      if (head.byteLength > 0) engine.write(head);
      pipeline(stream, engine, stream, () => engine.destroy());
    });
    engine.once('error', refused);
    stream.once('close', () => engine.destroy());
  });
}
