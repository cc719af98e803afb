// Plans between two versions of a stack, for platforms on which a test cannot afford to deploy the first one.
import { isDeepStrictEqual } from 'node:util';
import { TerraformStack } from 'cdktf';
import { Custody, Engine, HaCluster, type HaClusterProps, Platform } from '../../../src/constructs/index.js';
import type { Json } from '../clouds/front.js';
import { synthesise } from '../stacks/synth.js';
import { syntheticPlan } from './plans.js';

/** The values of a stack's resources, by address. */
export type Resources = Readonly<Record<string, unknown>>;

export function planBetween(old: Resources, next: Resources) {
  return syntheticPlan(
    Object.keys({ ...old, ...next }).map((address) => {
      const [before, after] = [old[address], next[address]];
      const action = !before ? 'create' : !after ? 'delete' : isDeepStrictEqual(before, after) ? 'no-op' : 'update';
      return { address, before, after, actions: [action] };
    }),
  );
}

/** Synthesizes a stack, and evaluates the few expressions in which options reach Quorate's resources. */
export function resourcesOf(assets: string, props: Partial<HaClusterProps>, id = 'vault'): Resources {
  const { blocks, text } = synthesise(assets, (app) => {
    const stack = new TerraformStack(app, 'prod');
    new HaCluster(stack, id, {
      engine: Engine.openbao('2.7.2'),
      platform: Platform.local(),
      custody: Custody.lab(),
      ...props,
    });
    return stack;
  });
  const all: Json = {};
  for (const { address, values } of blocks) {
    const { depends_on, lifecycle, for_each, count, provider, ...attributes } = values;
    if (count !== 0) all[address] = attributes;
  }
  const cluster = all['quorate_cluster.cluster'];
  const zones = blocks.find(({ type }) => type === 'quorate_machine')?.values['for_each'] ?? {};
  cluster.members = Object.fromEntries(Object.entries(zones).map(([slot, zone]) => [slot, { zone }]));
  const hosts = JSON.parse(text).locals?.quorate_hosts;
  if (hosts) {
    const [{ login, node_addresses, gateway, listener, address: host }] = hosts;
    Object.assign(all['quorate_hosted_machine.machines'], { login, node_addresses, gateway, listener, host });
    cluster.hosts = { ...hosts };
  }
  for (const values of Object.values<Json>(all)) {
    if (typeof values.identity === 'string')
      values.identity = `{"access":${/"access" = (\{.*?\})/.exec(values.identity)?.[1]?.replaceAll('" = ', '":')}}`;
    if (values.disk?.size) values.disk_size = values.disk.size;
  }
  return all;
}
