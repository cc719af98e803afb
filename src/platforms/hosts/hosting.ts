import { dirname, join } from 'node:path';
import {
  assertHostFit,
  HostedMachine,
  HostShell,
  type NodeOnHost,
  newMachineId,
  nodesOnHost,
} from '../../drivers/index.js';
import { ROOT_FILE, readManifest } from '../../image/index.js';
import { type Host, identityDocument, QuorateError } from '../../schema/index.js';
import { missingStore, outdatedStore, readIdentity } from '../../state/index.js';
import { hasRecordOf, type Pin, type Pins } from '../pins.js';
import type { SiteOwner } from '../platform.js';
import type { HostAddresses, HostedOrder, Hosting } from '../site.js';

/** Makes machines in hosts and removes them. The store has a machine before its host has more than a key of it. */
export function hostingOf(owner: SiteOwner, pins: Pins, start: Hosting['start']): Hosting {
  const { name: environment, paths } = owner;
  const on = <T>(host: Host, signal: AbortSignal | undefined, work: (shell: HostShell) => Promise<T>) =>
    HostShell.on(host, { project: dirname(paths.root), signal, patient: true }, work);

  async function wipeIn(shell: HostShell, id: string): Promise<void> {
    await new HostedMachine(shell, { environment, id }).wipe();
    await pins.change(id, { phase: 'wiped' });
  }

  /** Machines that left the cluster while their host did not answer. */
  const leftBehind = async () => (await pins.all()).filter(({ released, phase }) => released && phase !== 'wiped');

  async function make(shell: HostShell, order: HostedOrder): Promise<string> {
    const { host, slot, zone, image, address, waits, progress } = order;
    await assertNoOtherNodes(shell, owner, order.addresses ?? { nodes: [address], virtual: undefined });
    for (const { id } of (await leftBehind()).filter(({ instance }) => instance === host.address)) {
      await wipeIn(shell, id);
      progress(`machine ${id} was left on ${host.address} with old data, and is wiped`);
    }
    const manifest = await readManifest(order.imagePath);
    await assertHostFit(shell, { architecture: order.architecture, addresses: [address] }, waits ? null : address);
    const id = newMachineId({ role: 'member', slot });
    const machine = new HostedMachine(shell, { environment, id });
    const told = { ...order.seed, environment, role: 'member', slot, zone, image, address, machine_id: id };
    const host_key = await machine.prepare(identityDocument.parse(told), order.gateway);
    const about = { id, instance: host.address, slot, zone, image, address, host_key, host };
    const phase = waits ? 'waiting' : 'started';
    await pins.add({ ...about, pinned_at: new Date().toISOString(), claimed: waits, released: false, phase });
    try {
      progress(
        `machine ${id}: ${host.address} gets its image of ${Math.round((manifest?.machine?.size ?? 0) / 1e6)} MB`,
      );
      await machine.receive(join(order.imagePath, ROOT_FILE), manifest?.files[ROOT_FILE] ?? '');
      if (!waits) await start(id, order.signal);
      return id;
    } catch (error) {
      await pins.change(id, { released: true });
      await wipeIn(shell, id).catch(() => undefined);
      throw error;
    }
  }

  /** Terraform destroys the machines of all slots at once, and each of them tidies up. */
  const wiping = new Map<string, Promise<void>>();

  async function wipe({ id, host, phase }: Pin, signal?: AbortSignal): Promise<void> {
    if (host === undefined || phase === 'wiped') return;
    const work = wiping.get(id) ?? on(host, signal, (shell) => wipeIn(shell, id)).finally(() => wiping.delete(id));
    wiping.set(id, work);
    await work;
  }

  return {
    start,
    assertFree: (host, addresses, signal) =>
      HostShell.on(host, { project: dirname(paths.root), signal }, (shell) =>
        assertNoOtherNodes(shell, owner, addresses),
      ),
    create: (order) => on(order.host, order.signal, (shell) => make(shell, order)),
    holders: async () =>
      (await pins.all())
        .filter(({ released, phase }) => !released && phase !== 'wiped')
        .map(({ id, slot, address }) => ({ id, slot, address })),
    logIn: async (id, host) => await pins.change(id, { host }),
    wipe: async (id) => {
      const pin = await pins.get(id);
      if (pin) await wipe(pin);
    },
    tidy: async (signal) => {
      const tried = (await leftBehind()).map(async (pin) => {
        try {
          await wipe(pin, signal);
          return [];
        } catch (error) {
          // Of a host that answers, any other error is one that the next deploy may get over.
          if (!(error instanceof QuorateError && ABSENT.includes(error.code))) throw error;
          return [{ id: pin.id, reason: error.message }];
        }
      });
      return (await Promise.all(tried)).flat();
    },
  };
}

/** Errors that say that the host is not there any more, or is another one now. */
const ABSENT = ['QRT-HOST-UNREACHABLE', 'QRT-HOST-KEY', 'QRT-HOST-UNKNOWN', 'QRT-HOST-LOGIN'];

/**
 * Checks that a host has no node of this environment that its store does not list, and no node of another environment
 * on its addresses. Changes nothing.
 *
 * @throws QuorateError `QRT-STORE-MISSING`, `QRT-STORE-OUTDATED` or `QRT-ADDRESS-IN-USE`; also those of the login
 */
async function assertNoOtherNodes(
  shell: HostShell,
  owner: Pick<SiteOwner, 'name' | 'store'>,
  addresses: HostAddresses,
): Promise<void> {
  const { name, store } = owner;
  const host = shell.host.address;
  for (const node of await nodesOnHost(shell)) {
    if (node.environment === name) {
      if (await hasRecordOf(store, node.id)) continue;
      const isOurs = node.identity !== null && node.identity === (await readIdentity(store))?.id;
      const evidence = `${host} has its node ${node.id}`;
      throw isOurs ? outdatedStore(owner, evidence) : missingStore(owner, evidence);
    }
    const taken = takenBy(node, addresses);
    if (taken === undefined) continue;
    throw new QuorateError(
      'QRT-ADDRESS-IN-USE',
      `${taken} belongs to the environment ${node.environment}, whose node ${node.id} is on ${host}`,
      `Nothing was changed. To rename ${node.environment}, run \`quorate rename ${node.environment} ${name}\`. A new environment needs its own \`nodeAddresses\` and its own virtual IP address.`,
    );
  }
}

function takenBy({ address, virtualIp }: NodeOnHost, { nodes, virtual }: HostAddresses): string | undefined {
  if (nodes.includes(address)) return address;
  return virtualIp === virtual ? virtual : undefined;
}
