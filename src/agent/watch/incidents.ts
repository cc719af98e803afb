import type { Observations } from '../../protocol/index.js';
import { describeExit, isFailedStart, MOST_EXITS, type UnplannedExit } from '../engine/exits.js';
import { LogFollower } from '../engine/log-follower.js';
import type { Node } from '../node.js';

/** A leader that steps down, or is stopped, logs something else. */
const LEADERSHIP_LOST = /^\S+ \[WARN\] +core: leadership lost\b/;
const DAY_MS = 86_400_000;

/** Remembers the trouble that is over when somebody asks: exits of the engine, and losses of leadership. */
export class Incidents {
  readonly #log: LogFollower;
  #exits: readonly (UnplannedExit & { readonly led: boolean })[] = [];
  #losses: readonly number[] = [];
  #leaderPid: number | null = null;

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
    for (const exit of this.node.supervisor.exits) {
      if (isFailedStart(exit) || this.#exits.some(({ pid, endedAt }) => pid === exit.pid && endedAt === exit.endedAt))
        continue;
      this.#exits = [...this.#exits, { ...exit, led: exit.pid === this.#leaderPid }].slice(-MOST_EXITS);
      const at = new Date(exit.endedAt).toISOString();
      this.node.log.warn({ how: describeExit(exit), at }, 'the engine has exited unexpectedly');
    }
  }
}
