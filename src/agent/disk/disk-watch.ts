import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { layoutOf } from '../home.js';
import type { Node } from '../node.js';
import { noteFault } from '../watch/faults.js';
import { GUARD_PROGRAM, type GuardedNode, type GuardOptions } from './guarded-node.js';
import { DiskProbe } from './probe.js';

const POLL_MS = 1_000;
/** Busy disks answer sooner. */
const SILENT_MS = 3_000;

/** Tries the disk of this node once a second, for as long as the agent runs, and has it guarded while the node is the leader. */
export class DiskWatch {
  readonly #probe: DiskProbe;
  #guard: Worker | undefined;

  /** @param programs directory of the agent's programs */
  constructor(
    private readonly node: Node,
    private readonly programs: string,
  ) {
    this.#probe = new DiskProbe(node.home.diskCheck);
  }

  keep(): void {
    setInterval(() => this.poll(performance.now()), POLL_MS).unref();
  }

  /** @param now milliseconds, of any clock */
  poll(now: number): void {
    this.#probe.ask(now);
    const silent = this.#probe.silentFor(now);
    const reason = silent > SILENT_MS ? 'writes to it do not finish' : null;
    noteFault(this.node, 'disk', reason, Date.now() - silent);
  }

  /** The node is the leader: from now on its engine is ended if the disk hangs and others can lead. */
  guard(index: number, voters: readonly string[]): void {
    const { supervisor, identity, home, faults } = this.node;
    const program = join(this.programs, GUARD_PROGRAM);
    // Agents of tests have no second program.
    if (faults.has('disk') || !existsSync(program)) return;
    const ca = readFileSync(home.tls.serverCa, 'utf8');
    const guarded: GuardedNode = { engine: supervisor.child, address: identity.address, index, voters, ca };
    this.#guard ??= this.#start(program);
    this.#guard.postMessage(guarded);
  }

  /** Another node is the leader. */
  rest(): void {
    void this.#guard?.terminate();
    this.#guard = undefined;
  }

  #start(program: string): Worker {
    const workerData: GuardOptions = {
      file: this.node.home.diskCheck,
      commandSocket: layoutOf(this.node.identity).verbs,
    };
    const guard = new Worker(program, { workerData, resourceLimits: { maxYoungGenerationSizeMb: 1 } });
    guard.unref();
    const ended = (error?: unknown) => {
      if (this.#guard !== guard) return;
      this.#guard = undefined;
      this.node.log.warn({ reason: String(error) }, 'the disk is not guarded any more');
    };
    return guard.once('error', ended).once('exit', ended);
  }
}
