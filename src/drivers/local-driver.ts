import type { AgentChannel, SshKeyPair } from '../channel/index.js';
import type { MachineDriver, MachineState } from './driver.js';
import type { MachineRecord, MachineSpec } from './machine-record.js';
import { NspawnDriver } from './nspawn/nspawn-driver.js';
import { ProcessDriver } from './process/process-driver.js';

/** All machines of this host, each with the driver that its image is made for. Both kinds have the same records. */
export class LocalDriver implements MachineDriver {
  readonly #process: ProcessDriver;
  readonly #nspawn: NspawnDriver;

  /** @param root the environment store's root, `.quorate` of a project. */
  constructor(root: string, operator: (environment: string) => Promise<SshKeyPair>) {
    this.#process = new ProcessDriver(root);
    this.#nspawn = new NspawnDriver(root, operator);
  }

  create(spec: MachineSpec, signal?: AbortSignal): Promise<MachineRecord> {
    return this.#kind(spec.driver).create(spec, signal);
  }

  claim(id: string): Promise<void> {
    return this.#process.claim(id);
  }

  disown(id: string): Promise<void> {
    return this.#process.disown(id);
  }

  async state(id: string, signal?: AbortSignal): Promise<MachineState> {
    return await (await this.#of(id)).state(id, signal);
  }

  get(id: string): Promise<MachineRecord | null> {
    return this.#process.get(id);
  }

  channel(record: MachineRecord): AgentChannel {
    return this.#kind(record.driver).channel(record);
  }

  list(environment: string): Promise<readonly MachineRecord[]> {
    return this.#process.list(environment);
  }

  async start(id: string, imagePath: string, signal?: AbortSignal): Promise<void> {
    await (await this.#of(id)).start(id, imagePath, signal);
  }

  async stop(id: string, signal?: AbortSignal): Promise<void> {
    await (await this.#of(id)).stop(id, signal);
  }

  async cutPower(id: string): Promise<void> {
    await (await this.#of(id)).cutPower(id);
  }

  async cutOff(environment: string, zone: string): Promise<void> {
    await (await this.#ofAll(environment)).cutOff(environment, zone);
  }

  async reconnect(environment: string, zone: string): Promise<void> {
    await (await this.#ofAll(environment)).reconnect(environment, zone);
  }

  async destroy(id: string, signal?: AbortSignal): Promise<void> {
    await (await this.#of(id)).destroy(id, signal);
  }

  /** Nspawn machines first: their mounted file systems must not be deleted as files. */
  async sweep(environment: string, signal?: AbortSignal): Promise<void> {
    await this.#nspawn.sweep(environment, signal);
    await this.#process.sweep(environment, signal);
  }

  async #of(id: string): Promise<ProcessDriver | NspawnDriver> {
    return this.#kind((await this.get(id))?.driver ?? 'process');
  }

  async #ofAll(environment: string): Promise<ProcessDriver | NspawnDriver> {
    return this.#kind((await this.list(environment))[0]?.driver ?? 'process');
  }

  #kind(driver: MachineRecord['driver']): ProcessDriver | NspawnDriver {
    return { nspawn: this.#nspawn, process: this.#process }[driver];
  }
}
