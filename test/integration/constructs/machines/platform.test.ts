import { readFileSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { App, DataResource, Fn, TerraformHclModule, TerraformStack, TerraformVariable } from 'cdktf';
import type { Construct } from 'constructs';
import { describe, expect, it, onTestFinished } from 'vitest';
import { Custody, Engine, Entry, HaCluster, Platform, Seal } from '../../../../src/constructs/index.js';
import { assetsWith, replaceAssets } from '../../../support/image/assets.js';

const dir = replaceAssets();

type Props = Parameters<typeof Platform.machines>[0];

const server: Props['machine'] = (scope, { name, zone, userData }) => {
  const vm = new DataResource(scope, 'vm', { input: { name, zone, userData } });
  return { resource: vm, address: vm.getStringAttribute('output.address') };
};

function synth(platform: (stack: TerraformStack) => Partial<Props> = () => ({}), cluster: object = {}) {
  dir.assets = assetsWith({ 'provider.mjs': 'the provider' });
  const outdir = join(dir.assets, '..', `${basename(dir.assets)}-out`);
  onTestFinished(() => rmSync(outdir, { recursive: true, force: true }));
  const app = new App({ outdir });
  const stack = new TerraformStack(app, 'prod');
  const usual = { zones: ['x', 'y'], machine: server, entry: Entry.at('vault.example.com') };
  new HaCluster(stack, 'vault', {
    engine: Engine.vault('1.21.1'),
    custody: Custody.lab(),
    platform: Platform.machines({ ...usual, ...platform(stack) }),
    ...cluster,
  });
  app.synth();
  return JSON.parse(readFileSync(join(outdir, 'stacks/prod/cdk.tf.json'), 'utf8'));
}

describe('the servers of any provider', () => {
  it('are one a slot, spread over the zones, under the seal of their peers', () => {
    const { resource } = synth();
    expect(
      Object.values<{ input: Record<'name' | 'zone', string> }>(resource.terraform_data).map(({ input }) => [
        input.name,
        input.zone,
      ]),
    ).toEqual([
      ['${quorate_generation.a.name}', 'x'],
      ['${quorate_generation.b.name}', 'y'],
      ['${quorate_generation.c.name}', 'x'],
    ]);
    expect(resource.quorate_cluster.cluster).toMatchObject({
      seal: { type: 'peers' },
      balancer_address: 'vault.example.com',
    });
  });

  it('are replaced with their disks, new before old, whatever lifecycle the stack gave them', () => {
    const { resource } = synth(() => ({
      machine: (scope, request) => {
        new DataResource(scope, 'disk', { lifecycle: { createBeforeDestroy: false, ignoreChanges: ['input'] } });
        return server(scope, request);
      },
    }));
    const [vm, disk, ...rest] = resource.quorate_generation.b.resources;
    expect([vm, disk, rest]).toEqual([expect.stringContaining('_b_vm_'), expect.stringContaining('_b_disk_'), []]);
    for (const address of [vm, disk]) {
      expect(resource.terraform_data[address.split('.')[1]].lifecycle).toEqual({
        create_before_destroy: true,
        ignore_changes: 'all',
        replace_triggered_by: ['quorate_generation.b.id'],
      });
      expect(resource.quorate_stock_machine.b.depends_on).toContain(address);
    }
  });

  it('count values from outside by their value, and those of their own generation by their text', () => {
    const { locals } = synth((stack) => {
      const size = new TerraformVariable(stack, 'size', {}).stringValue;
      return {
        machine: (scope, { userData }) => {
          const disk = new DataResource(scope, 'disk', {});
          const vm = new DataResource(scope, 'vm', { input: { size, disk: disk.id, data: Fn.base64encode(userData) } });
          vm.addOverride('input.late', 'too');
          vm.addOverride('dynamic.card', { for_each: '${var.size}', content: { id: '${card.value}' } });
          return { resource: vm, address: '10.0.0.1' };
        },
      };
    });
    expect(Object.values(locals.quorate_machine_a.resources)).toContainEqual({
      input: {
        size: '${var.size}',
        disk: expect.stringMatching(/^\{terraform_data\.vault_a_disk_\w+\.id\}$/),
        data: '{base64encode(quorate_generation.a.user_data)}',
        late: 'too',
      },
      dynamic: { card: { for_each: '${var.size}', content: { id: '{card.value}' } } },
    });
  });

  it('admit private networks only, unless the stack names others', () => {
    const { identity } = synth(() => ({ operators: ['203.0.113.7/32'] })).resource.quorate_stock_machine.a;
    expect(identity).toMatch(/"operators" = \["203\.0\.113\.7\/32"\], "members" = \["10\.0\.0\.0\/8", /);
  });
});

describe('a stack is refused', () => {
  const outside: (stack: TerraformStack) => Partial<Props> = (stack) => {
    const resource = new DataResource(stack, 'vm', {});
    return { machine: () => ({ resource, address: '10.0.0.1' }) };
  };
  const withOwn = (declare: (scope: Construct) => unknown) => (): Partial<Props> => ({
    machine: (scope, request) => {
      declare(scope);
      return server(scope, request);
    },
  });

  it.each<[string, (stack: TerraformStack) => object, RegExp]>([
    ['without zones', () => ({ zones: [] }), /1 or more zones/],
    ['with a text as entry', () => ({ entry: 'vault.example.com' }), /Entry\.at/],
    ['with an address as network', () => ({ members: ['10.0.0.1'] }), /members lists networks like/],
    ['without operators', () => ({ operators: [] }), /operators lists networks like/],
    ['whose callback returns nothing', () => ({ machine: () => undefined }), /return \{ resource: vm, address/],
    ['whose server is outside of its scope', outside, /is not in the scope/],
    [
      'with a module',
      withOwn((scope) => new TerraformHclModule(scope, 'm', { source: 'acme/server/any' })),
      /is a module/,
    ],
    [
      'that replaces a server by itself',
      withOwn((scope) => new DataResource(scope, 'd', { lifecycle: { replaceTriggeredBy: ['a.b'] } })),
      /would replace a server without its node/,
    ],
  ])('%s', (_, platform, message) => {
    expect(() => synth(platform)).toThrow(message);
  });

  it('without custody, with the seal server of labs, or with a base', () => {
    expect(() => synth(undefined, { custody: undefined })).toThrow(/specify who holds the shares/);
    expect(() => synth(undefined, { seal: Seal.transit() })).toThrow(/only works on the local platform/);
    const image = { base: { path: 'base.tar', sha256: 'a'.repeat(64) } };
    expect(() => synth(undefined, { image })).toThrow(/expected no image\.base/);
  });
});
