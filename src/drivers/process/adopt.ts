import { identityOf, isAlive, readLivePid, terminate, waitUntil } from '../../lib/index.js';
import { type MachineRecord, type MachineSpec, machineFiles } from '../machine-record.js';
import type { InFlight } from './in-flight.js';
import { type FoundMachine, writeMachine } from './record-files.js';
import { awaitAgent, startAgent } from './start.js';
import type { DriverTimings } from './timings.js';

/** A create that looks for the machine of an earlier, killed create. */
export interface Adoption {
  readonly spec: MachineSpec;
  readonly agent: string;
  readonly inFlight: InFlight;
  readonly timings: DriverTimings;
  readonly signal?: AbortSignal | undefined;
}

/**
 * Adopts the machine of a killed create: one of the same kind that is not in Terraform's state. Starts its agent if
 * that was not done yet. Null when there is no such machine, or when none starts: then the caller creates a new one,
 * and the old one stays for `sweep`, because it may hold data.
 */
export async function adoptMachine(
  candidates: readonly FoundMachine[],
  adoption: Adoption,
): Promise<MachineRecord | null> {
  const { spec, inFlight, signal } = adoption;
  for (const candidate of candidates.filter(({ record }) => isSame(record, spec))) {
    const { id } = candidate.record;
    if (inFlight.isWanted(id) || !(await creatorHasLeft(candidate.record, adoption))) continue;
    const adopted = await inFlight.during(id, signal, () => adoptOne(candidate, adoption));
    if (adopted !== null) return adopted;
  }
  return null;
}

/** The image of a seal server may differ: it is never replaced, and a new image must not create a second one. */
function isSame(record: MachineRecord, spec: MachineSpec): boolean {
  const keys = ['environment', 'role', 'slot', 'zone', ...(spec.role === 'seal' ? [] : (['image'] as const))] as const;
  return !record.claimed && keys.every((key) => record[key] === spec[key]);
}

async function adoptOne(candidate: FoundMachine, adoption: Adoption): Promise<MachineRecord | null> {
  const record = { ...candidate.record, created_by: (await identityOf()) ?? candidate.record.created_by };
  await writeMachine({ ...candidate, record });
  return (await comesUp(record, adoption)) ? record : null;
}

/** A creator whose Terraform was killed ends soon. If it keeps running, the machine still belongs to it. */
async function creatorHasLeft({ id, created_by }: MachineRecord, { inFlight, timings, signal }: Adoption) {
  const busy = async () => (created_by.pid === process.pid ? inFlight.has(id) : await isAlive(created_by));
  const left = async () => ((await busy()) ? undefined : true);
  return (await waitUntil(left, { deadlineMs: timings.creatorMs, signal })) === true;
}

async function comesUp(record: MachineRecord, { agent, timings, signal }: Adoption): Promise<boolean> {
  const { agentPid } = machineFiles(record.home);
  const wasRunning = (await readLivePid(agentPid)) !== null;
  try {
    await (wasRunning ? awaitAgent : startAgent)({ record, agent, timings, signal });
    return true;
  } catch {
    signal?.throwIfAborted();
    if (!wasRunning) await terminate(agentPid, { graceMs: timings.agentGraceMs, signal });
    return false;
  }
}
