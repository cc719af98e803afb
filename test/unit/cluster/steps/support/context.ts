import type { ClusterAccess } from '../../../../../src/cluster/index.js';
import type { MachineState } from '../../../../../src/cluster/model/index.js';
import type { StepContext } from '../../../../../src/cluster/steps/context.js';
import { SealedStore, WorkingStore } from '../../../../../src/custody/index.js';
import type { SnapshotCopies } from '../../../../../src/snapshots/index.js';
import { spec, THREE } from '../../../../support/cluster/spec/example.js';
import { MemoryStore } from '../../../../support/state/memory-store.js';

/** The functions of a fake engine or agent; it has no others. */
type Answers = object;

export interface Fakes {
  readonly machines?: Readonly<Record<string, MachineState>>;
  /** By machine. */
  readonly engines?: Readonly<Record<string, Answers>>;
  readonly agents?: Readonly<Record<string, Answers>>;
  readonly sealToken?: string;
  /** Copies through which snapshots go to machines. @default null */
  readonly storage?: SnapshotCopies;
}

/** A context for steps, with real stores, and with fake machines, agents and engines. */
export function context(fakes: Fakes = {}) {
  const { machines = {}, engines = {}, agents = {}, sealToken, storage = null } = fakes;
  const store = new MemoryStore();
  const addresses = new Map<string, string>(THREE.map((id, index) => [`127.64.205.${index + 1}`, id]));
  const engineAt = (address: string) => {
    const engine = engines[addresses.get(address) ?? ''];
    if (!engine) throw new Error(`nothing listens on ${address}`);
    return engine;
  };
  const access = {
    store,
    working: new WorkingStore(store),
    sealed: new SealedStore(store, 'vault'),
    platform: {
      machines: async () =>
        [...addresses].map(([address, id]) => ({ id, address, slot: id[0], state: machines[id] ?? 'running' })),
      agent: async (id: string) => agents[id],
      sealToken: async () => sealToken,
      snapshotStorage: async () => storage,
    },
    logins: {
      connect: async (_: string, address: string) => engineAt(address),
      as: async (_: string, address: string) => engineAt(address),
    },
  };
  const lock = { token: 1, assertHeld: async () => undefined };
  // Steps use nothing else of the platform, the logins and the lock.
  const steps = { access, lock, spec: spec(THREE), signal: new AbortController().signal } as unknown as StepContext;
  return { ...steps, access: steps.access as ClusterAccess };
}

/** A fake engine with this health code and these functions. */
export function engine(code: number, answers: Answers = {}) {
  return { health: async () => ({ code }), ...answers };
}
