import { existsSync } from 'node:fs';
import { mkdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import {
  minimalEnvironment,
  readLivePid,
  serialized,
  spawnDetached,
  terminate,
  writeFileAtomically,
} from '../../lib/index.js';
import { type IdentityDocument, QuorateError } from '../../schema/index.js';
import {
  claimFabric,
  cutZone,
  type Fabric,
  healZone,
  isAnothers,
  makeFabric,
  namespaceOf,
  namespaceOfMachine,
  networksOf,
  plugIn,
  removeFabric,
} from './fabric.js';

const record = z.object({
  index: z.number().int(),
  zones: z.array(z.string()),
  /** Directory of the environment that created the network. It does not change in a copy of that directory. */
  owner: z.string().optional(),
});

const METADATA_GRACE_MS = 2_000;

/** The network of an environment's machines, with the metadata service that tells them their identity. */
export class EnvironmentNetwork {
  readonly #dir: string;

  /** @param environmentDir the environment's directory in the store */
  constructor(environmentDir: string) {
    this.#dir = join(environmentDir, 'network');
  }

  /**
   * Connects a machine to its zone and returns its address. A connected machine stays as it is.
   *
   * @param address the address that it had before; by default a free one
   */
  async plug(machine: string, zone: string, address?: string): Promise<string> {
    return await serialized(this.#dir, async () => {
      const network = await this.#network();
      const { index, zones } = network;
      if (!zones.includes(zone)) await this.#write({ ...network, zones: [...zones, zone] });
      if (address && existsSync(`/run/netns/${namespaceOfMachine(machine)}`)) return address;
      const number = zones.includes(zone) ? zones.indexOf(zone) : zones.length;
      return await plugIn({ index }, number, machine, address);
    });
  }

  /** Networks from which operators, members and load balancers may reach the machines. */
  async access(): Promise<Omit<NonNullable<IdentityDocument['access']>, 'operator_key'>> {
    const { host, machines } = networksOf(await serialized(this.#dir, () => this.#network()));
    return { operators: [host], members: [...machines], balancers: [host] };
  }

  /** Makes the metadata service tell a machine this identity, and starts the service if it does not run. */
  async introduce(identity: IdentityDocument, program: string): Promise<void> {
    await mkdir(this.#identities, { recursive: true, mode: 0o700 });
    await writeFileAtomically(this.#identityOf(identity.address), JSON.stringify(identity));
    await serialized(this.#dir, async () => {
      if ((await readLivePid(this.#pid)) !== null) return;
      const log = join(this.#dir, 'metadata.log');
      await spawnDetached({
        command: 'ip',
        args: ['netns', 'exec', namespaceOf(await this.#network()), process.execPath, program, this.#identities],
        cwd: this.#dir,
        env: minimalEnvironment(),
        stdoutFile: log,
        stderrFile: log,
        pidFile: this.#pid,
      });
    });
  }

  async forget(address: string): Promise<void> {
    await rm(this.#identityOf(address), { force: true });
  }

  /** @throws QuorateError `QRT-NO-ZONE` when no machine is in a zone of this name. */
  async cutOff(zone: string): Promise<void> {
    await serialized(this.#dir, async () => cutZone(...(await this.#zone(zone))));
  }

  async reconnect(zone: string): Promise<void> {
    await serialized(this.#dir, async () => healZone(...(await this.#zone(zone))));
  }

  /** Removes the network and its service; the machines must be gone. */
  async remove(): Promise<void> {
    await serialized(this.#dir, async () => {
      await terminate(this.#pid, { graceMs: METADATA_GRACE_MS });
      const known = await this.#read();
      if (known && !(await isAnothers(known, known.owner ?? this.#dir))) await removeFabric(known);
      await rm(this.#dir, { recursive: true, force: true });
    });
  }

  async #zone(name: string): Promise<[fabric: Fabric, zone: number]> {
    const { index, zones } = (await this.#read()) ?? { index: 0, zones: [] };
    if (zones.includes(name)) return [{ index }, zones.indexOf(name)];
    throw new QuorateError(
      'QRT-NO-ZONE',
      `there is no zone ${name}: expected one of ${zones.join(', ') || 'none'}`,
      'Specify a zone that has machines: `quorate status ENV` lists them.',
    );
  }

  get #identities(): string {
    return join(this.#dir, 'identities');
  }

  get #pid(): string {
    return join(this.#dir, 'metadata.pid');
  }

  #identityOf(address: string): string {
    return join(this.#identities, `${address}.json`);
  }

  /** Creates the network if it is missing. It is the same after a reboot of the host: machines keep their addresses. */
  async #network(): Promise<z.infer<typeof record>> {
    const known = await this.#read();
    if (known) {
      const owner = known.owner ?? this.#dir;
      if (await claimFabric(known, owner)) return known;
      if (await isAnothers(known, owner)) throw takenByAnother(known);
      return known;
    }
    const owner = this.#dir;
    const made: Fabric = await makeFabric(owner);
    const network = { index: made.index, zones: [], owner };
    await this.#write(network);
    return network;
  }

  async #read(): Promise<z.infer<typeof record> | null> {
    const text = await readFile(join(this.#dir, 'network.json'), 'utf8').catch(() => null);
    return text === null ? null : record.parse(JSON.parse(text));
  }

  async #write(network: z.infer<typeof record>): Promise<void> {
    await mkdir(this.#dir, { recursive: true, mode: 0o700 });
    await writeFileAtomically(join(this.#dir, 'network.json'), JSON.stringify(network));
  }
}

function takenByAnother(fabric: Fabric): QuorateError {
  return new QuorateError(
    'QRT-NETWORK-TAKEN',
    `the addresses of these machines belong to ${namespaceOf(fabric)}, which another environment created while they were off`,
    'The alias in `ip link` names that environment: run `npx quorate down` there, then deploy both again, this one first.',
  );
}
