import { mkdirSync } from 'node:fs';
import { TerraformStack, Testing } from 'cdktf';
import { describe, expect, it } from 'vitest';
import { openEnvironment } from '../../../../../src/environment/index.js';
import { imageDir } from '../../../../../src/image/index.js';
import { Custody, Engine, Entry, HaCluster, Platform } from '../../../../../src/index.js';
import { judgeMachines } from '../../../../../src/operations/health/checks/project/namespaces.js';
import { MachineRegistry } from '../../../../../src/platforms/machine-registry.js';
import { temporaryDir } from '../../../../support/lib/helpers.js';

const MISSING = { problem: 'only root can', fix: 'Be root.' };

function stackOn(platform: Platform) {
  const stack = new TerraformStack(Testing.app(), 'prod');
  new HaCluster(stack, 'vault', { engine: Engine.openbao('2.7.2'), platform, nodes: 1, custody: Custody.lab() });
  return JSON.parse(Testing.synth(stack));
}

it('only warns without a stack, because nspawn machines are optional', async () => {
  const nothing = { project: await temporaryDir(), environment: null };
  expect(await judgeMachines(nothing, MISSING)).toMatchObject({
    severity: 'warning',
    message: MISSING.problem,
    fix: 'Be root.',
  });
  expect(await judgeMachines(nothing, null)).toMatchObject({ severity: 'ok' });
});

it.each([
  ['error', Platform.local({ machines: 'nspawn' })],
  ['ok', Platform.local()],
  ['ok', Platform.hosts([{ address: '10.0.0.11' }])],
])('without root, says %s for a stack, by whether its deploy needs root', async (severity, platform) => {
  const surroundings = { project: await temporaryDir(), environment: 'prod', configuration: stackOn(platform) };
  expect((await judgeMachines(surroundings, MISSING)).severity).toBe(severity);
});

describe('for containers on hosts, without root', () => {
  const HOST = '10.0.0.11';
  const configuration = stackOn(
    Platform.hosts([{ address: HOST, nodeAddresses: ['10.0.0.21', '10.0.0.22'] }], { entry: Entry.at('10.0.0.10') }),
  );
  const { digest } = configuration.resource.quorate_image.image;
  // The store alone tells the state of a machine that waits or was wiped: no host is asked.
  const machine = { image: digest, instance: HOST, phase: 'waiting' } as const;

  it.each([
    ['error', 'prod has no machines yet', null, false],
    ['error', 'the image has changed', { ...machine, image: `sha256:${'0'.repeat(64)}` }, false],
    ['error', `${HOST} needs a new machine`, { ...machine, instance: '10.0.0.12' }, false],
    ['error', `${HOST} needs a new machine`, { ...machine, phase: 'wiped' as const }, false],
    ['warning', 'a deploy that bakes an image would fail', { ...machine, instance: '10.0.0.12' }, true],
    ['warning', 'a deploy that bakes an image would fail', machine, false],
  ])('says %s: %s', async (severity, message, enrolled, hasImage) => {
    const project = await temporaryDir();
    const { store, paths } = openEnvironment(project, 'prod');
    const about = { id: 'a-12345678', slot: 'a', zone: 'a', address: '10.0.0.21', host_key: '', pinned_at: '' };
    if (enrolled) await new MachineRegistry(store).add({ ...about, ...enrolled, claimed: true, released: false });
    if (hasImage) mkdirSync(imageDir(paths.images, digest), { recursive: true });
    const found = await judgeMachines({ project, environment: 'prod', configuration }, MISSING);
    expect(found).toMatchObject({ severity, message: expect.stringContaining(message) });
  });
});
