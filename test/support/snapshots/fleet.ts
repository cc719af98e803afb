import { createHash, randomInt } from 'node:crypto';
import { once } from 'node:events';
import { Readable } from 'node:stream';
import { onTestFinished } from 'vitest';
import { enrol } from '../../../src/agent/commands/configure.js';
import { agentCommands } from '../../../src/agent/http/commands.js';
import { dispatch } from '../../../src/agent/http/router.js';
import { certificateRequest, ensureKeys } from '../../../src/agent/keys/keys.js';
import { peerServer } from '../../../src/agent/peers/peer-server.js';
import { Replication } from '../../../src/agent/snapshots/keep-replicating.js';
import { Replicas } from '../../../src/agent/snapshots/replicas.js';
import { AgentClient, unixChannel } from '../../../src/channel/index.js';
import { type Convergence, NO_OP_STATE, OpStateStore } from '../../../src/cluster/index.js';
import { bundle, FileSigner, WorkingStore } from '../../../src/custody/index.js';
import { DEFAULT_RETENTION, PORTS, type SnapshotKind, type SnapshotManifest } from '../../../src/schema/index.js';
import { SnapshotDir } from '../../../src/snapshots/index.js';
import { fakeNode } from '../agent/fake-node.js';
import { CONFIGURATION, IDENTITY } from '../agent/machine.js';
import { serve } from '../agent/socket-server.js';
import { MemoryStore } from '../state/memory-store.js';
import { archiveOf } from './archive.js';
import { dir, ORIGIN } from './kept.js';

const HOUR = 3_600_000;
const NOW = Date.now();

/** Bytes of a snapshot from {@link put}. */
export const SIZE = (await archiveOf()).byteLength;

/** Stores a snapshot of this age. */
export async function put(disk: SnapshotDir, hoursAgo: number, kind: SnapshotKind = 'scheduled', state?: string) {
  const archive = await archiveOf(42, state);
  const taken = new Date(NOW - hoursAgo * HOUR).toISOString();
  const id = `${taken.replace(/[-:]|\.\d+/g, '')}-42`;
  const sha256 = createHash('sha256').update(archive).digest('hex');
  const size = archive.byteLength;
  const manifest: SnapshotManifest = {
    ...ORIGIN,
    schema: 1,
    id,
    kind,
    shares: null,
    index: 42,
    term: 3,
    size,
    sha256,
    taken,
  };
  await disk.adopt(manifest, Readable.from([archive]));
  return manifest;
}

export async function idsOn(disk: SnapshotDir): Promise<string[]> {
  return (await disk.list()).map(({ id }) => id);
}

/** Agents with real certificates, ports and directories, and no engines. Nodes of one slot share a disk. */
export async function fleet(keep = DEFAULT_RETENTION) {
  const signer = new FileSigner(new WorkingStore(new MemoryStore()), 'test');
  await signer.prepare();
  const nodes = new Map();
  const store = new MemoryStore();
  const schedule = { every: 3600, keep, storage: null };
  const spec = { environment: 'prod', snapshots: schedule, members: {} };
  /** `raft` is null without a leader; `capacity` counts snapshots per disk. */
  const world = { raft: [] as string[] | null, capacity: Number.POSITIVE_INFINITY, requests: [] as string[] };
  const lines: string[] = [];

  const spare = async (slot: string) => {
    const lists = await Promise.all(
      [...nodes.values()].filter((one) => one.slot === slot).map(({ disk }) => disk.list()),
    );
    return (world.capacity - lists.flat().length) * SIZE;
  };

  /** @param options `closed`: no other node can connect to it */
  async function add(id: string, { closed = false } = {}) {
    const [slot, address] = [id.slice(0, 1), `127.96.${randomInt(256)}.${randomInt(1, 255)}`];
    const { node } = fakeNode({}, { identity: { ...IDENTITY, slot, machine_id: id, address } });
    const member = {
      cert: () => ({ login: async () => (world.raft ? {} : Promise.reject(new Error('no leader'))) }),
      withToken: () => ({ raft: { configuration: async () => world.raft?.map((node_id) => ({ node_id })) } }),
      close: async () => undefined,
    };
    Object.assign(node.engine, { asMember: () => member });
    Object.assign(node, { replicas: new Replicas(node.home, () => spare(slot)) });
    ensureKeys(node.home, id);
    const identity = { machine_id: id, address, cluster_name: 'vault', balancer_address: null };
    const { certificate } = await signer.signServer(certificateRequest(node.home, id), identity);
    const { server, client } = await signer.authorities();
    await enrol(node, { certificate, server_ca: bundle(server), client_ca: bundle(client) });
    if (!closed) {
      const port = peerServer(node);
      onTestFinished(() => void port.close());
      await once(port.listen(PORTS.peers, address), 'listening');
    }
    const disk = node.replicas.dir;
    const routes = agentCommands(node);
    const socket = await serve((request, response) => {
      world.requests.push(`${request.method} ${request.url?.split('?')[0]}`);
      if (added.answers-- > 0) void dispatch(routes, request, response);
      else request.destroy();
    });
    const replication = new Replication(node);
    const added = {
      ...{ id, slot, address, state: 'running', ownDisk: true, claimed: true, node, disk },
      channel: unixChannel(socket),
      agent: new AgentClient(unixChannel(socket)),
      /** Requests until its agent falls silent. */
      answers: Number.POSITIVE_INFINITY,
      round: (now = Date.now()) => replication.round(now),
    };
    nodes.set(id, added);
    return added;
  }

  /** Makes these nodes the members. */
  async function form(...members: Awaited<ReturnType<typeof add>>[]) {
    const peers = members.map(({ id, address }) => ({ id, address }));
    const configuration = { ...CONFIGURATION, peers, snapshots: schedule };
    for (const { node } of members) node.memory.update({ admitted: true, configuration });
    world.raft = peers.map(({ id }) => id);
    spec.members = Object.fromEntries(members.map(({ id, slot }) => [slot, { slot, machine_id: id }]));
    await new OpStateStore(store).write({
      ...NO_OP_STATE,
      lastServers: peers.map((peer) => ({ ...peer, voter: true, healthy: true })),
    });
  }

  const platform = {
    machines: async () => [...nodes.values()],
    agent: async (id: string) => nodes.get(id).agent,
    snapshotStorage: async () => null,
  };
  const access = { store, platform, snapshots: new SnapshotDir(dir()) };
  const context = {
    ...{ access, spec, lock: { assertHeld: async () => undefined }, signal: new AbortController().signal },
    progress: (line: string) => void lines.push(line),
  } as unknown as Convergence;
  return { add, form, nodes, world, access: context.access, spec, context, lines };
}
