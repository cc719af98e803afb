import { expect, test } from 'vitest';
import type { ClusterSpec } from '../../../src/cluster/index.js';
import { enrol, openEnvironment, withCluster } from '../../../src/environment/index.js';
import { assetsDir } from '../../../src/image/index.js';
import { bakeImage, imageInputsOf } from '../../../src/operations/deploy/bake-image.js';
import { convergeCluster } from '../../../src/operations/deploy/converge.js';
import { readStatus } from '../../../src/operations/status/status.js';
import { imageDigestOf } from '../../../src/schema/index.js';
import { configSchema, quorateImage } from '../../../src/schema/resources/index.js';
import { spec } from '../../support/cluster/spec/example.js';
import { platformContract } from '../../support/platforms/contract.js';
import { inMemory } from '../../support/platforms/in-memory.js';

const never = new AbortController().signal;
const quiet = () => undefined;

async function bake(projectDir: string, version: string) {
  const engine = { name: 'openbao', version, policy: 'lab', file: null, sha256: null };
  const declared = configSchema(quorateImage.attributes).parse({ form: 'process', engine });
  const assets = assetsDir();
  const digest = imageDigestOf(await imageInputsOf(declared, assets));
  return {
    digest,
    ...(await bakeImage({ ...declared, digest }, { projectDir, assets, signal: never, progress: quiet })),
  };
}

platformContract('in memory', async () => {
  const { create, destroy, ...trial } = await inMemory();
  return {
    ...trial,
    create: async ({ name }, slot) => (await create(name, slot, await bake(trial.project, '2.7.2'))).id,
    lose: destroy,
  };
});

test('a platform that no source file knows bootstraps a cluster and upgrades it', async () => {
  const { platform, project, site, create, destroy } = await inMemory();
  const environment = openEnvironment(project, 'test', [platform]);
  await environment.moveSite(site);
  const client = await environment.platformClient();

  /** In Terraform's order: image, machines, members, cluster, and then the old machines. */
  async function deploy(version: string) {
    const [old, image] = [await client.machines(), await bake(project, version)];
    const members: Record<string, ClusterSpec['members'][string]> = {};
    for (const slot of ['a', 'b', 'c']) {
      const { id: machine_id, address, zone } = await create('test', slot, image);
      await client.meet(machine_id, never);
      await enrol(environment, { machine_id, address, cluster_name: 'vault', balancer_address: null });
      await client.claim(machine_id);
      members[slot] = { machine_id, address, slot, zone, image: image.digest, version };
    }
    const seal = { ...spec([]).seal, type: 'shamir', address: null, key_name: null, mount_path: null } as const;
    const wanted = spec([], { engine: { name: 'openbao', version }, seal, members, balancer_address: null });
    await convergeCluster(environment, wanted, never, quiet);
    for (const { id } of old) await destroy(id);
    await expect
      .poll(() => readStatus(environment), { timeout: 120_000, interval: 1_000 })
      .toMatchObject({
        healthy: true,
        voters: 3,
        nodes: Object.values(members).map(({ machine_id: id }) => ({ id, version })),
      });
    return members['a']?.address ?? '';
  }

  const policy = 'path "kept/*" { capabilities = ["read"] }';
  const first = await deploy('2.6.2');
  await withCluster(environment, { name: 'vault' }, async ({ logins }) =>
    (await logins.as('admin', first)).policies.put('kept', policy),
  );
  const second = await deploy('2.7.2');
  expect(
    await withCluster(environment, { name: 'vault' }, async ({ logins }) =>
      (await logins.as('admin', second)).policies.get('kept'),
    ),
  ).toBe(policy);
  expect(await environment.driver.list('test')).toEqual([]);
});
