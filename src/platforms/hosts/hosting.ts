import { OpStateStore, readSpec } from '../../cluster/index.js';
import {
  allowlistRisk,
  assertDiskReady,
  assertHostReady,
  assertNotServed,
  EarlyUpload,
  type HostShell,
  isAbsent,
  type NodeOnHost,
  newMachineId,
  nodesOnHost,
  readFirewall,
  readInventory,
  ServerSystem,
  ServicesNode,
} from '../../drivers/index.js';
import { filterNetworks } from '../../image/index.js';
import { hasTerminal, shared } from '../../lib/index.js';
import { hasCode, hasPortBlock, identityDocument, ipOf, QuorateError, reasonOf } from '../../schema/index.js';
import { missingStore, outdatedStore, readIdentity } from '../../state/index.js';
import type { HostAddresses, HostedRequest, Hosting } from '../client.js';
import { type EnrolledMachine, hasRecordOf } from '../machine-registry.js';
import type { ClientOwner } from '../platform.js';
import { imageFileOf } from './compressed.js';
import { examine, repair } from './examine.js';
import { prepareContainer, prepareServices } from './install.js';
import { admitServers, assertConnected, lacksMembers } from './members.js';
import { assertServerCertificate } from './server-certificate.js';
import type { Servers } from './servers.js';

/** Makes machines in hosts and removes them. The store has a machine before its host has more than a directory of it. */
export function hostingOf(owner: ClientOwner, servers: Servers, boot: Hosting['start']): Hosting {
  const { environment, registry } = servers;
  const lost = async () => (await new OpStateStore(owner.store).read()).declaredLost;
  // The release of the last machine ends the dissolution, and deletes the spec.
  const isDestroyed = async () =>
    (await new OpStateStore(owner.store).read()).dissolved || !(await readSpec(owner.store));

  async function start(id: string, signal?: AbortSignal): Promise<void> {
    await admitServers(servers, await lost(), signal);
    await boot(id, signal);
  }

  /** @throws QuorateError `QRT-HOST-DISK`, unless the operator has declared the node lost */
  async function assertMounted(shell: HostShell, node: Pick<EnrolledMachine, 'id' | 'address'>): Promise<void> {
    if (!(await lost()).includes(node.id)) await servers.nodeIn(shell, node).state();
  }

  async function wipeIn(shell: HostShell, node: Pick<EnrolledMachine, 'id' | 'address'>): Promise<void> {
    await assertMounted(shell, node);
    await servers.nodeIn(shell, node).wipe();
    await registry.change(node.id, { phase: 'wiped' });
  }

  /** Machines that left the cluster while their host did not answer. */
  const leftBehind = async () => (await registry.all()).filter(({ released, phase }) => released && phase !== 'wiped');

  async function endReuse(machines: readonly EnrolledMachine[]): Promise<void> {
    for (const { id, unsaved } of machines) if (unsaved) await registry.change(id, { unsaved: undefined });
  }

  async function make(shell: HostShell, request: HostedRequest): Promise<string> {
    const { host, slot, zone, image, address, waits, progress } = request;
    await assertNoOtherNodes(shell, owner, request.addresses ?? { nodes: [address], virtual: undefined });
    const isHere = (machine: EnrolledMachine) =>
      [machine.instance, machine.host?.address].includes(host.address) ||
      (hasPortBlock(address) && ipOf(machine.address) === ipOf(address));
    const nodes = await servers.nodes();
    // Mounting the disk would hide a node that was created without it.
    for (const machine of nodes.filter(isHere)) await assertMounted(shell, machine);
    for (const machine of (await leftBehind()).filter(isHere)) {
      await wipeIn(shell, machine);
      progress(`machine ${machine.id} was left on ${host.address} with old data, and is wiped`);
    }
    const id = newMachineId({ role: 'member', slot });
    const seedData = { ...request.seed, environment, role: 'member', slot, zone, image, address, machine_id: id };
    const identity = identityDocument.parse(seedData);
    const { port, loopback_listener: loopback } = identity.services ?? {};
    const needs = { architecture: request.architecture, addresses: [address], port, loopbackPort: loopback?.port };
    await assertHostReady(shell, needs, waits ? null : address);
    const listener = identity.services?.listener;
    if (listener) await assertServerCertificate(shell, { address, listener, expected: request.client_tls ?? null });
    const prepared = await (hasPortBlock(address) ? prepareServices : prepareContainer)(shell, identity, request);
    const about = { id, instance: host.address, slot, zone, image, address, host_key: prepared.hostKey, host };
    // Terraform may keep the slot's earlier machine as one that it has yet to destroy.
    await endReuse(nodes.filter((machine) => machine.slot === slot));
    const phase = waits ? 'waiting' : 'started';
    await registry.add({
      ...about,
      pinned_at: new Date().toISOString(),
      claimed: waits,
      released: false,
      phase,
      unsaved: request.declaration,
    });
    try {
      if (hasPortBlock(address)) await assertConnected(servers, shell, id, await lost(), needs.port);
      await prepared.complete();
      if (!waits) await start(id, request.signal);
      return id;
    } catch (error) {
      await registry.change(id, { released: true });
      await wipeIn(shell, about).catch(() => undefined);
      throw await withAllowlist(shell, environment, error);
    }
  }

  async function wipe(machine: EnrolledMachine, signal?: AbortSignal): Promise<void> {
    const { id, host, phase } = machine;
    if (host === undefined || phase === 'wiped') return;
    const begin = async () => {
      await servers.shell(machine, (shell) => wipeIn(shell, machine), { signal, patient: true });
      if (!(await isDestroyed())) return;
      // A destroy also takes the earlier nodes that a reverted server has brought back.
      const strays = (await examine(servers, host, { signal })).strays.filter(({ kind }) => kind === 'earlier');
      if (strays.length > 0) await repair(servers, { host, strays, misowned: [] }, signal);
    };
    // Terraform destroys the machines of all slots at once, and each of them tidies up.
    await shared(`wipe of ${environment} ${id}`, begin);
  }

  return {
    start,
    assertFree: (host, addresses, signal) =>
      servers.logIn(host, (shell) => assertNoOtherNodes(shell, owner, addresses), { signal }),
    assertNotServed: (host, port, signal) =>
      servers.logIn(host, (shell) => assertNotServed(shell, port, owner.name), { signal }),
    assertDiskReady: (host, addresses, signal) =>
      servers.logIn(host, (shell) => assertDiskReady(shell, addresses.some(hasPortBlock)), { signal }),
    examine: (host, way) => examine(servers, host, way),
    repair: (findings, signal) => repair(servers, findings, signal),
    firewall: (host, signal) => servers.logIn(host, readFirewall, { signal }),
    assertCertificate: (host, server, signal) =>
      servers.logIn(host, (shell) => assertServerCertificate(shell, server), { signal }),
    create: (request) =>
      servers.logIn(request.host, (shell) => make(shell, request), { signal: request.signal, patient: true }),
    holders: async () =>
      (await servers.nodes()).map(({ id, slot, address, instance, unsaved }) => ({
        id,
        slot,
        address,
        createdOn: instance,
        unsaved,
      })),
    markSaved: async () => endReuse(await servers.nodes()),
    isOn: async (id, host, signal) =>
      (await servers.logIn(host, nodesOnHost, { signal, patient: true })).some((node) => node.id === id),
    lacksMembers: async (id) => {
      const nodes = await servers.nodes();
      return nodes.some((machine) => machine.id === id && lacksMembers(machine, nodes));
    },
    onServer: async (id, work, signal) => {
      const machine = await servers.known(id);
      const attempt = () => servers.shell(machine, (shell) => work(new ServerSystem(shell)), { signal });
      return await attempt().catch(async (error: unknown) => {
        // A reboot ends a login for which a password or a second factor was typed.
        if (!hasCode(error, 'QRT-HOST-LOGIN') || !hasTerminal()) throw error;
        await servers.logInFirst();
        return await attempt();
      });
    },
    uploadEarly: (host, programs) =>
      EarlyUpload.plan(environment, host.address, (upload) =>
        servers.logIn(host, async (shell) =>
          upload.send(
            shell,
            (await programs()).map((one) => imageFileOf(one)),
          ),
        ),
      ),
    takeRedirects: async (id, from) => {
      const machine = await servers.known(id);
      const take = (shell: HostShell) =>
        new ServicesNode(shell, { environment, id }).takeRedirects(from, machine.address);
      await servers.shell(machine, take, { patient: true });
    },
    admitNetworks: async (id, networks, signal) => {
      const admit = (shell: HostShell) =>
        new ServicesNode(shell, { environment, id }).admitNetworks(networks, filterNetworks(networks));
      await servers.shell(await servers.known(id), admit, { signal, patient: true });
    },
    retire: async (id, host, signal) => {
      await servers.logIn(host, (shell) => new ServicesNode(shell, { environment, id }).disable(), { signal });
      await registry.change(id, { host });
    },
    readdress: async (id, host, ip, signal) => {
      const { address } = await servers.known(id);
      const change = (shell: HostShell) => new ServicesNode(shell, { environment, id }).readdress(ipOf(address), ip);
      if (ipOf(address) !== ip) await servers.logIn(host, change, { signal, patient: true });
      await registry.change(id, { host, address: address.replace(ipOf(address), ip) });
    },
    logIn: async (id, host) => await registry.change(id, { host }),
    wipe: async (id) => {
      const machine = await registry.get(id);
      if (machine) await wipe(machine);
    },
    tidy: async (signal) => {
      const tried = (await leftBehind()).map(async (machine) => {
        try {
          await wipe(machine, signal);
          return [];
        } catch (error) {
          // Of a host that answers, any other error is one that the next deploy may get over.
          if (!isAbsent(error) && !hasCode(error, 'QRT-HOST-DISK')) throw error;
          return [{ id: machine.id, reason: error.message }];
        }
      });
      const left = (await Promise.all(tried)).flat();
      await admitServers(servers, await lost(), signal);
      return left;
    },
  };
}

/** fapolicyd leaves only "Operation not permitted" in the error of a node that it denies. */
async function withAllowlist(shell: HostShell, environment: string, error: unknown): Promise<unknown> {
  if (!/not permitted/i.test(reasonOf(error))) return error;
  const risk = await readInventory(shell, environment).then(allowlistRisk, () => null);
  if (risk === null) return error;
  return new QuorateError('QRT-HOST-UNFIT', `${reasonOf(error)}; ${risk.problem}`, risk.fix, { cause: error });
}

/**
 * Checks that a host has no node of this environment that its store does not list, and no node of another environment
 * on its addresses. Changes nothing.
 *
 * @throws QuorateError `QRT-STORE-MISSING`, `QRT-STORE-OUTDATED` or `QRT-ADDRESS-IN-USE`; also those of the login
 */
async function assertNoOtherNodes(
  shell: HostShell,
  owner: Pick<ClientOwner, 'name' | 'store'>,
  addresses: HostAddresses,
): Promise<void> {
  const { name, store } = owner;
  const host = shell.host.address;
  for (const node of await nodesOnHost(shell)) {
    if (node.environment === name) {
      if (await hasRecordOf(store, node.id)) continue;
      const isOurs = node.identity !== null && node.identity === (await readIdentity(store))?.id;
      const evidence = `${host} has its node ${node.id}`;
      const rebuild = `stop and restart no node, and run \`quorate adopt ${name} --in-place\``;
      const ifLost = hasPortBlock(node.address) ? rebuild : undefined;
      throw isOurs ? outdatedStore(owner, evidence) : missingStore(owner, evidence, ifLost);
    }
    const taken = takenBy(node, addresses);
    if (taken === undefined) continue;
    throw new QuorateError(
      'QRT-ADDRESS-IN-USE',
      `${taken} belongs to the environment ${node.environment}, whose node ${node.id} is on ${host}`,
      `Nothing was changed. To rename ${node.environment}, run \`quorate rename ${node.environment} ${name}\`. ${hasPortBlock(taken) ? 'A server runs the node of one environment on its own address: give a new environment other servers.' : 'A new environment needs its own `nodeAddresses` and its own virtual IP address.'}`,
    );
  }
}

function takenBy({ address, virtualIp }: NodeOnHost, { nodes, virtual }: HostAddresses): string | undefined {
  if (nodes.includes(address)) return address;
  return virtualIp === virtual ? virtual : undefined;
}
