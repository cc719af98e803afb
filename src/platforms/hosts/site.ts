import { dirname } from 'node:path';
import { type AgentChannel, SshPool } from '../../channel/index.js';
import { FactsStore, type MachineState } from '../../cluster/index.js';
import { HostedMachine, HostShell, nodesOnHost } from '../../drivers/index.js';
import { AGENT_SOCKET, MACHINE_USERS, QuorateError, reasonOf, type StatusReport } from '../../schema/index.js';
import { entryAsBalancer, type Health, healthAt, silenceOf } from '../ask-agent.js';
import { type Pin, Pins } from '../pins.js';
import type { SiteOwner } from '../platform.js';
import type { Faults } from '../site.js';
import { type Hosting, type ListedMachine, noMachine, type Site } from '../site.js';
import { hostingOf } from './hosting.js';
import { listens, Sightings } from './reachability.js';

/** A machine boots in a second, and in minutes on an emulated processor. */
const AGENT_MS = 300_000;
const ANSWER_MS = 5_000;
const POLL_MS = 250;
/** While a machine boots, its host is asked at this interval whether it has failed. */
const FAILED_MS = 10_000;

/** Machines in servers that exist. The store lists them, their hosts say whether they run, SSH reaches their agents. */
export class HostsSite implements Site {
  readonly dialEngine = null;
  /** `quorate_hosted_machine` starts a machine that is off. */
  readonly start = null;
  readonly hosting: Hosting;
  readonly faults: Faults;
  readonly #pins: Pins;
  readonly #pool = new SshPool();
  readonly #sightings = new Sightings();

  constructor(private readonly owner: SiteOwner) {
    this.#pins = new Pins(owner.store);
    const start = async (id: string, signal?: AbortSignal) => {
      await this.#change(id, (machine) => machine.start(), signal);
      await this.meet(id, signal);
    };
    this.hosting = hostingOf(owner, this.#pins, start);
    this.faults = {
      cutPower: (id) => this.#change(id, (machine) => machine.stop({ power: true })),
      reboot: (id) => this.#change(id, (machine) => machine.stop({ power: false })).then(() => start(id)),
      start,
      cutOff: noPartition,
      reconnect: noPartition,
    };
  }

  async machines(): Promise<readonly ListedMachine[]> {
    return (await this.#pins.all()).filter(({ released }) => !released).map(listed);
  }

  async machine(id: string): Promise<ListedMachine | null> {
    const pin = await this.#pins.get(id);
    return pin && !pin.released ? listed(pin) : null;
  }

  async state(id: string): Promise<MachineState> {
    const pin = await this.#pins.get(id);
    if (pin === undefined) return 'unknown';
    // Whatever answers on its address is another machine.
    if (pin.phase !== 'started') return pin.phase === 'waiting' ? 'stopped' : 'gone';
    return await this.#sightings.of(id, async () => {
      if (await listens(pin.address)) return ['running', false];
      // A silent host proves nothing (law 9), but the operator's word does.
      if ((await new FactsStore(this.owner.store).read()).declaredLost.includes(id)) return ['stopped', true];
      const state = await this.#on(pin, (machine) => machine.state()).catch(() => null);
      return [state ?? 'unknown', state === null];
    });
  }

  async channel(id: string): Promise<AgentChannel> {
    const { address: host, host_key: hostKey } = await this.#known(id);
    const target = { host, user: MACHINE_USERS.operator, privateKey: await this.owner.sshKey(), hostKey };
    return this.#pool.channel(target, AGENT_SOCKET);
  }

  /** The machine's host key is known already: it was read on its host, before the first boot. */
  async meet(id: string, signal?: AbortSignal): Promise<void> {
    const pin = await this.#known(id);
    let asked = Date.now();
    const hasFailed = async () => {
      if (Date.now() - asked < FAILED_MS) return false;
      asked = Date.now();
      return (await this.#on(pin, (machine) => machine.state(), signal).catch(() => 'running')) !== 'running';
    };
    const waiting = { deadlineMs: AGENT_MS, intervalMs: POLL_MS, signal };
    const reason = await silenceOf(await this.channel(id), waiting, hasFailed);
    if (reason === null) return;
    const written = await this.#on(pin, (machine) => machine.console(), signal).catch(reasonOf);
    throw new QuorateError(
      'QRT-MACHINE-START',
      `the agent of ${id} in ${pin.instance} does not answer: ${reason}. End of its console:\n${written}`,
      "If it has booted: this host has to be in `operators` and must not be the host itself, and the host's network has to allow additional MAC addresses. Then deploy again.",
    );
  }

  async claim(id: string): Promise<void> {
    await this.#pins.change(id, { claimed: true, phase: 'started' });
  }

  async abandon(): Promise<void> {
    // Nothing protects a machine from its end but the guard of `quorate_hosted_machine`.
  }

  async release(id: string): Promise<void> {
    await this.#pins.change(id, { released: true });
  }

  async disown(id: string): Promise<void> {
    await this.#pins.change(id, { claimed: false });
  }

  async mark(id: string, identity: string): Promise<void> {
    const pin = await this.#known(id);
    if (pin.identity === identity) return;
    await this.#on(pin, (machine) => machine.mark(identity));
    await this.#pins.change(id, { identity });
  }

  async unrecorded(): Promise<readonly string[]> {
    const { name, paths } = this.owner;
    const pins = await this.#pins.all();
    const hosts = new Map(pins.flatMap(({ host, released }) => (host && !released ? [[host.address, host]] : [])));
    const listed = [...hosts.values()].map((host) =>
      HostShell.on(host, { project: dirname(paths.root), signal: AbortSignal.timeout(ANSWER_MS) }, nodesOnHost).catch(
        () => [],
      ),
    );
    const own = (await Promise.all(listed)).flat().filter(({ environment }) => environment === name);
    return own.map(({ id }) => id).filter((id) => pins.every((pin) => pin.id !== id));
  }

  /** A machine that Terraform's state has stays listed, as gone, until Terraform releases it. */
  async sweep(id: string): Promise<void> {
    const { claimed } = await this.#known(id);
    await this.hosting.wipe(id);
    if (!claimed) await this.release(id);
  }

  async targets(): Promise<ReadonlyMap<string, Health>> {
    const look = async ({ id, address }: ListedMachine): Promise<[string, Health]> => [
      id,
      ((await this.state(id)) === 'running' && (await healthAt(address, ANSWER_MS))) || 'unhealthy',
    ];
    return new Map(await Promise.all((await this.machines()).map(look)));
  }

  async balancer(): Promise<StatusReport['load_balancer']> {
    return await entryAsBalancer(this.owner.store, await this.targets());
  }

  async #known(id: string): Promise<Pin> {
    const pin = await this.#pins.get(id);
    if (pin === undefined) throw noMachine(this.owner.name, id);
    return pin;
  }

  async #change(id: string, work: (machine: HostedMachine) => Promise<void>, signal?: AbortSignal): Promise<void> {
    await this.#on(await this.#known(id), work, signal, true);
    this.#sightings.forget(id);
  }

  async #on<T>(
    { id, host }: Pin,
    work: (machine: HostedMachine) => Promise<T>,
    signal?: AbortSignal,
    patient = false,
  ): Promise<T> {
    const { name: environment, paths } = this.owner;
    if (host === undefined) throw noMachine(environment, id);
    const way = { project: dirname(paths.root), signal, patient };
    return await HostShell.on(host, way, (shell) => work(new HostedMachine(shell, { environment, id })));
  }
}

function listed({ id, slot, zone, image, address, claimed, instance, phase }: Pin): ListedMachine {
  const about = { id, slot, zone, image, address, claimed };
  const waits = phase === 'waiting';
  // One that waits has no data yet, and asking it for snapshots would reach the machine that has its address.
  return { ...about, role: 'member', ownDisk: !waits, host: instance, waits };
}

async function noPartition(): Promise<never> {
  throw new QuorateError(
    'QRT-NO-FAULTS',
    'drills cannot cut the network of a host: Quorate does not change its firewall',
    'Run that drill on the local platform.',
  );
}
