import { isDeepStrictEqual } from 'node:util';
import type { Environment } from '../../environment/index.js';
import { isSecondary, NON_VOTER_SLOTS, QuorateError } from '../../schema/index.js';
import { quorateSlots, type StateOf } from '../../schema/resources/index.js';
import { defineResource } from '../deployment.js';
import type { PlanOf } from '../framework/index.js';
import { isKnownAs } from '../protocol/index.js';

const VOTER_SLOTS = [...'abcdefg'];

/** A server that a stack lists. */
export interface ListedHost {
  readonly address: string;
  readonly node_addresses: readonly string[];
  readonly follower: boolean;
}

/** A server that has a slot already. */
export interface SlotHolder extends Omit<ListedHost, 'follower'> {
  readonly slot: string;
}

type State = StateOf<(typeof quorateSlots)['attributes']>;

/** Exists in Terraform's state only. The plan assigns the slots, because they are the keys of the machines. */
export const slots = defineResource(quorateSlots).handledBy({
  plan: (ctx) => planSlots(ctx, (name) => runningIn(ctx.provider.environment(name))),
  create: async () => ({}),
  update: async () => ({}),
  read: async () => ({}),
  delete: async () => undefined,
});

/** @param machinesOf returns the machines that an environment's store has */
export async function planSlots(
  { prior, config: { environment, hosts }, set }: PlanOf<typeof quorateSlots>,
  machinesOf: (environment: string) => Promise<readonly SlotHolder[]>,
): Promise<void> {
  if (typeof environment !== 'string' || !isKnownAs<readonly ListedHost[]>(hosts)) {
    throw new QuorateError(
      'QRT-HOSTS-COMPUTED',
      'the environment and the hosts have to be known when Terraform plans',
      'Write them into the configuration, or create the resources that they come from in an earlier apply.',
    );
  }
  if (prior === null) set('id', environment);
  else if (isDeepStrictEqual(byAddress(prior.hosts), byAddress(hosts))) return set('hosts', prior.hosts);
  set('by_address', assignSlots(hosts, recordedIn(prior), await machinesOf(environment)));
}

function byAddress(hosts: readonly ListedHost[]): Record<string, ListedHost> {
  return Object.fromEntries(hosts.map((host) => [host.address, host]));
}

function recordedIn(prior: State | null): readonly SlotHolder[] {
  return prior?.hosts.map((host) => ({ ...host, slot: prior.by_address[host.address] ?? '' })) ?? [];
}

async function runningIn({ platformClient }: Environment): Promise<readonly SlotHolder[]> {
  const machines = await (await platformClient()).machines();
  return machines.flatMap(({ host, slot, address }) =>
    host ? [{ address: host, slot, node_addresses: [address] }] : [],
  );
}

/**
 * The slot of each host, by address. A host keeps the slot that it has. A new one takes that of a host that has left
 * the list, and so replaces it; otherwise the first unused one. Slots may have gaps afterwards.
 *
 * @param recorded the last assignment, from Terraform's state
 * @param running the machines in the store; they count for hosts that the state does not list
 * @throws Error when a site has more hosts than slots
 */
export function assignSlots(
  hosts: readonly ListedHost[],
  recorded: readonly SlotHolder[],
  running: readonly SlotHolder[],
): Record<string, string> {
  const assigned = [false, true].flatMap((nonVoter) => {
    const here = ({ slot }: SlotHolder) => isSecondary(slot) === nonVoter;
    const own = hosts.filter((host) => host.follower === nonVoter);
    return assignInSite(own, nonVoter ? NON_VOTER_SLOTS : VOTER_SLOTS, recorded.filter(here), running.filter(here));
  });
  return Object.fromEntries(assigned);
}

function assignInSite(
  hosts: readonly ListedHost[],
  slots: readonly string[],
  recorded: readonly SlotHolder[],
  running: readonly SlotHolder[],
): (readonly [address: string, slot: string])[] {
  if (hosts.length > slots.length)
    throw new Error(`A site has at most ${slots.length} hosts, received ${hosts.length}`);
  const known = [...recorded, ...running];
  const heldBy = (host: ListedHost, holders: readonly SlotHolder[]) =>
    holders.filter(({ address }) => address === host.address).map(({ slot }) => slot);
  const sharesAddress = (host: ListedHost, { node_addresses }: SlotHolder) =>
    node_addresses.some((address) => host.node_addresses.includes(address));
  /** The slots that a host may take, strongest claim first. */
  const claims: ((host: ListedHost) => readonly string[])[] = [
    (host) => heldBy(host, recorded),
    (host) => heldBy(host, running),
    // The same server under another name, or a successor that took over its node addresses.
    (host) => known.filter((holder) => sharesAddress(host, holder)).map(({ slot }) => slot),
    () => slots.filter((slot) => known.some((holder) => holder.slot === slot)),
    () => slots,
  ];
  const assigned = new Map<string, string>();
  for (const claim of claims) {
    for (const host of hosts) {
      const slot = claim(host).find((one) => ![...assigned.values()].includes(one));
      if (slot !== undefined && !assigned.has(host.address)) assigned.set(host.address, slot);
    }
  }
  return [...assigned];
}
