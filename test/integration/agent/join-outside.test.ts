import { randomInt } from 'node:crypto';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { EngineClient } from '../../../src/engine/index.js';
import { enrolled } from '../../support/agent/bootstrapped.js';
import { Authority } from '../../support/engine/authority.js';
import { RunningEngine } from '../../support/engine/running-engine.js';
import { HAS_VAULT, testEngine } from '../../support/engine/test-engine.js';
import { until } from '../../support/until.js';

const HOST = `127.98.${randomInt(256)}.${randomInt(1, 255)}`;

let authority: Authority;
let old: RunningEngine;
let root: EngineClient;
let token: string;
let shares: readonly string[];
let machine: Awaited<ReturnType<typeof enrolled>>;

beforeAll(async () => {
  authority = await Authority.create('by hand');
  old = await RunningEngine.start(authority, HOST, 'vault-1');
  const keys = await old.client.init({ kind: 'unseal', shares: 3, threshold: 2, protection: 'plaintext' });
  shares = keys.shares.slice(0, 2);
  for (const key of shares) await old.client.unseal({ key });
  token = keys.rootToken;
  root = old.client.withToken(token);
  await until('it leads', async () => (await old.client.health()).code === 200 || { not: 'yet' });
  machine = await enrolled(await testEngine(), { name: 'vault', version: '1.21.4' });
}, 300_000);
afterAll(async () => {
  await machine?.stop();
  await old?.stop();
}, 30_000);

const members = async () => (await root.raft.configuration()).map(({ node_id }) => node_id);
const join = async () => {
  const outside = { api_addr: old.address, ca: authority.pem };
  await machine.machine.agent.join({ leader: { id: 'vault-1', address: HOST }, non_voter: false, outside });
};

it.runIf(HAS_VAULT)('a machine joins no cluster that Quorate did not create with shares of another one', async () => {
  await join();
  const { agent } = machine.machine;
  await agent.unseal({ key: `${'0'.repeat(64)}01` });
  await expect(agent.unseal({ key: `${'1'.repeat(64)}02` })).rejects.toMatchObject({ code: 'QRT-WRONG-SHARE' });
  expect(await members()).toEqual(['vault-1']);
});

it.runIf(HAS_VAULT)(
  'with the right ones it becomes a member, opens to clients and takes writes for the old leader',
  async () => {
    const { agent } = machine.machine;
    await agent.wipe();
    await join();
    for (const key of shares) await agent.unseal({ key });
    const isOpen = async () => (await agent.status()).engine.sealed === false || { not: 'unsealed' };
    await until('the data arrives', isOpen);
    await agent.open();
    for (const key of shares) await agent.unseal({ key });
    await until('it is unsealed again', isOpen);
    expect(await members()).toEqual(['vault-1', machine.id]);
    const here = machine.port.withToken(token);
    await until('it forwards a write', () =>
      here.token.create({ ttl: '1m' }).catch((error: unknown) => ({ not: error })),
    );
  },
);
