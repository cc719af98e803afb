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
export function identityOf(pid: number = process.pid): ProcessIdentity | null {
  const startTime = startTimeOf(pid);
  return startTime === null ? null : { pid, startTime, bootId: bootId() };
}

/** Whether exactly this process still runs. Zombies, and others that got the same pid, do not count. */
export function isAlive(identity: ProcessIdentity): boolean {
  return identity.bootId === bootId() && startTimeOf(identity.pid) === identity.startTime;
}

let ownStartTime: number | null = null;
let cachedBootId: string | undefined;

function startTimeOf(pid: number): number | null {
  if (pid !== process.pid) return os.startTimeOf(pid);
  ownStartTime ??= os.startTimeOf(pid);
  return ownStartTime;
}

function bootId(): string {
  cachedBootId ??= os.bootId();
  return cachedBootId;
}
