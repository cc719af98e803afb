import { lstat, readdir } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { writeFileAtomically } from '../../lib/index.js';
import { machineId, onCode } from '../../schema/index.js';
import { type MachineRecord, machineFiles, machineRecord, readRecord } from '../machine-record.js';

/** A machine found under the store's root: its record, and the directory with it, which is not its home in a copy. */
export interface FoundMachine {
  readonly record: MachineRecord;
  readonly dir: string;
  /** Whether its project was renamed or moved since the machine was started last. */
  readonly hasMoved?: boolean;
}

/** Where an environment keeps the directories of its machines. */
export function machinesDir(root: string, environment: string): string {
  return join(root, environment, 'machines');
}

/** Names of the directories in a directory that may be missing. */
export async function subdirs(path: string): Promise<string[]> {
  const entries = await readdir(path, { withFileTypes: true }).catch(onCode([], 'ENOENT', 'ENOTDIR'));
  return entries.filter((entry) => entry.isDirectory()).map((entry) => entry.name);
}

/**
 * Reads the machine of a directory, or null when the directory holds none. In a copy of the environment, the record in the
 * machine's home takes precedence. When that home is gone, the project was renamed or moved: the machine is here.
 *
 * @throws QuorateError `QRT-MACHINE-RECORD` when machine.json cannot be understood.
 */
export async function readMachine(dir: string): Promise<FoundMachine | null> {
  const record = await recordIn(dir);
  if (record === null) return null;
  if (record.home !== dir && (await isGone(record.home))) {
    return { record: { ...record, home: dir }, dir, hasMoved: true };
  }
  return { record: (await readRecordAtHome(record, dir)) ?? record, dir };
}

/** An engine that runs in a directory that was moved may make parts of the old one again, but no record. */
async function isGone(home: string): Promise<boolean> {
  return await lstat(machineFiles(home).record).then(
    () => false,
    ({ code }: NodeJS.ErrnoException) => code === 'ENOENT' || code === 'ENOTDIR',
  );
}

/** The machines of an environment, in the order of their ids. */
export async function machinesOf(root: string, environment: string): Promise<FoundMachine[]> {
  const dir = machinesDir(root, environment);
  const ids = (await subdirs(dir)).sort();
  const found = await Promise.all(ids.map((id) => readMachine(join(dir, id))));
  return found.filter((machine) => machine !== null);
}

/** A machine of any environment, or null when there is none. */
export async function findMachine(root: string, id: string): Promise<FoundMachine | null> {
  // The id becomes part of a path that will be deleted some day: accept only a valid id.
  if (!machineId.safeParse(id).success) return null;
  for (const environment of await subdirs(root)) {
    const found = await readMachine(join(machinesDir(root, environment), id));
    // A copy of the environment's directory under another name has records of the same machines.
    if (found?.record.environment === environment) return found;
  }
  return null;
}

/** Records the ID of its environment with a machine. Does nothing when the machine is gone. */
export async function markMachine(root: string, id: string, identity: string): Promise<void> {
  const found = await findMachine(root, id);
  if (found === null || found.record.identity === identity) return;
  await writeMachine({ ...found, record: { ...found.record, identity } });
}

/** Writes a record to the machine's home, and to the directory it was found in when that is a copy. */
export async function writeMachine({ record, dir }: FoundMachine): Promise<void> {
  const content = `${JSON.stringify(record, null, 2)}\n`;
  for (const path of await ownDirs({ record, dir })) {
    await writeFileAtomically(machineFiles(path).record, content);
  }
}

/**
 * All directories of this machine: the one it was found in, and its home. The home only counts if it holds a record of the
 * same machine, because it will be deleted some day.
 */
export async function ownDirs({ record, dir }: FoundMachine): Promise<string[]> {
  const atHome = await readRecordAtHome(record, dir);
  return atHome === null ? [dir] : [record.home, dir];
}

async function readRecordAtHome(record: MachineRecord, dir: string): Promise<MachineRecord | null> {
  if (record.home === dir || basename(record.home) !== record.id) return null;
  const atHome = await recordIn(record.home).catch(() => null);
  return atHome?.id === record.id ? atHome : null;
}

async function recordIn(dir: string): Promise<MachineRecord | null> {
  return await readRecord(machineFiles(dir).record, {
    of: 'machine',
    schema: machineRecord,
    code: 'QRT-MACHINE-RECORD',
  });
}
