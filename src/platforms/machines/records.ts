import * as z from 'zod';
import { imageDigest, machineId, runOptions } from '../../schema/index.js';
import { type EnvironmentStore, encodeJson, readDocument } from '../../state/index.js';

const DIR = 'machines/';

/** What the store records of one generation of a slot, from before its server exists until after it is destroyed. */
const record = z.object({
  id: machineId,
  /** Name of the server. */
  name: z.string(),
  slot: z.string(),
  zone: z.string(),
  image: imageDigest,
  /** With which the server vouches for its host key; null once it has, and where a console shows the key. */
  word: z.string().nullable(),
  /** Null until a deploy has seen the server. `since` is ISO 8601. */
  server: z.object({ id: z.string(), address: z.string(), since: z.string() }).nullable(),
  /** The only SSH host key that this machine may ever show; null until it is verified. */
  host_key: z.string().nullable(),
  /** `begun`: the server may be half set up, and is never used. */
  set_up: z.enum(['no', 'begun', 'done']),
  /** Whether Terraform has made a second server with its name and user data. */
  twinned: z.boolean(),
  /** Whether the server's provider has told Terraform that the server does not exist any more. */
  deleted: z.boolean(),
  /** Whether the machine is enrolled, and in Terraform's state. */
  claimed: z.boolean(),
  /** Whether it is not a member any more, and may be destroyed. */
  released: z.boolean(),
});
export type Generation = z.infer<typeof record>;

/** A generation whose server was set up. */
export type SetUp = Generation & { readonly server: NonNullable<Generation['server']>; readonly host_key: string };

/** The generations in the environment's store: operators on all computers expect the same host keys. */
export class Generations {
  constructor(private readonly store: EnvironmentStore) {}

  /** The machines: those that were set up and are not released. Nothing of Quorate has ever run on the others. */
  async machines(): Promise<readonly SetUp[]> {
    const keys = await this.store.list(DIR);
    const all = await Promise.all(keys.map((key) => this.get(key.slice(DIR.length))));
    return all.filter((one): one is SetUp => one?.set_up === 'done' && !one.released);
  }

  async get(id: string): Promise<Generation | undefined> {
    const known = await readDocument(this.store, `${DIR}${id}`, record);
    const isAssumedDeleted = runOptions(process.env).deletedServers?.split(',').includes(id);
    return known && isAssumedDeleted ? { ...known, deleted: true } : known;
  }

  async add(made: Generation): Promise<void> {
    await this.store.put(`${DIR}${made.id}`, encodeJson(made), { absent: true });
  }

  async change(id: string, change: Partial<Generation>): Promise<void> {
    const known = await this.get(id);
    if (known) await this.store.put(`${DIR}${id}`, encodeJson({ ...known, ...change }));
  }

  async remove(id: string): Promise<void> {
    await this.store.delete(`${DIR}${id}`);
  }
}
