import * as z from 'zod';
import { decodeJson, type EnvironmentStore, encodeJson } from '../state/index.js';
import { NO_NODE_RECORD, NO_OP_STATE, type OperationState } from './model/index.js';

const KEY = 'cluster/facts';

/** Only this class reads the state. A field that an older release did not write gets the value for "never happened". */
const stored = z.looseObject({ nodes: z.record(z.string(), z.looseObject({})).default({}) });

/** Keeps in the environment store what operations remember. Losing it costs time, never quorum. */
export class OpStateStore {
  private written = '';

  /** @param fence called before every write; throws when this process may no longer write. */
  constructor(
    private readonly store: EnvironmentStore,
    private readonly fence: () => Promise<void> = async () => undefined,
  ) {}

  async read(): Promise<OperationState> {
    const value = await this.store.get(KEY);
    if (!value) return NO_OP_STATE;
    const { nodes, ...opState } = decodeJson(stored, value.body, KEY);
    const completed = Object.entries(nodes).map(([id, known]) => [id, { ...NO_NODE_RECORD, ...known }]);
    return { ...NO_OP_STATE, ...opState, nodes: Object.fromEntries(completed) };
  }

  async update(change: (opState: OperationState) => OperationState): Promise<void> {
    await this.write(change(await this.read()));
  }

  /** Writes the state if it differs from what was written last. */
  async write(opState: OperationState): Promise<void> {
    const text = JSON.stringify(opState);
    if (text === this.written) return;
    await this.fence();
    await this.store.put(KEY, encodeJson(opState));
    this.written = text;
  }
}
