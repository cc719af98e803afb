import { mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Listed } from './ask.js';
import type { Guest } from './guest.js';
import { LEASES, type RigNetwork } from './network.js';
import { nspawnGuest } from './nspawn-guest.js';
import { qemuGuest } from './qemu-guest.js';
import { IMAGES, type Image } from './systems.js';

export type Kind = 'nspawn' | 'qemu';
export type State = 'running' | 'off' | 'gone';

interface ServerRequest {
  readonly name: string;
  readonly userData: string;
  readonly image?: string | undefined;
  readonly address?: string | undefined;
  /** @default the rig's kind */
  readonly kind?: string | undefined;
  /** Terraform's id of it. */
  readonly id?: string | undefined;
}

interface Machine extends Pick<ServerRequest, 'id'> {
  readonly address: string;
  readonly home: string;
  readonly guest: Guest;
}

const HOST_NAME = /^[a-z0-9]([a-z0-9.-]{0,61}[a-z0-9])?$/i;

/** The machines of a rig. Changes are made one after the other. */
export class Hypervisor {
  readonly #machines = new Map<string, Machine>();
  #last: Promise<unknown> = Promise.resolve();
  #leases = 0;

  constructor(
    private readonly kind: Kind,
    private readonly dir: string,
    private readonly network: RigNetwork,
  ) {}

  /** Returns its address as soon as it is switched on, as a cloud does. */
  create({ name, userData, id, ...wishes }: ServerRequest): Promise<string> {
    return this.#serialized(async () => {
      if (!HOST_NAME.test(name)) throw new Error(`the name of a server must be a host name, received "${name}"`);
      if (this.#machines.has(name)) throw new Error(`server name ${name} is already used (uniqueness_error)`);
      const uploaded = wishes.image?.endsWith('.qcow2') ? [wishes.image as Image] : [];
      const image = [...IMAGES, ...uploaded].find((known) => known === (wishes.image ?? 'debian-12'));
      if (!image) throw new Error(`there is no image ${wishes.image}: expected one of ${IMAGES.join(', ')}`);
      const address = this.#lease(wishes.address);
      const home = await mkdtemp(join(this.dir, 'machine-'));
      const make = (wishes.kind ?? this.kind) === 'qemu' ? qemuGuest : nspawnGuest;
      const guest = await make({ name, userData, image, address, home, network: this.network });
      this.#machines.set(name, { id, address, home, guest });
      await guest.powerOn();
      return address;
    });
  }

  /** Takes a name, or Terraform's id. Nothing happens when the machine is gone. */
  destroy(key: string): Promise<void> {
    return this.#serialized(async () => {
      for (const [name, machine] of this.#machines) if (key === name || key === machine.id) await this.#remove(name);
    });
  }

  destroyAll(): Promise<void> {
    return this.#serialized(async () => {
      for (const name of this.#machines.keys()) await this.#remove(name);
    });
  }

  cutPower(name: string): Promise<void> {
    return this.#serialized(() => this.machine(name).guest.cutPower());
  }

  powerOn(name: string): Promise<void> {
    return this.#serialized(async () => {
      const { guest } = this.machine(name);
      if (await guest.isRunning()) return;
      // It may have shut itself down.
      await guest.cutPower();
      await guest.powerOn();
    });
  }

  async state(name: string): Promise<State> {
    const machine = this.#machines.get(name);
    if (!machine) return 'gone';
    return (await machine.guest.isRunning()) ? 'running' : 'off';
  }

  list(): Listed[] {
    return [...this.#machines].map(([name, { address, id }]) => ({ name, address, id }));
  }

  machine(name: string): Machine {
    const found = this.#machines.get(name);
    if (!found) throw new Error(`there is no server ${name}`);
    return found;
  }

  async #remove(name: string): Promise<void> {
    const { guest, home } = this.machine(name);
    await guest.cutPower();
    await guest.release();
    await rm(home, { recursive: true, force: true });
    this.#machines.delete(name);
  }

  #lease(wanted: string | undefined): string {
    const count = LEASES.last - LEASES.first + 1;
    const used = this.list().map(({ address }) => address);
    const address = Array.from({ length: count }, (_, at) => LEASES.first + ((this.#leases + at) % count))
      .map((host) => this.network.address(host))
      .find((each) => !used.includes(each) && each === (wanted ?? each));
    if (!address) throw new Error(`${wanted ?? 'another address'} is not free for a server`);
    this.#leases++;
    return address;
  }

  #serialized<T>(change: () => Promise<T>): Promise<T> {
    const done = this.#last.then(change);
    this.#last = done.catch(() => undefined);
    return done;
  }
}
