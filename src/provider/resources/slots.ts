import { isDeepStrictEqual } from 'node:util';
import type { Environment } from '../../environment/index.js';
import { quorateSlots, type StateOf } from '../../schema/resources/index.js';
import { defineResource } from '../deployment.js';
import { assignSlots, type ListedHost, type SlotHolder } from '../host-slots.js';
import { isWhollyKnown } from '../protocol/index.js';

type State = StateOf<(typeof quorateSlots)['attributes']>;

/** Exists in Terraform's state only. The plan assigns the slots, because they are the keys of the machines. */
export const slots = defineResource(quorateSlots).handledBy({
  plan: async ({ prior, config: { environment, hosts }, provider, set, error }) => {
    if (typeof environment !== 'string' || !isKnown(hosts)) {
      return error(
        'the environment and the hosts have to be known when Terraform plans',
        'Write them into the configuration, or create the resources that they come from in an earlier apply.',
      );
    }
    if (prior === null) set('id', environment);
    else if (isDeepStrictEqual(byAddress(prior.hosts), byAddress(hosts))) return set('hosts', prior.hosts);
    set('by_address', assignSlots(hosts, recordedIn(prior), await runningIn(provider.environment(environment))));
  },
  create: async () => ({}),
  update: async () => ({}),
  read: async () => ({}),
  delete: async () => undefined,
});

function isKnown(hosts: unknown): hosts is readonly ListedHost[] {
  return isWhollyKnown(hosts);
}

function byAddress(hosts: readonly ListedHost[]): Record<string, ListedHost> {
  return Object.fromEntries(hosts.map((host) => [host.address, host]));
}

function recordedIn(prior: State | null): readonly SlotHolder[] {
  return prior?.hosts.map((host) => ({ ...host, slot: prior.by_address[host.address] ?? '' })) ?? [];
}

async function runningIn({ site }: Environment): Promise<readonly SlotHolder[]> {
  const machines = await (await site()).machines();
  return machines.flatMap(({ host, slot, address }) =>
    host ? [{ address: host, slot, node_addresses: [address] }] : [],
  );
}
