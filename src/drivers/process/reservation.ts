import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, rm } from 'node:fs/promises';
import { dirname, join, resolve, sep } from 'node:path';
import * as z from 'zod';
import {
  createFileExclusively,
  identityOf,
  isBindable,
  os,
  type ProcessIdentity,
  processIdentity,
  runtimeDirectory,
  tryParseJson,
} from '../../lib/index.js';
import { ipOf, listenerOf, PORTS, type PortName, QuorateError } from '../../schema/index.js';
import { randomMachineAddress } from '../loopback.js';
import { type MachineRecord, machineFiles } from '../machine-record.js';
import { agentRunningIn } from './processes.js';
import { machinesDir } from './record-files.js';

/** One file per reserved address, in the runtime directory: all checkouts of a user share the loopback network. */
const reservation = z.object({ machine: z.string(), home: z.string(), creator: processIdentity });

const DIR = 'addresses';
const ATTEMPTS = 50;

/** A machine that needs an address. */
export interface AddressRequest {
  readonly machine: string;
  readonly home: string;
  /** Addresses of other machines, which may be stopped now. */
  readonly taken: ReadonlySet<string>;
}

/**
 * Reserves a loopback address for a machine: one that no other process has reserved, that is not `taken`, and on which
 * the engine's ports are free. Atomic among any number of processes.
 *
 * @throws QuorateError `QRT-ADDRESS-IN-USE` when none is found.
 */
export async function reserveAddress(
  { machine, home, taken }: AddressRequest,
  draw: () => string = randomMachineAddress,
): Promise<string> {
  let address = '';
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    address = draw();
    if (taken.has(address)) continue;
    const file = join(await dir(), address);
    if (!(await createFileExclusively(file, JSON.stringify({ machine, home, creator: await identityOf() })))) continue;
    if (await isBindable(ipOf(address), portsOf(address))) return address;
    await rm(file, { force: true });
  }
  const ports = portsOf(address);
  throw new QuorateError(
    'QRT-ADDRESS-IN-USE',
    `none of ${ATTEMPTS} loopback addresses was free; the last was ${ipOf(address)} with the ports ${ports.join(', ')}`,
    `Something on this host listens on these ports: \`${os.listenerCommand(ports[0] ?? PORTS.api)}\` shows it. Stop it, then try again.`,
  );
}

function portsOf(address: string): number[] {
  return Object.keys(PORTS).map((name) => listenerOf(address, name as PortName).port);
}

/** Releases a machine's address. The reservation is beside its socket, even if the runtime directory has changed. */
export async function releaseAddress({ address, id, socket }: Pick<MachineRecord, 'address' | 'id' | 'socket'>) {
  const file = join(dirname(socket), DIR, address);
  if ((await read(file))?.machine === id) await rm(file, { force: true });
}

/** An address that was reserved for a machine. */
export interface Reservation {
  readonly machine: string;
  /** The process that made the machine, alive or not. */
  readonly creator: ProcessIdentity;
  release(): Promise<void>;
}

/** The addresses reserved for machines whose homes are, or once were, in the directory. */
export async function reservationsOf(machines: string): Promise<Reservation[]> {
  const reserved = await dir();
  const all = await Promise.all(
    (await readdir(reserved)).map(async (name) => ({
      file: join(reserved, name),
      ...(await read(join(reserved, name))),
    })),
  );
  return all.flatMap(({ file, machine, home, creator }) =>
    machine && creator && home?.startsWith(machines + sep)
      ? [{ machine, creator, release: () => rm(file, { force: true }) }]
      : [],
  );
}

/** Machines of an environment that still run, although their directories were removed or replaced by a backup. */
export async function unrecordedMachines(root: string, environment: string): Promise<readonly string[]> {
  const machines = machinesDir(resolve(root), environment);
  const isUnrecorded = async (home: string) =>
    !existsSync(machineFiles(home).record) && (await agentRunningIn(home)) !== undefined;
  const ids = (await reservationsOf(machines)).map(({ machine }) => machine);
  const unrecorded = await Promise.all(ids.map((id) => isUnrecorded(join(machines, id))));
  return ids.filter((_, index) => unrecorded[index]).sort();
}

async function read(file: string) {
  const text = await readFile(file, 'utf8').catch(() => '');
  return reservation.safeParse(tryParseJson(text)).data ?? null;
}

async function dir(): Promise<string> {
  const path = join(await runtimeDirectory(), DIR);
  await mkdir(path, { mode: 0o700, recursive: true });
  return path;
}
