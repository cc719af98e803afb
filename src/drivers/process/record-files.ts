import { lstat, readdir } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { writeFileAtomically } from '../../lib/index.js';
import { machineId } from '../../schema/index.js';
import { type MachineRecord, machineFiles, machineRecord, readRecord } from '../machine-record.js';

/** A machine found under the store's root: its record, and the directory with it, which is not its home in a copy. */
export interface FoundMachine {
  readonly record: MachineRecord;
  readonly folder: string;
  /** Whether its project was renamed or moved since the machine was started last. */
  readonly hasMoved?: boolean;
}

/** Where an environment keeps the directories of its machines. */
export function machinesFolder(root: string, environment: string): string {
  return join(root, environment, 'machines');
}

/** Names of the directories in a directory that may be missing. */
export async function subfolders(path: string): Promise<string[]> {
  const entries = await readdir(path, { withFileTypes: true }).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT' || error.code === 'ENOTDIR') return [];
    throw error;
  });
  return entries.filter((entry) => entry.isDirectory()).map((entry) => entry.name);
}

/**
 * Reads the machine of a directory, or null when the directory holds none. In a copy of the environment, the record in the
 * machine's home takes precedence. When that home is gone, the project was renamed or moved: the machine is here.
 *
 * @throws QuorateError `QRT-MACHINE-RECORD` when machine.json cannot be understood.
 */
export async function readMachine(folder: string): Promise<FoundMachine | null> {
  const record = await recordIn(folder);
  if (record === null) return null;
  if (record.home !== folder && (await isGone(record.home))) {
    return { record: { ...record, home: folder }, folder, hasMoved: true };
  }
  return { record: (await readRecordAtHome(record, folder)) ?? record, folder };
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
  const folder = machinesFolder(root, environment);
  const ids = (await subfolders(folder)).sort();
  const found = await Promise.all(ids.map((id) => readMachine(join(folder, id))));
  return found.filter((machine) => machine !== null);
}

/** A machine of any environment, or null when there is none. */
export async function findMachine(root: string, id: string): Promise<FoundMachine | null> {
  // The id becomes part of a path that will be deleted some day: accept only a valid id.
  if (!machineId.safeParse(id).success) return null;
  for (const environment of await subfolders(root)) {
    const found = await readMachine(join(machinesFolder(root, environment), id));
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
export async function writeMachine({ record, folder }: FoundMachine): Promise<void> {
  const content = `${JSON.stringify(record, null, 2)}\n`;
  for (const path of await ownFolders({ record, folder })) {
    await writeFileAtomically(machineFiles(path).record, content);
  }
}

/**
 * All directories of this machine: the one it was found in, and its home. The home only counts if it holds a record of the
 * same machine, because it will be deleted some day.
 */
export async function ownFolders({ record, folder }: FoundMachine): Promise<string[]> {
  const atHome = await readRecordAtHome(record, folder);
  return atHome === null ? [folder] : [record.home, folder];
}

async function readRecordAtHome(record: MachineRecord, folder: string): Promise<MachineRecord | null> {
  if (record.home === folder || basename(record.home) !== record.id) return null;
  const atHome = await recordIn(record.home).catch(() => null);
  return atHome?.id === record.id ? atHome : null;
}

async function recordIn(folder: string): Promise<MachineRecord | null> {
  return await readRecord(machineFiles(folder).record, {
    of: 'machine',
    schema: machineRecord,
    code: 'QRT-MACHINE-RECORD',
  });
}
