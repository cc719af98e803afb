import { mkdir, readFile, rm, stat } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { type AgentChannel, type SshKeyPair, SshPool } from '../../channel/index.js';
import { endOfOutput, identityOf, isAlive, promptly, waitUntil, writeFileAtomically } from '../../lib/index.js';
import { AGENT_SOCKET, type IdentityDocument, MACHINE_USERS, machineId, QuorateError } from '../../schema/index.js';
import type { MachineDriver, MachineState } from '../driver.js';
import { logTail } from '../log-tail.js';
import { type MachineRecord, type MachineSpec, machineFiles, machineRecord, newMachineId } from '../machine-record.js';
import { agentAnswersOn } from '../process/agent-probe.js';
import { InFlight } from '../process/in-flight.js';
import { findMachine, machinesDir, machinesOf, readMachine, subdirs, writeMachine } from '../process/record-files.js';
import { boot, cutPower, isRunning, powerOff } from './container.js';
import { unplug } from './fabric.js';
import { agentJournal } from './journal.js';
import { EnvironmentNetwork } from './network.js';
import { mountRoot, unmountRoot } from './root.js';

const START_MS = 60_000;
const POWER_OFF_MS = 25_000;
const ANSWER_MS = 2_000;
const JOURNAL_LINES = 30;
const ROOT_FILE = 'root.squashfs';
const HOST_KEY = 'root/etc/ssh/ssh_host_ed25519_key.pub';
const inFlight = new InFlight();

/**
 * Nspawn machines on this host, run by systemd-nspawn: each has its own systemd, sshd and network, boots from a baked
 * image and keeps its changes in a layer above it. They survive the process that created them; only root can run them.
 */
export class NspawnDriver implements Omit<MachineDriver, 'claim' | 'disown'> {
  readonly #root: string;
  readonly #operator: (environment: string) => Promise<SshKeyPair>;
  readonly #pool = new SshPool();

  /**
   * @param root the environment store's root, `.quorate` of a project.
   * @param operator the SSH key that the machines of an environment accept
   */
  constructor(root: string, operator: (environment: string) => Promise<SshKeyPair>) {
    this.#root = resolve(root);
    this.#operator = operator;
  }

  /** @throws QuorateError `QRT-IMAGE-MISSING`, or `QRT-MACHINE-START` with the end of its console. Leaves nothing. */
  async create(spec: MachineSpec, signal?: AbortSignal): Promise<MachineRecord> {
    return promptly(signal, async () => {
      const adopted = await this.#adopt(spec, signal);
      return adopted ?? (await this.#make(spec, signal));
    });
  }

  async state(id: string, signal?: AbortSignal): Promise<MachineState> {
    const record = await this.get(id);
    if (record === null) return 'gone';
    if (!(await isRunning(id))) return 'stopped';
    return (await agentAnswersOn(this.channel(record), id, ANSWER_MS, signal)) ? 'running' : 'unknown';
  }

  async get(id: string): Promise<MachineRecord | null> {
    const record = (await findMachine(this.#root, id))?.record;
    return record?.driver === 'nspawn' ? record : null;
  }

  async list(environment: string): Promise<readonly MachineRecord[]> {
    const found = await machinesOf(this.#root, environment);
    return found.map(({ record }) => record).filter(({ driver }) => driver === 'nspawn');
  }

  channel(record: MachineRecord): AgentChannel {
    const targetOf = async () => {
      const [{ privateKey }, hostKey] = await Promise.all([this.#operator(record.environment), hostKeyOf(record)]);
      return { host: record.address, user: MACHINE_USERS.operator, privateKey, hostKey };
    };
    return {
      request: async (request) => await this.#pool.channel(await targetOf(), record.socket).request(request),
      relay: async (to) => await this.#pool.engine(await targetOf(), record.socket, to),
    };
  }

  async start(id: string, imagePath: string, signal?: AbortSignal): Promise<void> {
    const record = await this.get(id);
    if (record === null || (await isRunning(id))) return;
    await promptly(signal, () => this.#bringUp(record, imagePath, signal));
  }

  async stop(id: string, signal?: AbortSignal): Promise<void> {
    await promptly(signal, async () => {
      await this.#awaitCreate(id, signal);
      await powerOff(id, POWER_OFF_MS, signal);
    });
  }

  async cutPower(id: string): Promise<void> {
    if (await this.get(id)) await cutPower(id);
  }

  async cutOff(environment: string, zone: string): Promise<void> {
    await this.#network(environment).cutOff(zone);
  }

  async reconnect(environment: string, zone: string): Promise<void> {
    await this.#network(environment).reconnect(zone);
  }

  async destroy(id: string, signal?: AbortSignal): Promise<void> {
    const record = await this.get(id);
    if (record === null) return;
    await promptly(signal, async () => {
      await this.#awaitCreate(id, signal);
      await powerOff(id, POWER_OFF_MS, signal);
      await this.#wipe(record.environment, id, record.address);
    });
  }

  async sweep(environment: string, signal?: AbortSignal): Promise<void> {
    const dir = machinesDir(this.#root, environment);
    const sweepOne = async (id: string): Promise<void> => {
      const found = await readMachine(join(dir, id)).catch(() => null);
      if (found?.record.driver === 'process') return;
      await this.#awaitCreate(id, signal);
      await this.#wipe(environment, id, found?.record.address);
    };
    await promptly(signal, async () => {
      await Promise.all((await subdirs(dir)).filter((id) => machineId.safeParse(id).success).map(sweepOne));
      await this.#network(environment).remove();
    });
  }

  #network(environment: string): EnvironmentNetwork {
    return new EnvironmentNetwork(join(this.#root, environment));
  }

  async #make(spec: MachineSpec, signal?: AbortSignal): Promise<MachineRecord> {
    await rootFileOf(spec.imagePath);
    const id = newMachineId(spec);
    const { environment, role, slot, zone, image } = spec;
    const home = join(machinesDir(this.#root, environment), id);
    return await inFlight.during(id, signal, async () => {
      let address: string | undefined;
      try {
        await mkdir(home, { recursive: true, mode: 0o700 });
        const network = this.#network(environment);
        address = await network.plug(id, zone);
        const created = { created_at: new Date().toISOString(), created_by: await identityOf(), claimed: false };
        const paths = { address, socket: AGENT_SOCKET, home };
        const record = machineRecord.parse({
          id,
          driver: 'nspawn',
          environment,
          role,
          slot,
          zone,
          image,
          ...paths,
          ...created,
          limits: spec.limits,
        });
        await write(record);
        const access = { ...(await network.access()), operator_key: (await this.#operator(environment)).publicKey };
        const identity: IdentityDocument = { environment, machine_id: id, role, slot, zone, address, image, access };
        await writeFileAtomically(machineFiles(home).identity, JSON.stringify(identity));
        await network.introduce(identity, join(spec.assets, 'metadata.mjs'));
        signal?.throwIfAborted();
        return await this.#bringUp(record, spec.imagePath, signal);
      } catch (error) {
        if (!signal?.aborted) await this.#wipe(environment, id, address);
        throw error;
      }
    });
  }

  /** Adopts the machine of a killed create: one of the same kind that is not in Terraform's state. */
  async #adopt(spec: MachineSpec, signal?: AbortSignal): Promise<MachineRecord | null> {
    const same = ['role', 'slot', 'zone', ...(spec.role === 'seal' ? [] : (['image'] as const))] as const;
    for (const record of await this.list(spec.environment)) {
      if (record.claimed || same.some((key) => record[key] !== spec[key]) || inFlight.has(record.id)) continue;
      if (record.created_by.pid !== process.pid && (await isAlive(record.created_by))) continue;
      const mine = { ...record, created_by: (await identityOf()) ?? record.created_by };
      await write(mine);
      const adopted = await inFlight.during(record.id, signal, () =>
        this.#bringUp(mine, spec.imagePath, signal).catch(() => null),
      );
      if (adopted) return adopted;
    }
    return null;
  }

  /** Starts the machine, unless it runs, and waits until its agent answers. */
  async #bringUp(record: MachineRecord, imagePath: string, signal?: AbortSignal): Promise<MachineRecord> {
    const { id, environment, zone, address, home, limits } = record;
    if (!(await isRunning(id))) {
      await this.#network(environment).plug(id, zone, address);
      const root = await mountRoot({ lower: await rootFileOf(imagePath), home });
      await boot({ name: id, home, root, limits });
    }
    const answers = async () =>
      (await agentAnswersOn(this.channel(record), id, ANSWER_MS, signal).catch(() => false)) ? true : undefined;
    if (await waitUntil(answers, { deadlineMs: START_MS, intervalMs: 25, signal })) {
      const known = { ...record, host_key: await hostKeyOf(record) };
      await write(known);
      return known;
    }
    const journal = endOfOutput(await agentJournal(id, JOURNAL_LINES), JOURNAL_LINES) || 'the log is empty';
    throw new QuorateError(
      'QRT-MACHINE-START',
      `machine ${id} on ${address} was booted, and its agent did not answer within ${START_MS / 1_000} s. End of its console:\n${await logTail(join(home, 'console.log'))}\nEnd of its agent's log:\n${journal}`,
      'Fix the error in these logs, then deploy again. What the machine had created was removed.',
    );
  }

  /** Waits for an aborted create of this process: it has returned, but still works for some milliseconds. */
  async #awaitCreate(id: string, signal?: AbortSignal): Promise<void> {
    await waitUntil(() => (inFlight.has(id) ? undefined : true), { deadlineMs: START_MS, signal });
  }

  /** Removes everything of a machine, and with the last machine the environment's network. */
  async #wipe(environment: string, id: string, address?: string): Promise<void> {
    const dir = machinesDir(this.#root, environment);
    const home = join(dir, id);
    await cutPower(id);
    await unmountRoot(home);
    await unplug(id);
    const network = this.#network(environment);
    if (address) await network.forget(address);
    await rm(home, { recursive: true, force: true, maxRetries: 3 });
    if ((await subdirs(dir)).length === 0) await network.remove();
  }
}

async function write(record: MachineRecord): Promise<void> {
  await writeMachine({ record, dir: record.home });
}

/** The key that the machine made at its first boot, read from the root file system that this host owns. */
async function hostKeyOf({ home, host_key: known }: MachineRecord): Promise<string> {
  return known ?? (await readFile(join(home, HOST_KEY), 'utf8')).trim();
}

async function rootFileOf(imagePath: string): Promise<string> {
  const file = join(imagePath, ROOT_FILE);
  if (await stat(file).catch(() => null)) return file;
  throw new QuorateError(
    'QRT-IMAGE-MISSING',
    `there is no image in ${imagePath}: expected ${file}`,
    'Deploy again: the image is baked when its directory is missing. Remove the directory first if it is incomplete.',
  );
}
