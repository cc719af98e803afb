import { rmSync, symlinkSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { ceremony } from '../../../../src/agent/commands/ceremony.js';
import { ceremonyRequest } from '../../../../src/schema/index.js';
import { fakeNode } from '../../../support/agent/fake-node.js';
import { CONFIGURATION } from '../../../support/agent/machine.js';

const ASK = { method: 'PUT', path: 'sys/generate-root/update', body: { key: 'k', nonce: 'n' } } as const;

/** A node with this engine, and a server on the engine's socket; `heard` lists the requests that it got. */
async function nodeWith(name: 'vault' | 'openbao', version: string) {
  const { node } = fakeNode();
  node.memory.update({ configuration: { ...CONFIGURATION, engine: { name, version } } });
  const heard: string[] = [];
  const server = createServer((request, response) => {
    heard.push(`${request.method} ${request.url}`);
    response.writeHead(400).end('{"errors":["no"]}');
  });
  const socket = join(node.home.root, 'logs', 'engine.sock');
  await new Promise<void>((listening) => server.listen(socket, listening));
  onTestFinished(() => void server.close());
  return { node, heard, socket };
}

test('an engine that can be closed gets ceremonies on its socket, and its answer is passed on', async () => {
  const { node, heard } = await nodeWith('openbao', '2.7.2');
  expect(await ceremony(node, ASK)).toEqual({ status: 400, text: '{"errors":["no"]}' });
  expect(heard).toEqual(['PUT /v1/sys/generate-root/update']);
});

test.each([
  ['vault', '1.21.4'],
  ['openbao', '2.4.4'],
] as const)('%s %s cannot be closed to strangers and takes ceremonies on its port', async (name, version) => {
  const { node, heard } = await nodeWith(name, version);
  expect(await ceremony(node, ASK)).toBeNull();
  expect(heard).toEqual([]);
});

test('a link that the engine’s user put in place of the socket is not followed', async () => {
  const { node, heard, socket } = await nodeWith('openbao', '2.7.2');
  const other = await nodeWith('openbao', '2.7.2');
  rmSync(socket);
  symlinkSync(other.socket, socket);
  await expect(ceremony(node, ASK)).rejects.toThrow('is not the engine’s socket'.replace('’', "'"));
  expect([heard, other.heard]).toEqual([[], []]);
});

test.each([
  'sys/generate-root/attempt/../../seal',
  'sys/rekey/backup',
  'sys/raw/core/keyring',
  'sys/seal',
  'sys/generate-root/attempt?x',
])('only requests of ceremonies are allowed: %s', (path) => {
  expect(ceremonyRequest.safeParse({ ...ASK, path }).success).toBe(false);
});
