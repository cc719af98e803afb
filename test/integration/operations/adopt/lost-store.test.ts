import { readFileSync } from 'node:fs';
import { TerraformStack } from 'cdktf';
import { afterAll, expect, test } from 'vitest';
import { readSpec, writeSpec } from '../../../../src/cluster/index.js';
import { Custody, Engine, HaCluster, Platform, Seal, Snapshots } from '../../../../src/constructs/index.js';
import { FileSigner, requestForNames, WorkingStore } from '../../../../src/custody/index.js';
import { commonAuthorities, type FoundNode } from '../../../../src/operations/adopt/lost-store/nodes.js';
import { recoveredSpec } from '../../../../src/operations/adopt/lost-store/spec.js';
import { DEFAULT_RETENTION, identityDocument, runtimeConfiguration } from '../../../../src/schema/index.js';
import { Authority } from '../../../support/engine/authority.js';
import { assetsInto, replaceAssets } from '../../../support/image/assets.js';
import { assets, RECIPIENTS, removeAssets, synthesise } from '../../../support/stacks/synth.js';
import { MemoryStore } from '../../../support/state/memory-store.js';

const dir = Object.assign(replaceAssets(), {
  assets: assetsInto(assets(), {
    'provider.mjs': 'the provider',
    'engines/lock.json': readFileSync('engines/lock.json', 'utf8'),
  }),
});
afterAll(() => removeAssets(dir.assets));

const [id, address] = ['a-00000001', '10.0.0.1:8210'];
const node: FoundNode = {
  ...{ mark: null, created: 0, takeovers: 0, certificate: '', authorities: '' },
  host: { address: '10.0.0.1', user: null, port: null, host_key: null, identity_file: null },
  identity: identityDocument.parse({
    ...{ environment: 'prod', role: 'member', slot: 'a', zone: 'one', machine_id: id, address },
    ...{ image: `sha256:${'0'.repeat(64)}`, services: { port: 8200, named: false } },
  }),
  configuration: runtimeConfiguration.parse({
    ...{ cluster_name: 'vault', engine: { name: 'openbao', version: '2.7.2' }, peers: [{ id, address }] },
    ...{ balancer_address: null, performance_multiplier: 1, autopilot_interval_ms: 200, ui: false },
    ...{ seal: { type: 'peers' }, standby_reads: false },
    snapshots: { every: Snapshots.every('1h').period, keep: DEFAULT_RETENTION, storage: null },
  }),
};

function specOf(props: object) {
  const { text } = synthesise(dir.assets, (app) => {
    const stack = new TerraformStack(app, 'prod');
    new HaCluster(stack, 'vault', {
      ...{ engine: Engine.openbao('2.7.2'), platform: Platform.hosts([{ address: '10.0.0.1' }]), nodes: 1 },
      custody: Custody.pgp({ recipients: RECIPIENTS.slice(0, 1), threshold: 1 }),
      ...{ seal: Seal.peers(), snapshots: Snapshots.every('1h'), ...props },
    });
    return stack;
  });
  return recoveredSpec(JSON.parse(text), [node]);
}

test('the last deploy is recovered from the stack that the nodes run, and from no other', async () => {
  const store = new MemoryStore();
  await writeSpec(store, specOf({}));
  expect(await readSpec(store)).toMatchObject({ members: { a: { machine_id: id, version: '2.7.2' } } });
  expect(() => specOf({ ui: true, port: 443 })).toThrow(/ui: the nodes have false.*\n.*port: the nodes have 8200/);
});

test('the CA that all nodes trust stays trusted, and the new one certifies no node before the rollover', async () => {
  const [old, planted] = [await Authority.create('old'), await Authority.create('planted')];
  const nodes = [planted.pem + old.pem, old.pem].map((authorities) => ({ ...node, certificate: 'x', authorities }));
  const signer = new FileSigner(new WorkingStore(new MemoryStore()), 'prod');
  const { request } = await requestForNames([id]);
  const certify = () =>
    signer.signServer(request, { machine_id: id, address, cluster_name: 'vault', balancer_address: null });
  await signer.succeed(commonAuthorities(nodes));
  await expect(certify()).rejects.toMatchObject({ code: 'QRT-CA-KEY-LOST' });
  await signer.signWithNewest();
  await certify();
  expect((await signer.authorities()).server.slice(1)).toEqual([old.pem]);
  await signer.dropOldAuthorities();
  expect((await signer.authorities()).server).toHaveLength(1);
});
