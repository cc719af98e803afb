import { os } from './os/index.js';

/**
 * Identifies one process beyond doubt. A pid alone can be used again, but not together with the same start time and
 * boot. Signals are only sent to processes that are identified in this way, never by name.
 */
export interface ProcessIdentity {
  readonly pid: number;
  /** In a unit of the operating system; it survives exec. */
  readonly startTime: number;
  readonly bootId: string;
}

/** The identity of a running process (this one by default), or null when no such process runs. */
export async function identityOf(pid: number = process.pid): Promise<ProcessIdentity | null> {
  const startTime = await startTimeOf(pid);
  return startTime === null ? null : { pid, startTime, bootId: await bootId() };
}

/** Whether exactly this process still runs. Zombies, and others that got the same pid, do not count. */
export async function isAlive(identity: ProcessIdentity): Promise<boolean> {
  return identity.bootId === (await bootId()) && (await startTimeOf(identity.pid)) === identity.startTime;
}

/** The identities of those of these processes that still run. */
export async function identitiesOf(pids: readonly number[]): Promise<ProcessIdentity[]> {
  return (await Promise.all(pids.map((pid) => identityOf(pid)))).filter((identity) => identity !== null);
}

/** What is left of the process group of a process that has ended, as far as its command lines contain `text`. */
export async function orphansOf(leader: ProcessIdentity, text: string): Promise<ProcessIdentity[]> {
  // A pid is not used again while its group has members.
  if (leader.bootId !== (await bootId()) || (await startTimeOf(leader.pid)) !== null) return [];
  return await identitiesOf(await os.processesInGroup(leader.pid, text));
}

/**
 * Identifies a process in a directory that several hosts may share. The pid namespace shows whether the reader can look
 * up the pid: containers on one host share the boot id.
 */
export interface SharedIdentity extends ProcessIdentity {
  readonly pidNamespace: string;
}

/** `elsewhere`: another host, boot or container, so that nothing can be said about it from here. */
export type ProcessState = 'running' | 'gone' | 'elsewhere';

/** Identity of this process. */
export async function ownProcess(): Promise<SharedIdentity> {
  const identity = await identityOf();
  if (identity === null) throw new Error('the start time of this process cannot be read');
  return { ...identity, pidNamespace: os.pidNamespace() };
}

/** Whether that process still runs. A zombie counts as gone: it will never take another step. */
export async function processState(identity: SharedIdentity): Promise<ProcessState> {
  const { bootId, pidNamespace } = await ownProcess();
  if (identity.bootId !== bootId || identity.pidNamespace !== pidNamespace) return 'elsewhere';
  return (await isAlive(identity)) ? 'running' : 'gone';
}

let ownStartTime: number | null = null;
let cachedBootId: string | undefined;

async function startTimeOf(pid: number): Promise<number | null> {
  if (pid !== process.pid) return await os.startTimeOf(pid);
  ownStartTime ??= await os.startTimeOf(pid);
  return ownStartTime;
}

async function bootId(): Promise<string> {
  cachedBootId ??= await os.bootId();
  return cachedBootId;
}
