import type { Node } from '../../../src/agent/node.js';
import { HeldKeys } from '../../../src/agent/peers/held-keys.js';
import { ProcessMemory } from '../../../src/agent/peers/key-memory.js';
import { GivenShares } from '../../../src/agent/seal/given-shares.js';
import { Replicas } from '../../../src/agent/snapshots/replicas.js';
import { AgentMemory } from '../../../src/agent/state.js';
import { NodeFaults } from '../../../src/agent/watch/faults.js';
import { Serializer } from '../../../src/lib/serialize.js';
import { home } from './directory.js';
import { IDENTITY, TEMPLATE } from './machine.js';
import { silent } from './silent.js';

/** The answers of a fake engine. Any other call fails, as with an engine that never ran. */
export interface FakeEngine {
  readonly [call: string]: (...args: never[]) => Promise<unknown>;
}

/** A node whose engine gives these answers. `calls` lists what was done to the engine's process, in order. */
export function fakeNode(engine: FakeEngine = {}, change: Partial<Node> = {}): { node: Node; calls: string[] } {
  const calls: string[] = [];
  const dir = home();
  let running = false;
  const supervisor = {
    get process() {
      return running ? 'running' : 'stopped';
    },
    pid: null,
    restarts: 0,
    exits: [],
    startedWith: null,
    lastError: null,
    start: async () => {
      calls.push('start');
      running = true;
    },
    stop: async () => {
      calls.push('stop');
      running = false;
    },
    restart: async () => {
      calls.push('restart');
      running = true;
    },
    restartAtOnce: async () => {
      calls.push('restart at once');
      running = true;
    },
    reload: () => calls.push('reload'),
  };
  const node = {
    home: dir,
    identity: IDENTITY,
    memory: new AgentMemory(dir),
    supervisor,
    engine: { get: () => engine, forget: async () => undefined },
    template: TEMPLATE,
    version: 'test',
    audit: { state: null, drain: async () => void calls.push('drain') },
    changes: new Serializer(),
    faults: new NodeFaults(),
    copying: new Serializer(),
    replicas: new Replicas(dir),
    snapshots: null,
    renewalFailure: null,
    successors: [],
    shares: new GivenShares(),
    peerKeys: new HeldKeys(dir, new ProcessMemory(), { host: IDENTITY.address, port: 8207 }),
    log: silent,
    ...change,
  };
  // The commands use no more of the supervisor and the engine than what is here.
  return { node: node as unknown as Node, calls };
}
