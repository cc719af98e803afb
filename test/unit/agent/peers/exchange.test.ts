import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { request } from 'node:https';
import { describe, expect, onTestFinished, test } from 'vitest';
import { configure, enrol } from '../../../../src/agent/commands/configure.js';
import { open, restart } from '../../../../src/agent/commands/lifecycle.js';
import { certificateRequest, ensureKeys } from '../../../../src/agent/keys/keys.js';
import { mayRun, type Node } from '../../../../src/agent/node.js';
import { askPeers } from '../../../../src/agent/peers/ask-peers.js';
import { RamfsMemory } from '../../../../src/agent/peers/key-memory.js';
import { peerServer } from '../../../../src/agent/peers/peer-server.js';
import { takeKeys } from '../../../../src/agent/peers/take-keys.js';
import { keysOf } from '../../../../src/cluster/index.js';
import { bundle, FileSigner, MasterKey, WorkingStore } from '../../../../src/custody/index.js';
import { PORTS } from '../../../../src/schema/index.js';
import { dir } from '../../../support/agent/directory.js';
import { fakeNode } from '../../../support/agent/fake-node.js';
import { CONFIGURATION, IDENTITY } from '../../../support/agent/machine.js';
import { filesWith } from '../../../support/labs/peer-seal.js';
import { MemoryStore } from '../../../support/state/memory-store.js';

const MASTER = new MasterKey();
const UNSEALED = { health: async () => ({ code: 429 }), sealStatus: async () => ({ sealed: false }) };

async function authority() {
  const signer = new FileSigner(new WorkingStore(new MemoryStore()), 'test');
  await signer.prepare();
  return signer;
}

/** A node with a real certificate. @param raft ids in the Raft configuration; null while nobody leads */
async function nodeOf(signer: FileSigner, slot: string, raft: readonly string[] | null = null) {
  // Test files run in parallel, so each node needs an address of its own.
  const address = `127.97.${randomInt(256)}.${randomInt(1, 255)}`;
  const machine_id = `${slot}-1a2b3c4d`;
  const made = fakeNode(UNSEALED, { identity: { ...IDENTITY, slot, machine_id, address } });
  const login = async () => (raft ? { client_token: 'token' } : Promise.reject(new Error('no leader')));
  const member = {
    cert: () => ({ login }),
    withToken: () => ({ raft: { configuration: async () => raft?.map((node_id) => ({ node_id })) } }),
    close: async () => undefined,
  };
  const { node } = made;
  Object.assign(node.engine, { asMember: () => member });
  ensureKeys(node.home, machine_id);
  const identity = { machine_id, address, cluster_name: 'vault', balancer_address: null };
  const { certificate } = await signer.signServer(certificateRequest(node.home, machine_id), identity);
  const { server, client } = await signer.authorities();
  await enrol(node, { certificate, server_ca: bundle(server), client_ca: bundle(client) });
  await configure(node, { configuration: { ...CONFIGURATION, seal: { type: 'peers' } } });
  made.calls.length = 0;
  return made;
}

function keysFor(nodes: readonly Node[], revision: number, master = MASTER) {
  const members = nodes.map(({ identity }) => ({ id: identity.machine_id, address: identity.address }));
  const { fingerprint } = master;
  return keysOf(master, { fingerprint, stanza: 'static', revision, generation: revision, previous: null, members });
}

async function serve(node: Node): Promise<void> {
  const server = peerServer(node);
  onTestFinished(() => void server.close());
  await once(server.listen(PORTS.peers, node.identity.address), 'listening');
}

/** Two members, of which the first has newer keys and answers. */
async function pair(raft: readonly string[] | null = null) {
  const signer = await authority();
  const [{ node: a }, { node: b, calls }] = [await nodeOf(signer, 'a', raft), await nodeOf(signer, 'b')];
  await takeKeys(a, keysFor([a, b], 2));
  await takeKeys(b, keysFor([a, b], 1));
  await serve(a);
  return { a, b, calls };
}

describe('a member that is asked for the keys', () => {
  const refused = { replies: [], failures: [expect.stringContaining('is not a member of the cluster')] };

  test.each([[null], [['a-1a2b3c4d', 'b-1a2b3c4d']]])('gives them to a member, with Raft at %j', async (raft) => {
    const { a, b } = await pair(raft);
    expect(await askPeers(b)).toEqual({ replies: [{ generation: 2, newer: a.peerKeys.held }], failures: [] });
    await takeKeys(b, keysFor([a, b], 2));
    expect((await askPeers(b)).replies).toEqual([{ generation: 2, newer: null }]);
  });

  test('refuses a node that a deploy has removed', async () => {
    const { a, b } = await pair();
    await takeKeys(a, keysFor([a], 3));
    expect(await askPeers(b)).toEqual(refused);
  });

  test('refuses a node that was removed from Raft by hand', async () => {
    expect(await askPeers((await pair(['a-1a2b3c4d'])).b)).toEqual(refused);
  });

  test("refuses a member's certificate at another address", async () => {
    const { b } = await pair();
    expect(await askPeers({ ...b, identity: { ...b.identity, address: '127.0.0.1' } })).toEqual(refused);
  });

  test("ends the connection without a certificate, and with another authority's for a member's name", async () => {
    const { a, b } = await pair();
    const { tls } = (await nodeOf(await authority(), 'b')).node.home;
    for (const shown of [{}, { key: readFileSync(tls.key), cert: readFileSync(tls.certificate) }]) {
      const to = { host: a.identity.address, port: PORTS.peers, ca: readFileSync(a.home.tls.serverCa) };
      const sent = request({ ...to, ...shown, method: 'POST', path: '/v1/keys', localAddress: b.identity.address });
      await expect(once(sent.end('{"revision":null}'), 'response')).rejects.toThrow(/alert|hang up|ECONNRESET/);
    }
  });
});

describe('a node with a peer seal', () => {
  test('starts its engine only when it has the keys, and writes none of them to its disk', async () => {
    const { node, calls } = await nodeOf(await authority(), 'a');
    expect(mayRun(node)).toBe(false);
    await expect(restart(node)).rejects.toMatchObject({ code: 'QRT-SEAL-KEY-NEEDED' });
    await takeKeys(node, keysFor([node], 1));
    expect(calls).toEqual(['start']);
    const { key } = MASTER.keyOf(1);
    const [, file = ''] = /current_key = "file:\/\/(.*)"/.exec(readFileSync(node.home.configuration, 'utf8')) ?? [];
    expect(readFileSync(file, 'utf8')).toBe(key);
    expect(await filesWith(node.home.root, [key])).toEqual([]);
    await takeKeys(node, keysFor([node], 2));
    expect(readFileSync(file, 'utf8')).toBe('');
  });

  test('takes the keys of a master key that replaces its own, and never goes back', async () => {
    const { a } = await pair();
    a.memory.update({ used: true });
    const [next, { fingerprint }] = [new MasterKey(), MASTER];
    const state = {
      ...keysFor([a], 3, next).state,
      replaces: [fingerprint],
      previous: 2,
      previous_fingerprint: fingerprint,
    };
    await takeKeys(a, keysOf(next, state, MASTER));
    await expect(takeKeys(a, keysFor([a], 4))).rejects.toMatchObject({ code: 'QRT-SEAL-OTHER-KEY' });
    expect(a.peerKeys.held?.keys).toEqual([next.keyOf(3), MASTER.keyOf(2)]);
  });

  test('keeps its keys when older ones arrive late, or those of another cluster', async () => {
    const { a, b } = await pair();
    a.memory.update({ used: true });
    await takeKeys(a, keysFor([a, b], 1));
    await expect(takeKeys(a, keysFor([a], 3, new MasterKey()))).rejects.toMatchObject({ code: 'QRT-SEAL-OTHER-KEY' });
    expect(a.peerKeys.held).toEqual(keysFor([a, b], 2));
  });

  test('restarts an engine that serves only while another member has the key', async () => {
    const { a, b, calls } = await pair();
    for (const node of [a, b]) node.memory.update({ admitted: true });
    await restart(b);
    expect(calls).toContain('restart');
    await expect(restart(a)).rejects.toMatchObject({ code: 'QRT-SEAL-KEY-ALONE' });
    // A deploy suspends the node first.
    a.isSuspended = true;
    await expect(restart(a)).rejects.toMatchObject({ code: 'QRT-SEAL-KEY-ALONE' });
    await takeKeys(a, keysFor([a], 3));
    await expect(restart(a)).resolves.toBeUndefined();
  });

  test('is not restarted after a join before it has come to a key that it has', async () => {
    const { node, calls } = await nodeOf(await authority(), 'a');
    await takeKeys(node, keysFor([node], 3));
    const sealStatus = async () => ({ n: 5, sealed: calls.push('asked') < 4 });
    Object.assign(node.engine, { get: () => ({ ...UNSEALED, sealStatus, leader: async () => ({}) }) });
    await open(node);
    expect(calls).toEqual(['start', 'asked', 'asked', 'asked', 'restart']);
  });

  test('takes no key into a directory that is not a ramfs', () => {
    expect(() => new RamfsMemory(dir()).write(keysFor([], 1))).toThrow(/is not a ramfs/);
  });
});
