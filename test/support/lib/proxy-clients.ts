// Requests https://127.0.0.1:PORT with every client that starts TLS on a connected socket, and prints the answers.
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { ClientRequest } from 'node:http';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { agentOf } from '../../../src/engine/client/connections.js';
import { siteRequest } from '../../../src/lib/company-network.js';
import { httpRequest } from '../../../src/lib/http.js';
import { webRequest } from '../../../src/lib/web-request.js';

// As on a busy machine, the process loses its processor just before a request takes its socket.
const { onSocket } = ClientRequest.prototype;
ClientRequest.prototype.onSocket = function (...given) {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 200);
  onSocket.apply(this, given);
};

const port = Number(process.argv[2]);
const url = `https://127.0.0.1:${port}`;
const ca = readFileSync(process.env['NODE_EXTRA_CA_CERTS'] ?? '', 'utf8');

async function dial() {
  const socket = connect(port, '127.0.0.1');
  await once(socket, 'connect');
  return socket;
}

const clients = {
  site: () => siteRequest(new URL(url), { method: 'GET', headers: {}, redirects: 0 }),
  web: () => webRequest({ url, attempts: 1 }),
  engine: () => httpRequest({ url, agent: agentOf({ ca }, dial, {}) }),
};
for (const [name, ask] of Object.entries(clients)) {
  process.stdout.write(`${name}: ${await ask().then(text, (error: Error) => error.message)}\n`);
}
