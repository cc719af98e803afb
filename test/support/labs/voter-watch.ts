import { setTimeout as delay } from 'node:timers/promises';
import type { LabAccess } from './lab-access.js';

type Heard = Awaited<ReturnType<LabAccess['heard']>>;

/** One observation. */
export interface Sighting {
  readonly at: number;
  readonly voters: readonly string[];
  readonly live: readonly string[];
  /** Health code of each node, or the reason why it did not answer. */
  readonly health: Readonly<Record<string, Heard>>;
}

const INTERVAL_MS = 50;
/** Active, standby, and a standby that has yet to hear who leads now: all three are alive and vote. */
const ALIVE = [200, 429, 474];
/** Health code of an engine that was removed from the Raft configuration. */
const REMOVED = 530;
/**
 * An engine that takes over answers only afterwards, and on a busy computer any engine may be late; a dead one refuses
 * connections at once. An engine that does not answer in two observations in a row counts as dead.
 */
const PATIENCE_MS = 5_000;

/**
 * Counts live voters several times a second until it is stopped. Voters are those in the Raft configuration of the
 * active node, or in the last known one if no node is active. Each node's own health says whether it is live.
 */
export class VoterWatch {
  readonly sightings: Sighting[] = [];
  private running = true;
  private readonly done: Promise<void>;
  /** Nodes that did not answer in time in the previous observation. */
  private late: ReadonlySet<string> = new Set();
  private voters: readonly { readonly id: string; readonly address: string }[] = [];

  constructor(private readonly access: LabAccess) {
    this.done = this.watch();
  }

  /** Ends the watch and returns all observations. */
  async stop(): Promise<readonly Sighting[]> {
    this.running = false;
    await this.done;
    if (this.sightings.length === 0) throw new Error('the watch never saw an active node');
    return this.sightings;
  }

  private async watch(): Promise<void> {
    while (this.running) {
      await this.poll();
      await delay(INTERVAL_MS);
    }
  }

  private async poll(): Promise<void> {
    const machines = await this.access.cluster.platform.machines();
    const health = new Map(
      await Promise.all(
        machines.map(async ({ id, address }) => [id, await this.access.heard(address, PATIENCE_MS)] as const),
      ),
    );
    const active = machines.find(({ id }) => health.get(id) === 200);
    if (active) {
      const client = await this.access.cluster.logins.as('observer', active.address).catch(() => undefined);
      const servers = await client?.raft.configuration().catch(() => undefined);
      // A leader may have changed the voters: those of an earlier observation are not known to hold any more.
      this.voters = (servers ?? [])
        .filter(({ voter }) => voter)
        .map(({ node_id, address }) => ({ id: node_id, address }));
    }
    this.voters = this.voters.filter(({ id }) => health.get(id) !== REMOVED);
    if (this.voters.length === 0) return;
    const live = this.voters.filter(({ id }) => this.lives(id, health.get(id)));
    this.late = new Set([...health].filter(([, heard]) => heard === 'timeout').map(([id]) => id));
    this.sightings.push({
      at: Date.now(),
      voters: this.voters.map(({ id }) => id),
      live: live.map(({ id }) => id),
      health: Object.fromEntries(health),
    });
  }

  private lives(id: string, heard: Heard | undefined): boolean {
    return heard === 'timeout' ? !this.late.has(id) : ALIVE.includes(Number(heard));
  }
}

/** The fewest live voters ever seen. */
export function fewestLive(sightings: readonly Sighting[]): number {
  return Math.min(...sightings.map(({ live }) => live.length));
}
