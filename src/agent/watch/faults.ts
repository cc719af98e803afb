import type { FaultKind, NodeFault } from '../../protocol/index.js';
import type { AgentLog } from '../log.js';

/** The faults that are the leader's, or the network's, rather than this server's. */
const ELSEWHERE: readonly FaultKind[] = ['log', 'leader'];

/** What keeps this node from taking part in its cluster, as its agent saw it last. */
export class NodeFaults {
  readonly #present = new Map<FaultKind, NodeFault>();

  get all(): readonly NodeFault[] {
    return [...this.#present.values()];
  }

  has(kind: FaultKind): boolean {
    return this.#present.has(kind);
  }

  /** Whether something is wrong with this node's own server or engine. */
  get areLocal(): boolean {
    return this.all.some(({ kind }) => !ELSEWHERE.includes(kind));
  }

  /** Whether the disk hangs, or rejects writes. */
  get affectDisk(): boolean {
    return this.has('disk') || this.has('unwritable');
  }

  /**
   * Whether clients would get errors or old data here, even if the engine calls itself a standby. A leader that could not
   * give way keeps its clients for as long as it serves them: nobody else can.
   */
  keepOut(leads: boolean): boolean {
    return leads ? this.has('disk') || this.has('audit') || this.has('connections') : this.#present.size > 0;
  }

  /** @returns whether the fault is new or over */
  set(kind: FaultKind, reason: string | null, since: number): boolean {
    const before = this.#present.get(kind);
    if (reason === null) return this.#present.delete(kind);
    this.#present.set(kind, { kind, since: before?.since ?? new Date(since).toISOString(), reason });
    return before === undefined;
  }
}

/**
 * Notes what a poll has shown, and logs what is new.
 *
 * @param reason null when nothing is wrong
 * @param since when it began, milliseconds since the epoch. @default now
 */
export function noteFault(
  { faults, log }: { readonly faults: NodeFaults; readonly log: AgentLog },
  kind: FaultKind,
  reason: string | null,
  since: number | null = null,
): void {
  if (!faults.set(kind, reason, since ?? Date.now())) return;
  if (reason === null) log.info({ fault: kind }, 'the fault is over');
  else log.warn({ fault: kind, reason }, 'the node is not participating in its cluster');
}
