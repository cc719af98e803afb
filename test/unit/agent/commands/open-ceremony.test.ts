import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { ceremony } from '../../../../src/agent/commands/ceremony.js';
import { undoTemporarySettings } from '../../../../src/agent/commands/open-ceremony.js';
import { writeConfiguration } from '../../../../src/agent/node.js';
import { AgentClient } from '../../../../src/channel/index.js';
import { ceremonyEngine, takeTurn } from '../../../../src/cluster/keys/ceremony.js';
import type { WorkingStore } from '../../../../src/custody/index.js';
import { ceremonyRequest } from '../../../../src/schema/index.js';
import { VaultTwo } from '../../../support/agent/vault-two.js';

const STATUS = { method: 'GET', path: 'sys/generate-root/attempt' } as const;

/** A working store that keeps its documents in memory. */
function memory(): WorkingStore {
  const kept = new Map<string, unknown>();
  return {
    read: async (name: string) => kept.get(name),
    write: async (name: string, value: unknown) => void kept.set(name, value),
    delete: async (name: string) => void kept.delete(name),
  } as unknown as WorkingStore;
}

test('share holders make a root token of Vault 2 without a login, and strangers reach nothing between their turns', async () => {
  const vault = new VaultTwo();
  const request = async ({ body }: { body?: unknown }) => {
    const reply = { status: 200, body: await ceremony(vault.node, ceremonyRequest.parse(body)) };
    expect(vault.open).toBe('');
    return reply;
  };
  const access = { platform: { agent: async () => new AgentClient({ request }) } };
  const { engine, caution } = await ceremonyEngine(
    { access, spec: { engine: { name: 'vault', version: '2.2.2' } } } as unknown as Parameters<
      typeof ceremonyEngine
    >[0],
    'a-00000001',
  );
  expect(caution).toBe('');
  const working = memory();
  expect(await takeTurn(engine.generateRoot(), working, 'root', ['one'])).toEqual({
    given: 1,
    required: 2,
    token: null,
  });
  expect(vault.answer(STATUS).status).toBe(403);
  expect((await takeTurn(engine.generateRoot(), working, 'root', ['two'])).token).toBe(vault.token);
});

test('only the endpoints that the request needs are opened', async () => {
  const vault = new VaultTwo();
  await ceremony(vault.node, { method: 'PUT', path: 'sys/rekey-recovery-key/init', body: {} });
  expect(vault.heard.filter((line) => line.endsWith('200'))).toEqual([
    'GET sys/rekey/init 200',
    'PUT sys/rekey-recovery-key/init 200',
  ]);
  expect(vault.open).toBe('');
});

test('an engine that goes on to want a token is named, and gets no share', async () => {
  const vault = new VaultTwo();
  vault.reloads = false;
  const share = { method: 'PUT', path: 'sys/generate-root/update', body: { key: 'k', nonce: 'n' } } as const;
  await expect(ceremony(vault.node, share)).rejects.toMatchObject({
    code: 'QRT-ENGINE-TIMEOUT',
    message: expect.stringContaining('take generate-root without a token'),
  });
  expect(vault.heard.filter((line) => line.startsWith('PUT'))).toEqual([]);
}, 15_000);

test('what a killed agent left open is closed by the next one, in an engine that went on without it', async () => {
  const vault = new VaultTwo();
  const { node } = vault;
  await node.supervisor.start();
  writeConfiguration(node, 'generate-root');
  vault.reload();
  expect(vault.answer(STATUS).status).toBe(200);
  await undoTemporarySettings(node);
  expect(vault.answer(STATUS).status).toBe(403);
  expect(readFileSync(node.home.configuration, 'utf8')).not.toContain('enable_unauthenticated_access');
});
