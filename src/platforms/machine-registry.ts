import * as z from 'zod';
import { serialized } from '../lib/index.js';
import { host, imageDigest, machineId, onCode } from '../schema/index.js';
import { type EnvironmentStore, encodeJson, isStoreKey, readDocument } from '../state/index.js';

const DIR = 'machines/';

/** What the store records of a machine from its enrollment on. Nothing in it is secret. */
const enrolledMachine = z.object({
  id: machineId,
  /** What the platform calls the machine, for example an instance id on EC2. */
  instance: z.string(),
  slot: z.string(),
  zone: z.string(),
  image: imageDigest,
  address: z.string(),
  /** The only SSH host key that this machine may ever show; empty for a node without an SSH server. */
  host_key: z.string(),
  /** ISO 8601. */
  pinned_at: z.string(),
  /** Whether the machine is in Terraform's state. */
  claimed: z.boolean(),
  /** Whether it is not a member any more, and may be destroyed. */
  released: z.boolean(),
  /** Only for a machine in a server that exists: that server. */
  host: host.optional(),
  /** Only for such a machine. `waiting`: an older one still has its address. `wiped`: its host has nothing of it. */
  phase: z.enum(['waiting', 'started', 'wiped']).optional(),
  /** Only for such a machine: the environment's ID, once its host has it. */
  identity: z.string().optional(),
  /** Only for a node on its server's own address: the servers that its packet filter admits as members. */
  members: z.array(z.string()).optional(),
  /** Only for a machine in a server, until a convergence has ended: the digest of its declaration, or of its identity. */
  unsaved: z.string().optional(),
});
export type EnrolledMachine = z.infer<typeof enrolledMachine>;

const RECENT_MS = 1_000;
/** Counts this process's changes of any registry. */
let changes = 0;

/** Enrolled machines, in the environment's store: operators on all computers expect the same host keys. */
export class MachineRegistry {
  #recent = { machines: [] as readonly EnrolledMachine[], until: 0, changes };

  constructor(private readonly store: EnvironmentStore) {}

  async all(): Promise<readonly EnrolledMachine[]> {
    const began = { until: performance.now() + RECENT_MS, changes };
    const keys = await this.store.list(DIR);
    const found = await Promise.all(keys.map((key) => readDocument(this.store, key, enrolledMachine)));
    const machines = found.filter((machine) => machine !== undefined);
    this.#recent = { machines, ...began };
    return machines;
  }

  /** Looks in what {@link all} has read in the last second, for the many requests that follow a listing. */
  recent(matches: (machine: EnrolledMachine) => boolean): EnrolledMachine | undefined {
    const isFresh = this.#recent.changes === changes && performance.now() < this.#recent.until;
    return isFresh ? this.#recent.machines.find(matches) : undefined;
  }

  async get(id: string): Promise<EnrolledMachine | undefined> {
    return await readDocument(this.store, keyOf(id), enrolledMachine);
  }

  /** When two deploys enroll a machine at the same time, the first record is kept. */
  async add(made: EnrolledMachine): Promise<void> {
    await this.store.put(keyOf(made.id), encodeJson(made), { absent: true }).catch(onCode(null, 'QRT-STORE-CONFLICT'));
  }

  async change(
    id: string,
    change: Partial<
      Pick<EnrolledMachine, 'address' | 'claimed' | 'released' | 'host' | 'phase' | 'identity' | 'members' | 'unsaved'>
    >,
  ): Promise<void> {
    // Terraform works on several machines at once, and each may change the record of another.
    await serialized(`record of ${id}`, async () => {
      const known = await this.get(id);
      if (known) await this.store.put(keyOf(id), encodeJson({ ...known, ...change })).finally(() => changes++);
    });
  }
}

/** Whether the store has a record of this machine, on any platform but the local one. */
export async function hasRecordOf(store: EnvironmentStore, id: string): Promise<boolean> {
  return (await store.get(keyOf(id))) !== undefined;
}

/** Deletes the records of all machines. */
export async function eraseRecords(store: EnvironmentStore): Promise<void> {
  for (const key of (await store.list(DIR)).filter(isStoreKey)) await store.delete(key);
}

function keyOf(id: string): string {
  return `${DIR}${id}`;
}
