import * as z from 'zod';
import { type EnvironmentStore, encodeJson, readDocument } from '../state/index.js';
import { NO_NODE_RECORD, NO_OP_STATE, type OperationState } from './model/index.js';

const KEY = 'cluster/facts';

/** Requires every field of the template. */
function withFieldsOf(template: object) {
  return z.looseObject(Object.fromEntries(Object.keys(template).map((field) => [field, z.json()])));
}

const stored = withFieldsOf(NO_OP_STATE).extend({ nodes: z.record(z.string(), withFieldsOf(NO_NODE_RECORD)) });

/** Keeps in the environment store what operations remember. Losing it costs time, never quorum. */
export class OpStateStore {
  private written = '';

  /** @param fence called before every write; throws when this process may no longer write. */
  constructor(
    private readonly store: EnvironmentStore,
    private readonly fence: () => Promise<void> = async () => undefined,
  ) {}

  async read(): Promise<OperationState> {
    return ((await readDocument(this.store, KEY, stored)) as OperationState | undefined) ?? NO_OP_STATE;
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
