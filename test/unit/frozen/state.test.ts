import { afterAll, describe, expect, test } from 'vitest';
import { Deployment } from '../../../src/provider/deployment.js';
import { ctyObjectOf } from '../../../src/provider/framework/terraform-schema.js';
import { type CallContext, decodeDynamicValue } from '../../../src/provider/protocol/index.js';
import { attachment } from '../../../src/provider/resources/attachment.js';
import { cluster } from '../../../src/provider/resources/cluster.js';
import { image } from '../../../src/provider/resources/image.js';
import { loadBalancer } from '../../../src/provider/resources/load-balancer.js';
import { machine } from '../../../src/provider/resources/machine.js';
import { member } from '../../../src/provider/resources/member.js';
import { seal } from '../../../src/provider/resources/seal.js';
import * as schemas from '../../../src/schema/resources/index.js';
import { Frozen, RELEASES } from '../../support/frozen/releases.js';

const RESOURCES = [
  { resource: attachment, schema: schemas.quorateAttachment },
  { resource: cluster, schema: schemas.quorateCluster },
  { resource: image, schema: schemas.quorateImage },
  { resource: loadBalancer, schema: schemas.quorateLoadBalancer },
  { resource: machine, schema: schemas.quorateMachine },
  { resource: member, schema: schemas.quorateMember },
  { resource: seal, schema: schemas.quorateSeal },
];

const CONTEXT: CallContext = {
  run: (work) => work(new AbortController().signal),
  progress: () => undefined,
  refuse: () => undefined,
};

interface Instance {
  readonly type: string;
  readonly schema_version: number;
  readonly attributes: Readonly<Record<string, unknown>>;
}

function instancesOf(frozen: Frozen): Instance[] {
  const resources: { type: string; instances: Instance[] }[] = frozen.raw('terraform.tfstate').resources;
  return resources.flatMap(({ type, instances }) => instances.map((instance) => ({ ...instance, type })));
}

/** Calls `UpgradeResourceState`, as Terraform does for every object that it reads. */
async function upgrade({ dir }: Frozen, { type, schema_version, attributes }: Instance) {
  const found = RESOURCES.find(({ schema }) => schema.type === type);
  if (!found) throw new Error(`nothing opens ${type}: add it to RESOURCES`);
  const raw_state = { json: Buffer.from(JSON.stringify(attributes)) };
  const request = { type_name: type, version: schema_version, raw_state };
  const { upgraded_state, diagnostics } = await found.resource.upgrade(request, CONTEXT, new Deployment(dir, dir));
  const state = upgraded_state && decodeDynamicValue(upgraded_state, ctyObjectOf(found.schema.shapes));
  return { state, diagnostics, names: Object.keys(found.schema.shapes) };
}

const FROZEN = RELEASES.map((release) => new Frozen(release));
afterAll(() => {
  for (const frozen of FROZEN) frozen.remove();
});

describe.each(FROZEN)('the Terraform state of $release.commit', (frozen) => {
  const { release } = frozen;
  const instances = instancesOf(frozen);

  test.each(instances)('keeps every value of its $type, and gets the current attributes', async (instance) => {
    const { state, diagnostics, names } = await upgrade(frozen, instance);
    // An optional attribute that was null may have a default by now.
    const values = Object.entries(instance.attributes).filter(([, value]) => value !== null);
    expect(diagnostics).toEqual([]);
    expect(state).toMatchObject(Object.fromEntries(values));
    expect(Object.keys(state ?? {}).toSorted()).toEqual(names.toSorted());
  });

  test('has the cluster of its store', async () => {
    const clusters = instances.filter(({ type }) => type === 'quorate_cluster');
    const upgraded = await Promise.all(clusters.map((instance) => upgrade(frozen, instance)));
    const { engine, seal: type } = release;
    const { members } = frozen.raw('cluster/spec');
    expect(upgraded).toMatchObject([{ state: { cluster_id: frozen.clusterId, engine, seal: { type }, members } }]);
  });

  test('is refused once a newer Quorate has written it', async () => {
    for (const instance of instances) {
      const { state, diagnostics } = await upgrade(frozen, { ...instance, schema_version: 1_000 });
      expect(state).toBeUndefined();
      expect(JSON.stringify(diagnostics)).toContain('QRT-OLDER-QUORATE');
    }
  });
});
