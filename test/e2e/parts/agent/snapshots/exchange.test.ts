import { once } from 'node:events';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { describe, expect, test } from 'vitest';
import { agentCommands } from '../../../../../src/agent/http/commands.js';
import { dispatch } from '../../../../../src/agent/http/router.js';
import type { Node } from '../../../../../src/agent/node.js';
import { AgentClient, unixChannel } from '../../../../../src/channel/index.js';
import type { RuntimeConfiguration } from '../../../../../src/schema/index.js';
import { ObjectCopies, SnapshotDir } from '../../../../../src/snapshots/index.js';
import { bootstrapped } from '../../../../support/agent/bootstrapped.js';
import { fakeNode } from '../../../../support/agent/fake-node.js';
import { CONFIGURATION } from '../../../../support/agent/machine.js';
import { serve } from '../../../../support/agent/socket-server.js';
import { HAS_VAULT, testEngine } from '../../../../support/engine/test-engine.js';
import { archiveOf } from '../../../../support/snapshots/archive.js';
import { type Bucket, bucket } from '../../../../support/snapshots/bucket.js';
import { dir, kept, ORIGIN } from '../../../../support/snapshots/kept.js';
import { until } from '../../../../support/until.js';

const WHY = { kind: 'upgrade', reason: 'a test', taken_by: 'somebody@here' } as const;
const LONG = AbortSignal.timeout(600_000);

const copyingTo = ({ storage }: Bucket): RuntimeConfiguration => ({
  ...CONFIGURATION,
  snapshots: { every: 3600, keep: { hourly: 1, daily: 0, weekly: 0 }, storage },
});

/** A machine whose engine is this one, reached as operators do. */
async function machine(engine: object, location: Bucket) {
  const { node } = fakeNode();
  const asMember = () => ({ ...engine, withToken: () => engine, close: async () => undefined });
  const there = { ...node, engine: { ...node.engine, get: () => engine, asMember } } as unknown as Node;
  there.memory.update({ configuration: copyingTo(location) });
  const routes = agentCommands(there);
  const socket = await serve((request, response) => void dispatch(routes, request, response));
  return { agent: new AgentClient(unixChannel(socket)), disk: new SnapshotDir(node.home.snapshots) };
}

/** Puts a snapshot into the bucket, as an operator does. */
async function inBucket(location: Bucket) {
  const { manifest, file, snapshots } = await kept();
  const copies = new ObjectCopies(location.storage, manifest.cluster_id);
  await copies.put(manifest, file);
  await copies.close();
  return { manifest, file, snapshots };
}

test('a snapshot is taken for an operator, is in the storage when the answer comes, and stays until it is fetched', async () => {
  const location = await bucket();
  const engine = {
    sealStatus: async () => ({ cluster_id: ORIGIN.cluster_id, version: '1.21.4', type: 'shamir' }),
    cert: () => ({ login: async () => ({ client_token: 'hvs.agent' }) }),
    raft: { snapshot: async () => Readable.from([await archiveOf(70)]) },
  };
  const { agent, disk } = await machine(engine, location);
  const taken = await agent.takeSnapshot(WHY, LONG);
  expect(taken).toMatchObject({ ...WHY, index: 70, cluster_id: ORIGIN.cluster_id });
  const copies = new ObjectCopies(location.storage, taken.cluster_id);
  expect(await copies.manifest(taken)).toEqual(taken);
  await new SnapshotDir(dir()).adopt(taken, await copies.archive(taken));
  await copies.close();
  expect(await disk.isHeld(taken.id, Date.now())).toBe(true);
});

test('a snapshot is fetched from the storage only if it is the one of the manifest', async () => {
  const location = await bucket();
  const { manifest } = await inBucket(location);
  const { agent, disk } = await machine({}, location);
  const altered = { ...manifest, sha256: '0'.repeat(64) };
  await expect(agent.fetchSnapshot(altered, LONG)).rejects.toMatchObject({ code: 'QRT-SNAPSHOT-ALTERED' });
  expect(await disk.list()).toEqual([]);
  await agent.fetchSnapshot(manifest, LONG);
  await disk.verify(manifest);
  location.objects.clear();
  // It is on the disk now.
  await agent.fetchSnapshot(manifest, LONG);
  const missing = { ...manifest, id: '20200101T000000Z-1' };
  await expect(agent.fetchSnapshot(missing, LONG)).rejects.toMatchObject({ code: 'QRT-SNAPSHOT-STORAGE' });
});

test('the engine gets no more of a snapshot once the operator is gone', async () => {
  const location = await bucket();
  const { manifest } = await inBucket(location);
  let ended: unknown;
  let begun = false;
  const snapshotRestore = async (archive: Readable, _: object, { signal }: { readonly signal: AbortSignal }) => {
    await once(archive, 'readable');
    begun = true;
    await once(signal, 'abort');
    ended = signal.reason;
    throw ended;
  };
  const { agent } = await machine({ raft: { snapshotRestore }, token: { lookupSelf: async () => ({}) } }, location);
  await agent.fetchSnapshot(manifest, LONG);
  const operator = new AbortController();
  const restoring = agent.restoreSnapshot({ id: manifest.id, force: false, token: 'hvs.restore' }, operator.signal);
  await until('the engine gets it', async () => begun || { not: begun });
  operator.abort(new Error('interrupted'));
  await expect(restoring).rejects.toThrow('interrupted');
  await until('the engine is told', async () => ended !== undefined || { not: ended });
});

/** Vault can deadlock if autopilot runs while a restore begins. `long/killed-commands/silent-restore` is about that. */
function withIdleAutopilot(template: string): string {
  const changed = template.replace(/(autopilot_\w+_interval *= ).*/g, '$1"1h"');
  expect(changed).not.toBe(template);
  return changed;
}

describe.runIf(HAS_VAULT)('a real engine', () => {
  test('gets a snapshot from its agent, and one that its key does not open only by force', async () => {
    const [location, release] = [await bucket(), { name: 'vault', version: '1.21.4' } as const];
    const binary = await testEngine();
    const [cluster, other] = await Promise.all([
      bootstrapped(binary, release, withIdleAutopilot),
      bootstrapped(binary, release),
    ]);
    try {
      const { root, machine: own } = cluster;
      const configuration = { ...copyingTo(location), engine: release, peers: [] };
      await own.agent.configure({ configuration });
      const { cluster_id = '' } = await root.sealStatus();
      const snapshots = new SnapshotDir(dir());
      const copies = new ObjectCopies(location.storage, cluster_id);
      const sent = async ({ root: from }: typeof cluster) => {
        const archive = Readable.from([await buffer(await from.raft.snapshot())]);
        const manifest = await snapshots.keep(archive, { ...ORIGIN, cluster_id });
        await snapshots.beginAnew();
        await copies.put(manifest, snapshots.archiveOf(manifest.id));
        await own.agent.fetchSnapshot(manifest, LONG);
        return manifest.id;
      };
      const token = root.tokenInUse ?? '';
      const value = async () => (await root.read('cubbyhole/canary'))?.['value'];

      await root.write('cubbyhole/canary', { value: 'before' });
      const id = await sent(cluster);
      await root.write('cubbyhole/canary', { value: 'after' });
      const foreign = await sent(other);
      const refused = own.agent.restoreSnapshot({ id: foreign, force: false, token }, LONG);
      await expect(refused).rejects.toMatchObject({ code: 'QRT-SNAPSHOT-OTHER-SEAL' });
      const stranger = own.agent.restoreSnapshot({ id, force: false, token: 'hvs.of-nobody-at-all' }, LONG);
      await expect(stranger).rejects.toThrow(/403/);
      expect(await value()).toBe('after');

      await own.agent.restoreSnapshot({ id, force: false, token }, LONG);
      await until('the snapshot is back', async () => {
        const seen = await value().catch((error: unknown) => error);
        return seen === 'before' || { not: seen };
      });
      await own.agent.restoreSnapshot({ id: foreign, force: true, token }, LONG);
      await until('only the shares of the other cluster open it', async () => {
        const seen = await cluster.port.sealStatus().catch((error: unknown) => ({ sealed: String(error) }));
        return seen.sealed === true || { not: seen };
      });
      for (const file of [own.home.state, own.home.configuration]) expect(own.read(file)).not.toContain(token);
      await copies.close();
    } finally {
      await Promise.all([cluster.stop(), other.stop()]);
    }
  }, 300_000);
});
