import { mkdir, rm, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { identityOf, socketPath, writeFileAtomically } from '../../lib/index.js';
import { type IdentityDocument, identityDocument } from '../../schema/index.js';
import { type MachineRecord, type MachineSpec, machineFiles, machineRecord, newMachineId } from '../machine-record.js';
import { machinesDir, writeMachine } from './record-files.js';
import { releaseAddress, reserveAddress } from './reservation.js';

const DIRS = ['data', 'tls', 'config', 'logs'];

/**
 * Gives a new machine its id, address, directory and record. From then on the machine exists, and is stopped. Nothing is
 * started before, so that no process ever runs without a record.
 */
export async function recordNewMachine(
  root: string,
  spec: MachineSpec,
  taken: ReadonlySet<string>,
): Promise<MachineRecord> {
  const id = newMachineId(spec);
  const home = join(machinesDir(root, spec.environment), id);
  const socket = await socketPath(id);
  // First reserve the address: if this process is killed, the reservation still names the directory and its creator.
  const address = await reserveAddress({ machine: id, home, taken });
  try {
    await mkdir(home, { recursive: true, mode: 0o700 });
    for (const dir of DIRS) await mkdir(join(home, dir), { mode: 0o700 });
    await shareSnapshots(home);
    const { environment, role, slot, zone, image } = spec;
    const identity: IdentityDocument = { environment, machine_id: id, role, slot, zone, address, image };
    await writeFileAtomically(
      machineFiles(home).identity,
      `${JSON.stringify(identityDocument.parse(identity), null, 2)}\n`,
    );
    const record = machineRecord.parse({
      id,
      driver: 'process',
      environment,
      role,
      slot,
      zone,
      image,
      address,
      socket,
      home,
      created_at: new Date().toISOString(),
      created_by: await identityOf(),
      claimed: false,
    });
    await writeMachine({ record, dir: home });
    return record;
  } catch (error) {
    await rm(home, { recursive: true, force: true });
    await releaseAddress({ address, id, socket });
    throw error;
  }
}

/** Machines share the environment's directory of snapshots, which outlives them. The relative link survives a move. */
async function shareSnapshots(home: string): Promise<void> {
  const shared = join('..', '..', 'snapshots');
  await mkdir(join(home, shared), { recursive: true, mode: 0o700 });
  await symlink(shared, join(home, 'snapshots'));
}
