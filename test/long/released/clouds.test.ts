// A cluster that the last release has deployed in a cloud moves to the new addresses, with the real providers.
import { readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { acquireEngine } from '../../../src/engine/index.js';
import { carriedPackages } from '../../../src/image/machine/stock-packages.js';
import { cacheDirectory } from '../../../src/lib/cache-directory.js';
import { World } from '../../support/aws/platform/world.js';
import { HAS_PROVIDER } from '../../support/aws/provider.js';
import type { Json } from '../../support/clouds/front.js';
import { startGround } from '../../support/clouds/ground.js';
import { HAS_CLOUD_PROVIDERS, offerCloudProviders } from '../../support/clouds/providers.js';
import { CLOUDS, stackIn } from '../../support/clouds/stacks.js';
import { Lab, type Outcome } from '../../support/labs/lab.js';
import { builtRelease, hasRelease } from '../../support/labs/released.js';
import { RECIPIENTS } from '../../support/stacks/synth.js';
import { HAS_RIG, startRig } from '../../support/stock/rig.js';
import { stockRoot } from '../../support/stock/systems.js';

const COMMIT = 'c09ae0f5';
const timeout = 2_400_000;
const isPossible = HAS_RIG && HAS_PROVIDER && HAS_CLOUD_PROVIDERS && (await hasRelease(COMMIT));
/** A new agent replaces the machines, with what belongs to one. */
const OF_MACHINE = /_(instance|attachment|virtual_machine|network_interface\w*|group_membership)$|^terraform_data$/;

async function projectWith(main: string): Promise<Lab> {
  const lab = Lab.installed('prod');
  symlinkSync(resolve('node_modules/@cdktf'), join(lab.dir, 'node_modules/@cdktf'));
  symlinkSync('node_modules/quorate/bin', join(lab.dir, 'bin'));
  writeFileSync(join(lab.dir, 'cdktf.json'), '{ "app": "node --import tsx main.ts" }');
  writeFileSync(join(lab.dir, 'main.ts'), main);
  lab.installPackage(await builtRelease(COMMIT));
  return lab;
}

/** The IDs of the cloud's objects in the state, other than those of machines, with their addresses. */
function objectsOf(lab: Lab): Map<string, string> {
  const { resources } = JSON.parse(readFileSync(join(lab.store, 'terraform.tfstate'), 'utf8'));
  const managed = resources.filter(
    ({ mode, type }: Json) => mode === 'managed' && !/^quorate_/.test(type) && !OF_MACHINE.test(type),
  );
  return new Map(
    managed.flatMap(({ type, name, instances }: Json) =>
      instances.map(({ attributes }: Json) => [`${type} ${attributes.id}`, name]),
    ),
  );
}

/** @param own a resource of the user's with a former address of the cluster */
async function expectMoved(
  lab: Lab,
  quorate: (args: readonly string[]) => Promise<Outcome>,
  own: [string, string, object],
) {
  const deploy = async (exitCode = 0) => {
    const ended = await quorate(['deploy', 'prod', '--auto-approve']);
    process.stdout.write(`${ended.text}\n`);
    expect(ended.exitCode === 0, ended.text).toBe(exitCode === 0);
    return ended.text;
  };
  await deploy();
  const before = objectsOf(lab);
  expect(before.size).toBeGreaterThan(15);
  lab.installPackage();

  const [file, [type, id, values]] = [join(lab.dir, 'main.ts'), own];
  const main = readFileSync(file, 'utf8');
  const declaration = `const own = new TerraformResource(stack, '${id}', { terraformResourceType: '${type}' });
for (const [name, value] of Object.entries(${JSON.stringify(values)})) own.addOverride(name, value);`;
  const withOwn = main.replace('{ App,', '{ App, TerraformResource,').replace('app.synth', `${declaration}\napp.synth`);
  writeFileSync(file, withOwn);
  expect(await deploy(1)).toContain('QRT-ADDRESS-TAKEN');
  expect(objectsOf(lab)).toEqual(before);

  writeFileSync(file, main);
  await deploy();
  const after = objectsOf(lab);
  expect([...before].filter(([object]) => !after.has(object))).toEqual([]);
  expect([...after.values()].filter((name) => !name.startsWith('quorate_'))).toEqual([]);
  expect(await deploy()).toContain('nothing to do');
}

describe.runIf(isPossible)(
  `a cluster that ${COMMIT} has deployed keeps every object but its machines`,
  { timeout },
  () => {
    test('on AWS', async () => {
      const vault = { name: 'vault', version: '1.21.4' } as const;
      const { path, sha256 } = await acquireEngine(vault, { policy: 'lab' });
      const lab = await projectWith(`import { App, LocalBackend, TerraformStack } from 'cdktf';
import { Custody, Engine, HaCluster, Platform, Snapshots } from 'quorate';
const app = new App();
const stack = new TerraformStack(app, 'prod');
new LocalBackend(stack, { path: '../../../.quorate/prod/terraform.tfstate' });
new HaCluster(stack, 'vault', {
  engine: Engine.file(${JSON.stringify({ ...vault, path, sha256 })}),
  platform: Platform.aws({
    ...{ region: 'eu-west-1', operators: ['10.1.0.0/24'], clients: ['10.2.0.0/16', '10.3.0.0/16'], breakGlassRole: 'glass' },
    ...{ auditDays: 30, reach: [{ network: '10.9.0.0/28', port: 53 }], builder: {} },
  }),
  nodes: 1,
  custody: Custody.pgp({ recipients: ${JSON.stringify(RECIPIENTS.slice(0, 2))}, threshold: 2 }),
  snapshots: Snapshots.every('1h'),
});
app.synth();`);
      const world = await World.open({ region: 'eu-west-1', firstSubnet: '10.20.0', environment: 'prod' });
      onTestFinished(() => world.close(), timeout);
      const role = { assume_role_policy: '{"Version":"2012-10-17","Statement":[]}' };
      await expectMoved(lab, (args) => world.quorate(lab, args), ['aws_iam_role', 'node', role]);
    });

    test.each(CLOUDS)('on $name', async ({ name, play, location }) => {
      await carriedPackages(join(cacheDirectory(), 'packages'), AbortSignal.timeout(timeout));
      if (name === 'google') await stockRoot('google-debian-12');
      const rig = await startRig({ kind: 'nspawn' });
      const ground = await startGround(rig, play(rig));
      onTestFinished(() => ground.stop().then(() => rig.stop()), timeout);
      const main = stackIn(
        name,
        { ...location, cidr: rig.network, operators: [`${rig.operator}/32`] },
        ground.certificate,
      );
      const lab = await projectWith(
        main('prod').replace('../src/constructs/index.js', 'quorate').replace('nodes: 5', 'nodes: 1'),
      );
      const variables = { ...ground.variables, ...offerCloudProviders(rig.dir) };
      const own: [string, string, object] =
        name === 'azure'
          ? ['azurerm_resource_group', 'cluster', { name: 'shop', location: 'westeurope' }]
          : ['google_storage_bucket', 'snapshots', { name: 'shop', location: 'EU' }];
      const quorate = (args: readonly string[], more = {}) =>
        lab.quorate(args, { variables: { ...variables, ...more } });
      await expectMoved(lab, quorate, own);

      const machines = await rig.list();
      const { text } = await quorate(['deploy', 'prod', '--auto-approve'], { MORE: '{"clients":["192.0.2.0/24"]}' });
      expect(text).toMatch(/platform.clients: 192.0.2.0\/24 gains access.* 0 created, \d+ changed, 0 destroyed/s);
      expect(await rig.list()).toEqual(machines);
      expect(await rig.run(machines[0]?.name ?? '', 'nft list set inet quorate balancers')).toContain('192.0.2.0/24');
    });
  },
);
