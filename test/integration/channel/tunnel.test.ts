import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { type AddressInfo, createServer as createTcpServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer, text } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { AgentUnreachable, Tunnel, tunnelChannel } from '../../../src/channel/index.js';
import { selfSigned } from '../../../src/custody/index.js';
import { EngineClient } from '../../../src/engine/index.js';
import { assetsDir } from '../../../src/image/index.js';
import { TUNNEL_PROGRAM } from '../../../src/schema/index.js';

const dir = mkdtempSync(join(tmpdir(), 'tunnel-'));
const socket = join(dir, 'agent.sock');
const agent = createServer(async (request, response) => response.end(await text(request)));
const echo = createTcpServer((client) => client.on('error', () => undefined).pipe(client));
const SOON = () => AbortSignal.timeout(10_000);

/** The bundled program, after what a login prints. */
const start = (before = 'echo Welcome') =>
  spawn('sh', ['-c', `${before}; exec "$0" "$1"`, process.execPath, join(assetsDir(), TUNNEL_PROGRAM)]);
const echoAt = () => ({ host: '127.0.0.1', port: (echo.address() as AddressInfo).port });

beforeAll(() => Promise.all([once(agent.listen(socket), 'listening'), once(echo.listen(0, '127.0.0.1'), 'listening')]));
afterAll(() => {
  agent.close();
  echo.close();
  rmSync(dir, { recursive: true });
});

test('requests with a body reach the agent, many at once', async () => {
  const tunnel = await Tunnel.over(start());
  const channel = tunnelChannel(async () => tunnel, socket);
  const bodies = Array.from({ length: 200 }, (_, size) => ({ text: 'ü'.repeat(size * size) }));
  const replies = await Promise.all(bodies.map((body) => channel.request({ method: 'PUT', path: '/', body })));
  expect(replies).toEqual(bodies.map((body) => ({ status: 200, body })));
  tunnel.close();
});

test('reads share a connection, and open another one when the agent has closed it or resets it', async () => {
  const path = join(dir, 'counted.sock');
  let [connections, resets] = [0, false];
  const server = createServer((request, response) => {
    if (resets) request.socket.destroy();
    else response.end(`${connections}`);
    resets = false;
  }).on('connection', () => (connections += 1));
  await once(server.listen(path), 'listening');
  const tunnel = await Tunnel.over(start());
  const read = async () => (await tunnelChannel(async () => tunnel, path).request({ method: 'GET', path: '/' })).body;
  for (let reads = 0; reads < 30; reads++) expect(await read()).toBe(1);
  server.closeAllConnections();
  expect(await read()).toBe(2);
  resets = true;
  expect(await read()).toBe(3);
  server.close().closeAllConnections();
  await expect(read()).rejects.toThrow(AgentUnreachable);
  tunnel.close();
});

test('a stream that is larger than every window arrives unchanged', async () => {
  const tunnel = await Tunnel.over(start());
  const sent = randomBytes(30 << 20);
  const stream = await tunnel.connect(echoAt(), SOON());
  stream.end(sent);
  expect((await buffer(stream)).equals(sent)).toBe(true);
  tunnel.close();
});

// Whether the end overtakes the data depends on which buffers are full.
test.each([20_000, 40_000, 60_000, 80_000, 100_000])(
  'a snapshot of %i bytes is complete although the engine has closed the connection before it is read',
  async (size) => {
    const { certificate, key } = await selfSigned('engine', '127.0.0.1', 60_000);
    const archive = randomBytes(size);
    const engine = createTlsServer({ cert: certificate, key }, (_, response) => response.end(archive));
    await once(engine.listen(0, '127.0.0.1'), 'listening');
    const { port } = engine.address() as AddressInfo;
    const tunnel = await Tunnel.over(start());
    const dial = () => tunnel.connect({ host: '127.0.0.1', port }, SOON());
    const client = new EngineClient({
      address: `https://127.0.0.1:${port}`,
      tls: { ca: certificate },
      dial,
      token: () => 't',
    });
    const snapshot = await client.raft.snapshot();
    await new Promise((closed) => engine.close(closed));
    await delay(300);
    expect((await buffer(snapshot)).equals(archive)).toBe(true);
    await client.close();
    tunnel.close();
  },
);

test('a socket that does not exist is an agent that does not answer, and the tunnel stays open', async () => {
  const tunnel = await Tunnel.over(start());
  const asked = tunnelChannel(async () => tunnel, join(dir, 'none')).request({ method: 'GET', path: '/' });
  await expect(asked).rejects.toThrow(AgentUnreachable);
  await expect(asked).rejects.toThrow('nothing accepts connections');
  expect(tunnel.isOpen).toBe(true);
  tunnel.close();
});

test('when the session ends, its connections end, and the program ends with the tunnel', async () => {
  const child = start();
  const tunnel = await Tunnel.over(child);
  const stream = (await tunnel.connect(echoAt(), SOON())).resume();
  child.kill('SIGKILL');
  await new Promise((closed) => stream.once('close', closed));
  expect(tunnel.isOpen).toBe(false);

  const other = start();
  (await Tunnel.over(other)).close();
  await once(other, 'exit');
});

test('a login that fails says why', async () => {
  await expect(Tunnel.over(start('echo "sudo: a password is required" >&2; exit 1'))).rejects.toThrow(
    'sudo: a password',
  );
});
