import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import type { Node } from '../node.js';
import { GUARD_PROGRAM, type GuardedNode, type GuardOptions, type Sickness } from './guarded-node.js';

/** Runs the guard's thread while this node is the leader, and tells it what the agent has observed. */
export class GuardThread {
  #worker: Worker | undefined;
  #ca = '';

  /** @param programs directory of the agent's programs */
  constructor(
    private readonly node: Node,
    private readonly programs: string,
    private readonly commandSocket: string | null,
  ) {}

  /** From now on, the engine is ended if it cannot serve and others can lead. */
  guard(observed: Pick<GuardedNode, 'index' | 'electorates' | 'sickness'>): void {
    const { supervisor, identity, home, faults } = this.node;
    if (this.#ca === '' || !faults.has('disk')) this.#ca = readFileSync(home.tls.serverCa, 'utf8');
    const guarded: GuardedNode = { ...observed, engine: supervisor.child, address: identity.address, ca: this.#ca };
    this.#worker ??= this.#start();
    this.#worker.postMessage(guarded);
  }

  /** Another node is the leader. */
  rest(): void {
    void this.#worker?.terminate();
    this.#worker = undefined;
  }

  #start(): Worker {
    const { node, commandSocket } = this;
    const workerData: GuardOptions = { file: node.home.diskCheck, commandSocket };
    const resourceLimits = { maxYoungGenerationSizeMb: 1 };
    const worker = new Worker(join(this.programs, GUARD_PROGRAM), { workerData, resourceLimits });
    const ended = (error?: unknown) => {
      if (this.#worker !== worker) return;
      this.#worker = undefined;
      node.log.warn({ reason: String(error) }, 'the guard of the leader has ended');
    };
    worker.on('message', (cause: Sickness) => this.#noteGivingWay(cause));
    worker.once('error', ended).once('exit', ended).unref();
    return worker;
  }

  #noteGivingWay(cause: Sickness): void {
    const { node } = this;
    node.gaveWayAt = new Map(node.gaveWayAt).set(cause, performance.now());
    node.supervisor.expectExit();
    const reasons = node.faults.all.map(({ reason }) => reason);
    node.log.warn({ reasons }, 'the engine cannot serve, and is ended so that another node becomes the leader');
  }
}
