import { App, TerraformStack, TerraformVariable } from 'cdktf';
import { expect, test } from 'vitest';
import { Engine, HaCluster, Platform, Snapshots } from '../../../src/constructs/index.js';

function declare(props: (variable: TerraformVariable) => object) {
  const stack = new TerraformStack(new App(), 'prod');
  const usual = { engine: Engine.openbao('2.7.2'), platform: Platform.local() };
  new HaCluster(stack, 'vault', { ...usual, ...props(new TerraformVariable(stack, 'any', {})) });
  return stack.toTerraform().resource.quorate_cluster.cluster;
}

test.each<[string, Parameters<typeof declare>[0]]>([
  ['HaCluster: nodes', ({ numberValue }) => ({ nodes: numberValue })],
  ['HaCluster: port', ({ numberValue }) => ({ port: numberValue })],
  ['HaCluster: names', ({ listValue }) => ({ names: listValue })],
  ['HaCluster: followers.reads', ({ booleanValue }) => ({ followers: { zones: ['far'], reads: booleanValue } })],
  ['Engine.openbao: the argument', ({ stringValue }) => ({ engine: Engine.openbao(stringValue) })],
  ['Snapshots.every: the argument', ({ stringValue }) => ({ snapshots: Snapshots.every(stringValue) })],
])('a variable as %s is refused as being one', (option, props) => {
  expect(() => declare(props)).toThrow(new RegExp(`^${option} must be known at synthesis`));
});

test('an option that Terraform can resolve still takes a variable', () => {
  expect(declare(({ booleanValue }) => ({ ui: booleanValue })).settings.ui).toBe('${var.any}');
});
