// Recognizes nodes that a server has although the store does not expect them there. Pure.
import type { Inventory } from '../../drivers/index.js';
import { type Host, hasPortBlock, ipOf } from '../../schema/index.js';
import type { Stray } from '../client.js';
import type { EnrolledMachine } from '../machine-registry.js';
import { hasAddress, type Servers } from './servers.js';

/** What a login has found. */
export interface Survey {
  readonly host: Host;
  readonly inventory: Inventory;
}

/** They have to be read before the servers: a node that is wiped in between would look like a stray. */
type Records = Awaited<ReturnType<Servers['records']>>;

/** The current nodes of other servers whose files this one has. A server that was renamed keeps its slot. */
export function visitorsOn({ host, inventory }: Survey, machines: readonly EnrolledMachine[]): EnrolledMachine[] {
  const current = machines.filter(hasAddress);
  const slots = current.filter((machine) => machine.host?.address === host.address).map(({ slot }) => slot);
  return current.filter(({ id, slot }) => !slots.includes(slot) && inventory.nodes.some((node) => node.id === id));
}

/** @param others the servers of its {@link visitorsOn}, as far as they answer */
export function straysOn(survey: Survey, others: readonly Survey[], { machines, identity }: Records): Stray[] {
  const { host, inventory } = survey;
  const strayOf = (kind: Stray['kind'], { id, address }: Pick<Stray, 'id' | 'address'>): Stray => ({
    ...{ kind, id, address, host },
    hasData: inventory.withData.includes(id),
  });
  const isHere = (id: string) => inventory.units.includes(id) || inventory.nodes.some((node) => node.id === id);
  // A deploy wipes a released node on its own server anyway.
  const earlier = machines.filter(
    (machine) => machine.phase === 'wiped' || (machine.released && machine.host?.address !== host.address),
  );
  const unrecorded = inventory.nodes.filter(
    (node) => identity !== null && node.identity === identity && machines.every(({ id }) => id !== node.id),
  );
  return [
    ...earlier.filter(({ id }) => isHere(id)).map((machine) => strayOf('earlier', machine)),
    ...unrecorded.map((node) => strayOf('unrecorded', node)),
    ...visitorsOn(survey, machines).map((machine) => ({
      ...strayOf(isCopy(machine, survey, others) ? 'copy' : 'misplaced', machine),
      home: machine.host?.address,
    })),
  ];
}

/** Only if the original was seen on its own server, and that is certainly another one: two names may lead to the same. */
function isCopy({ id, address, host }: EnrolledMachine, { inventory }: Survey, others: readonly Survey[]): boolean {
  const home = others.find((other) => other.host.address === host?.address)?.inventory;
  if (!home?.nodes.some((node) => node.id === id)) return false;
  if (!hasPortBlock(address)) return home.bootId !== inventory.bootId;
  return home.addresses.includes(ipOf(address)) && !inventory.addresses.includes(ipOf(address));
}
