import { join, resolve } from 'node:path';
import { type AgentChannel, unixChannel } from '../../channel/index.js';
import { isAlive, promptly, readLivePid, waitUntil } from '../../lib/index.js';
import { QuorateError } from '../../schema/index.js';
import type { MachineDriver, MachineState } from '../driver.js';
import { type MachineRecord, type MachineSpec, machineFiles } from '../machine-record.js';
import { adoptMachine } from './adopt.js';
import { agentAnswers } from './agent-probe.js';
import { InFlight } from './in-flight.js';
import {
  type FoundMachine,
  findMachine,
  machinesDir,
  machinesOf,
  ownDirs,
  readMachine,
  subdirs,
  writeMachine,
} from './record-files.js';
import { recordNewMachine } from './record-new.js';
import { removeMachine, stopHomeless, stopMachine, wipe } from './remove.js';
import { type Reservation, reservationsOf } from './reservation.js';
import { agentOf, startAgent } from './start.js';
import { DEFAULT_TIMINGS, type DriverTimings } from './timings.js';

// Shared by all drivers of this process: they must not adopt each other's unfinished machines.
const inFlight = new InFlight();

/**
 * Machines as processes, each on its own loopback address or block of ports: no root, no installation. An agent and
 * its engine run detached. All that the driver knows about them is in `<root>/<environment>/machines/<id>/`.
 *
 * @example
 * const driver = new ProcessDriver('.quorate');
 * const machine = await driver.create({
 *   environment: 'lab', role: 'member', slot: 'a', zone: 'zone-1', image, imagePath, driver: 'process', assets,
 * });
 */
export class ProcessDriver implements MachineDriver {
  readonly #root: string;
  readonly #timings: DriverTimings;

  /** @param root the environment store's root, `.quorate` of a project. */
  constructor(root: string, timings: Partial<DriverTimings> = {}) {
    this.#root = resolve(root);
    this.#timings = { ...DEFAULT_TIMINGS, ...timings };
  }

  /**
   * @throws QuorateError `QRT-IMAGE-MISSING`, `QRT-ADDRESS-IN-USE`, or `QRT-MACHINE-START` with the end of the agent's
   * log; nothing of the machine is left then.
   */
  async create(spec: MachineSpec, signal?: AbortSignal): Promise<MachineRecord> {
    return promptly(signal, async () => {
      const agent = await agentOf(spec.imagePath);
      await removeLeftovers(machinesDir(this.#root, spec.environment));
      const candidates = (await machinesOf(this.#root, spec.environment)).filter(
        ({ record }) => record.driver === 'process',
      );
      const adopted = await adoptMachine(candidates, { spec, agent, inFlight, timings: this.#timings, signal });
      return adopted ?? this.#make(spec, agent, signal);
    });
  }

  async claim(id: string): Promise<void> {
    const found = await findMachine(this.#root, id);
    if (found === null || found.record.claimed) return;
    await writeMachine({ ...found, record: { ...found.record, claimed: true } });
  }

  async disown(id: string): Promise<void> {
    const found = await findMachine(this.#root, id);
    if (found?.record.claimed) await writeMachine({ ...found, record: { ...found.record, claimed: false } });
  }

  async state(id: string, signal?: AbortSignal): Promise<MachineState> {
    const found = await findMachine(this.#root, id);
    if (found === null) return 'gone';
    // Its agent may still run: it finds none of its files any more, and has to be started where they are.
    if (found.hasMoved || !(await hasLiveAgent(found))) return 'stopped';
    return (await agentAnswers(found.record, this.#timings.answerMs, signal)) ? 'running' : 'unknown';
  }

  async get(id: string): Promise<MachineRecord | null> {
    return (await findMachine(this.#root, id))?.record ?? null;
  }

  channel(record: MachineRecord): AgentChannel {
    return unixChannel(record.socket);
  }

  async list(environment: string): Promise<readonly MachineRecord[]> {
    return (await machinesOf(this.#root, environment)).map(({ record }) => record);
  }

  async start(id: string, imagePath: string, signal?: AbortSignal): Promise<void> {
    const found = await findMachine(this.#root, id);
    if (found === null || (!found.hasMoved && (await hasLiveAgent(found)))) return;
    const { record } = found;
    const agent = await agentOf(imagePath);
    await promptly(signal, async () => {
      if (found.hasMoved) {
        await stopMachine(await ownDirs(found), this.#timings, signal);
        await writeMachine(found);
      }
      await startAgent({ record, agent, timings: this.#timings, signal });
    });
  }

  async stop(id: string, signal?: AbortSignal): Promise<void> {
    const found = await findMachine(this.#root, id);
    if (found === null) return;
    await promptly(signal, async () => {
      await awaitCreator(found.record, inFlight, this.#timings, signal);
      await stopMachine(await ownDirs(found), this.#timings, signal);
    });
  }

  async cutPower(id: string): Promise<void> {
    const found = await findMachine(this.#root, id);
    if (found) await stopMachine(await ownDirs(found), { agentGraceMs: 0, engineGraceMs: 0 });
  }

  async cutOff(environment: string, zone: string): Promise<void> {
    throw new QuorateError(
      'QRT-NO-ZONE',
      `zone ${zone} of ${environment} cannot be cut off: its machines are processes on this host's own network`,
      'Deploy the environment on nspawn machines, with `machines: "nspawn"` (the lab: npm run up:machines).',
    );
  }

  async reconnect(): Promise<void> {
    // Nothing to do: these zones cannot be cut off.
  }

  async destroy(id: string, signal?: AbortSignal): Promise<void> {
    const found = await findMachine(this.#root, id);
    if (found !== null) await promptly(signal, () => this.#remove(found, signal));
  }

  async sweep(environment: string, signal?: AbortSignal): Promise<void> {
    const machines = machinesDir(this.#root, environment);
    const sweepOne = async (id: string): Promise<void> => {
      const dir = join(machines, id);
      const found = await readMachine(dir).catch(() => null);
      if (found !== null) return this.#remove(found, signal);
      // No record, or one of another version: the pid files still tell what may be running.
      await stopMachine([dir], this.#timings, signal);
      await wipe(dir);
    };
    const sweepReservation = async ({ machine, release }: Reservation): Promise<void> => {
      await stopHomeless(join(machines, machine), this.#timings, signal);
      await release();
    };
    await promptly(signal, async () => {
      await Promise.all((await subdirs(machines)).map(sweepOne));
      await Promise.all((await reservationsOf(machines)).map(sweepReservation));
    });
  }

  async #make(spec: MachineSpec, agent: string, signal?: AbortSignal): Promise<MachineRecord> {
    const record = await recordNewMachine(this.#root, spec, await this.#addresses());
    const dir = record.home;
    return inFlight.during(record.id, signal, async () => {
      try {
        signal?.throwIfAborted();
        await startAgent({ record, agent, timings: this.#timings, signal });
        return record;
      } catch (error) {
        if (!signal?.aborted) await removeMachine({ record, dir }, this.#timings);
        throw error;
      }
    });
  }

  async #remove(machine: FoundMachine, signal?: AbortSignal): Promise<void> {
    await awaitCreator(machine.record, inFlight, this.#timings, signal);
    await removeMachine(machine, this.#timings, signal);
  }

  async #addresses(): Promise<Set<string>> {
    const environments = await subdirs(this.#root);
    const records = await Promise.all(environments.map((environment) => this.list(environment)));
    return new Set(records.flat().map(({ address }) => address));
  }
}

async function hasLiveAgent(machine: FoundMachine): Promise<boolean> {
  const dirs = await ownDirs(machine);
  const agents = await Promise.all(dirs.map((dir) => readLivePid(machineFiles(dir).agentPid)));
  return agents.some((agent) => agent !== null);
}

/**
 * Removes the directory and the reserved address of a create that was killed before it wrote the machine's record. Nothing
 * is started before the record is written, so no process can be left.
 */
export async function removeLeftovers(machines: string): Promise<void> {
  const dirs = await subdirs(machines);
  // Read after the directories: a create reserves the address before it makes the directory.
  const reservations = await reservationsOf(machines);
  for (const id of new Set([...dirs, ...reservations.map(({ machine }) => machine)])) {
    const own = reservations.filter(({ machine }) => machine === id);
    if ((await Promise.all(own.map(({ creator }) => isAlive(creator)))).includes(true)) continue;
    if ((await readMachine(join(machines, id))) !== null) continue;
    await wipe(join(machines, id));
    for (const { release } of own) await release();
  }
}

/**
 * Waits while a create may still start the machine: one that was just aborted, in this process or in a provider that is
 * about to end. Otherwise a process could appear right after the check for it.
 */
async function awaitCreator(
  { id, home, created_by }: MachineRecord,
  inFlight: InFlight,
  { creatorMs }: DriverTimings,
  signal?: AbortSignal,
): Promise<void> {
  const idle = async () => (created_by.pid === process.pid ? !inFlight.has(id) : !(await isAlive(created_by)));
  const started = async () => (await readLivePid(machineFiles(home).agentPid)) !== null;
  const isOver = async () => ((await idle()) || (await started()) ? true : undefined);
  await waitUntil(isOver, { deadlineMs: creatorMs, intervalMs: 5, signal });
}
