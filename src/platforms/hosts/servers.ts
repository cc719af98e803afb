import { dirname } from 'node:path';
import type { Destination } from '../../channel/index.js';
import { HostedMachine, type HostedNode, HostShell, ServicesNode } from '../../drivers/index.js';
import { hasTerminal, Recent } from '../../lib/index.js';
import { type Host, hasPortBlock } from '../../schema/index.js';
import { type EnvironmentStore, readIdentity } from '../../state/index.js';
import { type LoginWay, noMachine } from '../client.js';
import { type EnrolledMachine, MachineRegistry } from '../machine-registry.js';
import type { ClientOwner } from '../platform.js';

/** For how long an edit of the SSH configuration may go unnoticed. */
const CONFIGURATION_MS = 20_000;

/** The servers of an environment: the records of their nodes, and root's shell on each. */
export class Servers {
  readonly environment: string;
  readonly registry: MachineRegistry;
  readonly #project: string;
  readonly #store: EnvironmentStore;
  readonly #destinations = new Recent<Destination>(CONFIGURATION_MS);

  constructor({ name, store, paths }: ClientOwner) {
    this.environment = name;
    this.registry = new MachineRegistry(store);
    this.#store = store;
    this.#project = dirname(paths.root);
  }

  /** The nodes that have an address, or wait for one. */
  async nodes(): Promise<readonly EnrolledMachine[]> {
    return (await this.registry.all()).filter(hasAddress);
  }

  /** The record of a machine. @throws QuorateError `QRT-NO-MACHINE` */
  async known(id: string): Promise<EnrolledMachine> {
    const machine = await this.registry.get(id);
    if (machine === undefined) throw noMachine(this.environment, id);
    return machine;
  }

  /** All machines that the environment ever had, and its ID, which is null before a deploy has finished. */
  async records(): Promise<{ readonly machines: readonly EnrolledMachine[]; readonly identity: string | null }> {
    const [machines, identity] = await Promise.all([this.registry.all(), readIdentity(this.#store)]);
    return { machines, identity: identity?.id ?? null };
  }

  /** On a terminal, logs in to the nodes' hosts now, so that the prompts of `ssh` and sudo come before anything else. */
  async logInFirst(): Promise<void> {
    if (!hasTerminal()) return;
    await HostShell.logInFirst(
      (await this.nodes()).flatMap(({ host }) => host ?? []),
      this.#project,
    );
  }

  /** Logs in to a host. @throws QuorateError of {@link HostShell.on} */
  async logIn<T>(host: Host, work: (shell: HostShell) => Promise<T>, way: LoginWay = {}): Promise<T> {
    return await HostShell.on(host, { project: this.#project, destinations: this.#destinations, ...way }, work);
  }

  /** Logs in to the host of a node. */
  async shell<T>(
    { id, host }: EnrolledMachine,
    work: (shell: HostShell) => Promise<T>,
    way: LoginWay = {},
  ): Promise<T> {
    if (host === undefined) throw noMachine(this.environment, id);
    return await this.logIn(host, work, way);
  }

  /** Works on a node in its host. */
  async node<T>(machine: EnrolledMachine, work: (node: HostedNode) => Promise<T>, way: LoginWay = {}): Promise<T> {
    return await this.shell(machine, (shell) => work(this.nodeIn(shell, machine)), way);
  }

  nodeIn(shell: HostShell, { id, address }: Pick<EnrolledMachine, 'id' | 'address'>): HostedNode {
    const name = { environment: this.environment, id };
    return hasPortBlock(address) ? new ServicesNode(shell, name) : new HostedMachine(shell, name);
  }
}

export const hasAddress = ({ released, phase }: EnrolledMachine): boolean => !released && phase !== 'wiped';
