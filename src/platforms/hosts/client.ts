import type { Duplex } from 'node:stream';
import { type AgentChannel, connectDirectly, SshPool, tunnelChannel } from '../../channel/index.js';
import { type MachineState, OpStateStore } from '../../cluster/index.js';
import { type HostedNode, isAbsent, nodesOnHost } from '../../drivers/index.js';
import {
  AGENT_SOCKET,
  endOfLog,
  type HostsSite,
  hasCode,
  hasPortBlock,
  ipOf,
  listenerOf,
  MACHINE_USERS,
  type Problem,
  QuorateError,
  reasonOf,
  type StatusReport,
  servicesLayout,
} from '../../schema/index.js';
import { entryAsBalancer, type Health, healthAt, silenceOf } from '../ask-agent.js';
import type { Faults, Hosting, ListedMachine, PlatformClient } from '../client.js';
import type { EnrolledMachine, MachineRegistry } from '../machine-registry.js';
import type { ClientOwner } from '../platform.js';
import { hostingOf } from './hosting.js';
import { listens, ReachabilityCache } from './reachability.js';
import { loginRefusal, misplaced, notExecutable, notStarting, onlySshFails } from './refusals.js';
import { hasAddress, Servers } from './servers.js';
import { Tunnels } from './tunnels.js';

/** A machine boots in a second, and in minutes on an emulated processor. */
const AGENT_MS = 300_000;
const ANSWER_MS = 5_000;
const DIRECT_MS = 1_000;
const POLL_MS = 100;
const LOG_LINES = 15;
/** While a machine boots, its host is asked at this interval whether it has failed. */
const FAILED_MS = 10_000;

/** The result of one poll of a machine. */
interface Sighting {
  readonly state: MachineState;
  /** Whether that is all that silence allows to say. @default false */
  readonly isSilent?: boolean;
  readonly refusal?: Problem | undefined;
}

/** Machines in servers that exist. The store lists them, their hosts say whether they run, SSH reaches their agents. */
export class HostsClient implements PlatformClient {
  readonly dialEngine: PlatformClient['dialEngine'];
  /** `quorate_hosted_machine` starts a machine that is off. */
  readonly start = null;
  readonly hosting: Hosting;
  readonly faults: Faults;
  readonly #registry: MachineRegistry;
  readonly #servers: Servers;
  readonly #tunnels: Tunnels;
  readonly #refusals = new Map<string, Problem>();
  readonly #pool = new SshPool();
  readonly #sightings = new ReachabilityCache();

  constructor(
    private readonly owner: ClientOwner,
    { services }: HostsSite,
  ) {
    this.#servers = new Servers(owner);
    this.#registry = this.#servers.registry;
    this.#tunnels = new Tunnels(this.#servers);
    this.dialEngine = services ? (address, slowness) => this.#dial(listenerOf(address, 'api'), slowness) : null;
    const start = async (id: string, signal?: AbortSignal) => {
      await this.#change(id, (machine) => machine.start(), signal);
      await this.meet(id, signal);
    };
    this.hosting = hostingOf(owner, this.#servers, start);
    this.faults = {
      cutPower: (id) => this.#change(id, (machine) => machine.stop({ power: true })),
      reboot: (id) => this.#change(id, (machine) => machine.stop({ power: false })).then(() => start(id)),
      start,
      cutOff: noPartition,
      reconnect: noPartition,
    };
  }

  static async open(owner: ClientOwner, site: HostsSite): Promise<HostsClient> {
    const client = new HostsClient(owner, site);
    // Containers are reached without a login to their hosts.
    if (site.services) await client.#servers.logInFirst();
    return client;
  }

  async machines(): Promise<readonly ListedMachine[]> {
    return (await this.#registry.all()).filter(({ released }) => !released).map(listed);
  }

  async machine(id: string): Promise<ListedMachine | null> {
    const machine = await this.#registry.get(id);
    return machine && !machine.released ? listed(machine) : null;
  }

  async state(id: string): Promise<MachineState> {
    const machine = this.#registry.recent((one) => one.id === id) ?? (await this.#registry.get(id));
    if (machine === undefined) return 'unknown';
    // Whatever answers on its address is another machine.
    if (machine.phase !== 'started') return machine.phase === 'waiting' ? 'stopped' : 'gone';
    return await this.#sightings.of(id, () => this.#poll(machine));
  }

  refusal(id: string): Problem | undefined {
    return this.#refusals.get(id);
  }

  async channel(id: string): Promise<AgentChannel> {
    const machine = this.#registry.recent((one) => one.id === id) ?? (await this.#servers.known(id));
    if (hasPortBlock(machine.address)) return tunnelChannel(() => this.#tunnels.to(machine), this.#socketOf(machine));
    const { address: host, host_key: hostKey } = machine;
    const target = { host, user: MACHINE_USERS.operator, privateKey: await this.owner.sshKey(), hostKey };
    return this.#pool.channel(target, AGENT_SOCKET);
  }

  /** A container's host key is known already: it was read on its host, before the first boot. */
  async meet(id: string, signal?: AbortSignal): Promise<void> {
    const machine = await this.#servers.known(id);
    let asked = Date.now();
    const hasFailed = async () => {
      if (Date.now() - asked < FAILED_MS) return false;
      asked = Date.now();
      return (
        (await this.#servers.node(machine, (node) => node.state(), { signal }).catch(() => 'running')) !== 'running'
      );
    };
    const waiting = { deadlineMs: AGENT_MS, intervalMs: POLL_MS, signal };
    const reason = await silenceOf(await this.channel(id), waiting, hasFailed);
    if (reason === null) return;
    const written = await this.#servers.node(machine, (node) => node.journal(LOG_LINES), { signal }).catch(reasonOf);
    throw new QuorateError(
      'QRT-MACHINE-START',
      `the agent of ${id} in ${machine.instance} does not answer: ${reason}. End of its journal:\n${written}`,
      hasPortBlock(machine.address)
        ? `Correct what the journal reports, and deploy again. \`quorate doctor ${this.owner.name}\` checks the server.`
        : "If it has booted: this host has to be in `operators` and must not be the host itself, and the host's network has to allow additional MAC addresses. Then deploy again.",
    );
  }

  async logs(id: string, lines: number, signal?: AbortSignal) {
    const machine = await this.#servers.known(id);
    const read = (node: HostedNode) => Promise.all([node.journal(lines), node.engineLog(lines)]);
    const [journal, engine] = await this.#servers.node(machine, read, { signal });
    const logs = [
      { source: hasPortBlock(machine.address) ? 'agent' : 'console', text: endOfLog(journal, lines) },
      { source: 'engine', text: endOfLog(engine, lines) },
    ] as const;
    return logs.filter(({ text }) => text !== '');
  }

  async auditFile(id: string, name: string, signal?: AbortSignal): Promise<Buffer> {
    return await this.#servers.node(await this.#servers.known(id), (node) => node.auditFile(name), { signal });
  }

  async claim(id: string): Promise<void> {
    await this.#registry.change(id, { claimed: true, phase: 'started' });
  }

  async abandon(): Promise<void> {
    // Nothing protects a machine from its end but the guard of `quorate_hosted_machine`.
  }

  async release(id: string): Promise<void> {
    await this.#registry.change(id, { released: true });
  }

  async disown(id: string): Promise<void> {
    await this.#registry.change(id, { claimed: false });
  }

  async mark(id: string, identity: string): Promise<void> {
    const machine = await this.#servers.known(id);
    if (machine.identity === identity) return;
    await this.#servers.node(machine, (node) => node.mark(identity));
    await this.#registry.change(id, { identity });
  }

  async unrecorded(): Promise<readonly string[]> {
    const { name } = this.owner;
    const registry = await this.#registry.all();
    const hosts = new Map(registry.flatMap(({ host, released }) => (host && !released ? [[host.address, host]] : [])));
    const listed = [...hosts.values()].map((host) =>
      this.#servers.logIn(host, nodesOnHost, { signal: AbortSignal.timeout(ANSWER_MS) }).catch(() => []),
    );
    const own = (await Promise.all(listed)).flat().filter(({ environment }) => environment === name);
    return own.map(({ id }) => id).filter((id) => registry.every((machine) => machine.id !== id));
  }

  /** A machine that Terraform's state has stays listed, as gone, until Terraform releases it. */
  async sweep(id: string): Promise<void> {
    const { claimed } = await this.#servers.known(id);
    await this.hosting.wipe(id);
    if (!claimed) await this.release(id);
  }

  async targets(): Promise<ReadonlyMap<string, Health>> {
    const dial = this.#dial.bind(this);
    const observe = async ({ id, address }: ListedMachine): Promise<[string, Health]> => [
      id,
      ((await this.state(id)) === 'running' &&
        (await healthAt(address, ANSWER_MS, undefined, hasPortBlock(address) ? dial : undefined))) ||
        'unhealthy',
    ];
    return new Map(await Promise.all((await this.machines()).map(observe)));
  }

  async balancer(): Promise<StatusReport['load_balancer']> {
    return await entryAsBalancer(this.owner.store, () => this.targets());
  }

  async #change(id: string, work: (node: HostedNode) => Promise<void>, signal?: AbortSignal): Promise<void> {
    const machine = await this.#servers.known(id);
    await this.#servers.node(machine, work, { signal, patient: true });
    this.#sightings.forget(id);
    this.#tunnels.forgive(machine);
  }

  /** Its state, and whether that is all that silence allows to say. */
  async #poll(machine: EnrolledMachine): Promise<readonly [MachineState, silent: boolean]> {
    const { state, isSilent = false, refusal } = await this.#observe(machine);
    if (refusal) this.#refusals.set(machine.id, refusal);
    else this.#refusals.delete(machine.id);
    return [state, isSilent];
  }

  async #observe(machine: EnrolledMachine): Promise<Sighting> {
    const { id, address } = machine;
    const failure = hasPortBlock(address) ? await this.#failureOf(machine) : !(await listens(address));
    if (!failure) return { state: 'running' };
    // Plans and monitors may have a route to the nodes, and no login.
    if (isAbsent(failure) && (await healthAt(address, DIRECT_MS, id)))
      return {
        state: 'running',
        isSilent: true,
        refusal: (await this.#refusalIn(failure, machine)) ?? onlySshFails(machine),
      };
    // A silent host proves nothing (law 9), but the operator's word does.
    if ((await new OpStateStore(this.owner.store).read()).declaredLost.includes(id))
      return { state: 'stopped', isSilent: true };
    const silence = async (error: unknown): Promise<Sighting> => ({
      ...{ state: 'unknown', isSilent: true },
      refusal: await this.#refusalIn(error, machine),
    });
    return isAbsent(failure) ? await silence(failure) : await this.#askServer(machine, failure).catch(silence);
  }

  /** What the server says of a node whose agent does not answer. @throws QuorateError of the login, `QRT-HOST-DISK` */
  async #askServer(machine: EnrolledMachine, failure: unknown): Promise<Sighting> {
    const { name } = this.owner;
    const state = await this.#servers.node(machine, (node) => node.state());
    if (state === 'gone') {
      const { strays = [] } = machine.host ? await this.hosting.examine(machine.host) : {};
      const other = strays.find(({ kind }) => kind === 'misplaced');
      return other ? { state: 'unknown', refusal: misplaced(machine, other) } : { state };
    }
    if (/bin\/node: (Permission denied|Operation not permitted)/.test(reasonOf(failure)))
      return { state, refusal: notExecutable(machine, reasonOf(failure), name) };
    if (state !== 'unknown') return { state };
    const journal = await this.#servers.node(machine, (node) => node.journal(2 * LOG_LINES));
    return { state, refusal: notStarting(machine, journal, name) };
  }

  async #refusalIn(error: unknown, machine: EnrolledMachine): Promise<Problem | undefined> {
    const isAnswer = hasCode(error, 'QRT-HOST-DISK', 'QRT-HOST-SUDO', 'QRT-HOST-COMMAND') || isAbsent(error);
    if (!isAnswer || error.code === 'QRT-HOST-UNREACHABLE') return undefined;
    return loginRefusal(error, machine, await this.#servers.nodes());
  }

  /** Why its agent's socket accepts no connection; null if it does. */
  async #failureOf(machine: EnrolledMachine): Promise<unknown> {
    try {
      const tunnel = await this.#tunnels.to(machine);
      (await tunnel.connect(this.#socketOf(machine), AbortSignal.timeout(ANSWER_MS))).destroy();
      return null;
    } catch (error) {
      return error;
    }
  }

  #socketOf({ id }: EnrolledMachine): string {
    return `${servicesLayout(`${this.owner.name}-${id}`).run}${AGENT_SOCKET}`;
  }

  /** Connects to a port of a server through its tunnel, or directly if there is no login to it. */
  async #dial({ host, port }: { readonly host: string; readonly port: number }, slowness = 1): Promise<Duplex> {
    const isThere = (one: EnrolledMachine) => hasAddress(one) && ipOf(one.address) === host;
    const machine = this.#registry.recent(isThere) ?? (await this.#registry.all()).find(isThere);
    const tunnel = machine && (await this.#tunnels.to(machine).catch(() => undefined));
    const limitMs = ANSWER_MS * slowness;
    if (!tunnel) return await connectDirectly(host, port, limitMs);
    return await tunnel.connect({ host, port }, AbortSignal.timeout(limitMs));
  }
}

function listed({ id, slot, zone, image, address, claimed, instance, host, phase }: EnrolledMachine): ListedMachine {
  const about = { id, slot, zone, image, address, claimed };
  const waits = phase === 'waiting';
  // One that waits has no data yet, and asking it for snapshots would reach the machine that has its address.
  return { ...about, role: 'member', ownDisk: !waits, host: host?.address ?? instance, waits };
}

async function noPartition(): Promise<never> {
  throw new QuorateError(
    'QRT-NO-FAULTS',
    'drills cannot cut the network of a host: Quorate does not change its firewall',
    'Run that drill on the local platform.',
  );
}
