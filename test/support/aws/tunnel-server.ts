import { createHash } from 'node:crypto';
import { createServer, type IncomingMessage, type Server } from 'node:http';
import type { Server as TlsServer } from 'node:https';
import { type AddressInfo, connect, type Socket } from 'node:net';

const MAGIC = '258EAFA5-E914-47DA-95CA-C5AB0DC85B11';
const [BINARY, CLOSE] = [0x82, 0x88];

/**
 * Speaks the protocol of an Instance Connect endpoint: a WebSocket whose bytes go to a port of a machine.
 *
 * @param reach connects to the machine that a request names; null refuses the request
 */
export function serveTunnels(
  server: Server | TlsServer,
  reach: (request: IncomingMessage) => Promise<Socket | null>,
): { closeAll(): void } {
  const open = new Set<Socket>();
  server.on('upgrade', async (request: IncomingMessage, socket: Socket) => {
    socket.on('error', () => socket.destroy());
    const machine = await reach(request).catch(() => null);
    if (machine === null) return void socket.end('HTTP/1.1 403 Forbidden\r\nConnection: close\r\n\r\n');
    const accept = createHash('sha1').update(`${request.headers['sec-websocket-key']}${MAGIC}`).digest('base64');
    socket.write(
      `HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Accept: ${accept}\r\n\r\n`,
    );
    open.add(socket).add(machine);
    machine.on('data', (bytes) => socket.write(Buffer.concat([header(bytes.length), bytes])));
    machine.on('error', () => socket.destroy()).on('close', () => socket.end(Buffer.from([CLOSE, 0])));
    let left: Buffer = Buffer.alloc(0);
    socket.on('end', () => socket.end()).on('close', () => machine.end());
    socket.on('data', (bytes) => {
      left = Buffer.concat([left, bytes]);
      for (let frame = nextFrame(left); frame; frame = nextFrame(left)) {
        left = left.subarray(frame.size);
        if (frame.kind === CLOSE) socket.end(Buffer.from([CLOSE, 0]));
        else machine.write(frame.bytes);
      }
    });
  });
  return {
    closeAll: () => {
      for (const socket of open) socket.destroy();
    },
  };
}

/** An Instance Connect endpoint whose only machine is a port of this computer. */
export async function tunnelServer(port: number): Promise<{ readonly url: URL; readonly asked: URL[]; close(): void }> {
  const asked: URL[] = [];
  const server = createServer();
  const tunnels = serveTunnels(server, async ({ url = '/' }) => {
    asked.push(new URL(url, 'ws://endpoint'));
    return connect(port, '127.0.0.1');
  });
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
  const url = new URL(`ws://127.0.0.1:${(server.address() as AddressInfo).port}/openTunnel`);
  const close = () => {
    tunnels.closeAll();
    server.close();
  };
  return { url, asked, close };
}

/** Header of a complete frame from a server, which is not masked. */
function header(length: number): Buffer {
  if (length < 126) return Buffer.from([BINARY, length]);
  const long = Buffer.alloc(10);
  long[0] = BINARY;
  long[1] = 127;
  long.writeBigUInt64BE(BigInt(length), 2);
  return long;
}

/** The first whole frame of a client, unmasked. */
function nextFrame(bytes: Buffer): { kind: number; bytes: Buffer; size: number } | undefined {
  if (bytes.length < 6) return undefined;
  const short = bytes.readUInt8(1) & 0x7f;
  const [start, length] =
    short < 126 ? [2, short] : short === 126 ? [4, bytes.readUInt16BE(2)] : [10, Number(bytes.readBigUInt64BE(2))];
  const size = start + 4 + length;
  if (bytes.length < size) return undefined;
  const mask = bytes.subarray(start, start + 4);
  const clear = Buffer.from(bytes.subarray(start + 4, size).map((byte, index) => byte ^ (mask[index % 4] ?? 0)));
  return { kind: bytes.readUInt8(0), bytes: clear, size };
}
