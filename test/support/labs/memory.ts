import { readFileSync, readlinkSync } from 'node:fs';
import type { Lab } from './lab.js';
import { processesBelow } from './processes.js';

/** The result of the work, and the highest {@link largestOfOurs} meanwhile. */
export async function whileWatchingMemory<T>(lab: Lab, work: () => Promise<T>): Promise<[T, peakMb: number]> {
  let peakMb = 0;
  const watch = setInterval(() => {
    peakMb = Math.max(peakMb, largestOfOurs(lab));
  }, 1_000);
  return [await work().finally(() => clearInterval(watch)), peakMb];
}

/** The highest peak of resident memory among command, provider, agents and load balancer, in MB. */
function largestOfOurs({ dir }: Lab): number {
  const peaks = processesBelow(dir).map(({ pid }) => {
    try {
      if (readlinkSync(`/proc/${pid}/exe`) !== process.execPath) return 0;
      return Number(/^VmHWM:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? 0) / 1_000;
    } catch {
      // It has ended meanwhile.
      return 0;
    }
  });
  return Math.round(Math.max(0, ...peaks));
}
