import { existsSync, readFileSync } from 'node:fs';
import { type Observations, OUT_OF_MEMORY } from '../../protocol/index.js';
import { describeExit, isFailedStart, MOST_EXITS, type UnplannedExit } from '../engine/exits.js';
import { LogFollower } from '../engine/log-follower.js';
import type { Node } from '../node.js';

/** A leader that steps down, or is stopped, logs something else. */
const LEADERSHIP_LOST = /^\S+ \[WARN\] +core: leadership lost\b/;
const DAY_MS = 86_400_000;
const KERNEL_COUNTERS = '/proc/vmstat';
/** An exit is noticed within this time of the kill. */
const NOTICED_MS = 5_000;

/** Remembers the trouble that is over when somebody asks: exits of the engine, and losses of leadership. */
export class Incidents {
  readonly #log: LogFollower;
  #exits: readonly (UnplannedExit & { readonly led: boolean })[] = [];
  #losses: readonly number[] = [];
  #leaderPid: number | null = null;
  #memoryKills = { count: countMemoryKills(), at: Number.NEGATIVE_INFINITY };

  constructor(private readonly node: Pick<Node, 'home' | 'supervisor' | 'faults' | 'log'>) {
    this.#log = new LogFollower(node.home.engineLog);
  }

  /** Notes what the running engine says of itself. */
  noteRole(isLeader: boolean): void {
    this.#noteExits();
    this.#leaderPid = isLeader ? this.node.supervisor.pid : null;
  }

  async poll(): Promise<void> {
    if (this.node.faults.has('disk')) return;
    this.#noteExits();
    await this.#log.read((entry, at) => {
      if (LEADERSHIP_LOST.test(entry)) this.#losses = [...this.#losses, at].slice(-MOST_EXITS);
    });
  }

  /** Leaves out what is dated in the future, which would never expire. @param now milliseconds since the epoch */
  report(now: number): Pick<Observations, 'exits' | 'leadership_lost_ms_ago'> {
    this.#noteExits();
    const isRecent = (ago: number) => ago >= 0 && ago < DAY_MS;
    const exits = this.#exits.map((exit) => ({ ago_ms: now - exit.endedAt, how: describeExit(exit), led: exit.led }));
    return {
      exits: exits.filter(({ ago_ms }) => isRecent(ago_ms)),
      leadership_lost_ms_ago: this.#losses.map((at) => now - at).filter(isRecent),
    };
  }

  #noteExits(): void {
    const count = countMemoryKills();
    if (count > this.#memoryKills.count) this.#memoryKills = { count, at: performance.now() };
    const isShortOfMemory = performance.now() - this.#memoryKills.at < NOTICED_MS;
    for (const found of this.node.supervisor.exits) {
      // systemd names that cause only where it has the memory controller of cgroup v2.
      const exit = found.cause === 'SIGKILL' && isShortOfMemory ? { ...found, cause: OUT_OF_MEMORY } : found;
      if (isFailedStart(exit) || this.#exits.some(({ pid, endedAt }) => pid === exit.pid && endedAt === exit.endedAt))
        continue;
      this.#exits = [...this.#exits, { ...exit, led: exit.pid === this.#leaderPid }].slice(-MOST_EXITS);
      const at = new Date(exit.endedAt).toISOString();
      this.node.log.warn({ how: describeExit(exit), at }, 'the engine has exited unexpectedly');
    }
  }
}

/** How many processes Linux has killed for lack of memory since the boot. */
function countMemoryKills(): number {
  const counters = existsSync(KERNEL_COUNTERS) ? readFileSync(KERNEL_COUNTERS, 'utf8') : '';
  return Number(/^oom_kill (\d+)$/m.exec(counters)?.[1] ?? 0);
}
