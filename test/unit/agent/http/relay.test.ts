import { createServer } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { connect } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { relayToEngine } from '../../../../src/agent/http/relay.js';
import { throughAgent } from '../../../../src/channel/relay.js';
import { selfSigned } from '../../../../src/custody/index.js';
import { EngineClient } from '../../../../src/engine/index.js';
import { PORTS } from '../../../../src/schema/index.js';
import { temporaryDir } from '../../../support/state/temporary-dir.js';

/** The machine's address; no other test listens there. */
const ADDRESS = '127.64.207.1';
const SNAPSHOT = 'x'.repeat(3_000_000);

/** An agent on a socket of its own. */
async function agent(): Promise<string> {
  const path = join(await temporaryDir(), 'agent.sock');
  const api = createServer((_, response) => response.end());
  relayToEngine(api, ADDRESS);
  await new Promise<void>((listening) => api.listen(path, listening));
  onTestFinished(() => void api.close());
  return path;
}

async function engine(): Promise<string> {
  const { certificate, key } = await selfSigned('engine', ADDRESS, 3_600_000);
  const server = createTlsServer({ cert: certificate, key }, ({ url }, response) => {
    const health = JSON.stringify({ initialized: true, sealed: false, standby: false, version: '1.21.4' });
    response.end(url === '/v1/sys/storage/raft/snapshot' ? SNAPSHOT : health);
  });
  await new Promise<void>((listening) => server.listen(PORTS.api, ADDRESS, listening));
  onTestFinished(() => {
    server.closeAllConnections();
    server.close();
  });
  return certificate;
}

test('the relay leads to the engine of its machine: TLS, many requests and long answers go through', async () => {
  const [path, ca] = [await agent(), await engine()];
  let dialled = 0;
  const client = new EngineClient({
    address: `https://${ADDRESS}:${PORTS.api}`,
    tls: { ca },
    dial: () => {
      dialled += 1;
      return throughAgent(connect(path), 'a');
    },
  });
  onTestFinished(() => client.close());
  for (const _ of [1, 2]) expect(await client.health()).toMatchObject({ code: 200 });
  expect(dialled).toBe(1);
  expect((await text(await client.raft.snapshot())).length).toBe(SNAPSHOT.length);
});

test('the error says when the relay finds no engine', async () => {
  await expect(throughAgent(connect(await agent()), 'a')).rejects.toThrow('the engine of a accepts no connections');
});
