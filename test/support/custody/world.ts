import { type EntryIn, initialize, SealedStore } from '../../../src/custody/index.js';
import type { InitializationEffects, InitializationOutcome } from '../../../src/custody/sealed/initialize.js';
import type { InitReply, InitState } from '../../../src/schema/index.js';
import type { ListOptions, PutCondition } from '../../../src/state/environment-store.js';
import type { EnvironmentStore } from '../../../src/state/index.js';
import { MemoryStore } from '../state/memory-store.js';
import { CLUSTER_ID, intent, reply } from './initialization.js';

/** The deploying process or the node's agent was killed. */
export class Crash extends Error {}

/**
 * Everything that outlives a killed process: a node with its engine, and the sealed store. A crash can follow each
 * effect.
 */
export class World implements InitializationEffects, EnvironmentStore {
  readonly location = 'model';
  /** Number of times that the engine was initialized. Must never exceed one. */
  initializations = 0;
  /** Names of the effects that happened, in order. */
  readonly effects: string[] = [];
  private readonly store = new MemoryStore();
  private node: InitState = { state: 'none' };
  private initialized = false;
  private operations = 0;

  /** Numbers of the effects, counted over all runs, right after which the process is killed. */
  constructor(private readonly deaths: ReadonlySet<number>) {}

  readonly sealed = new SealedStore(this, 'vault');

  async assertHeld(): Promise<void> {}

  async observe() {
    const servers = this.initialized
      ? ({ state: 'initialized', cluster_id: CLUSTER_ID, nodes: [intent.node_id] } as const)
      : ({ state: 'empty' } as const);
    return { servers, node: this.node };
  }

  async intend() {
    this.operations += 1;
    return { ...intent, operation: `deploy-${this.operations}` };
  }

  async withdraw(): Promise<void> {
    if (this.node.state === 'asked' && !this.initialized) this.node = { state: 'none' };
  }

  /** Does what the agent does. Each of its three states is stored: asked, engine initialized, replied. */
  async ask({ operation }: EntryIn<'intent'>): Promise<InitReply> {
    if (this.node.state === 'replied') return this.node.reply;
    if (this.initialized) throw new Error('QRT-INIT-LOST');
    this.node = { state: 'asked', operation };
    this.happened('node: asked');
    this.initialized = true;
    this.initializations += 1;
    this.happened('engine: initialized');
    const answer = { ...reply, operation };
    this.node = { state: 'replied', reply: answer };
    this.happened('node: replied');
    return answer;
  }

  async put(key: string, body: Uint8Array, condition?: PutCondition): Promise<string> {
    const etag = await this.store.put(key, body, condition);
    this.happened(`store: ${JSON.parse(Buffer.from(body).toString()).state}`);
    return etag;
  }

  get = (key: string) => this.store.get(key);
  delete = (key: string) => this.store.delete(key);
  erase = (key: string) => this.store.erase(key);
  forgetEarlier = (key: string) => this.store.forgetEarlier(key);
  list = (prefix: string, options?: ListOptions) => this.store.list(prefix, options);

  /** One deploy: initialize, confirm, and revoke the root token. */
  async deploy(): Promise<InitializationOutcome> {
    const outcome = await initialize(this.sealed, this);
    if (outcome.outcome === 'replied') await this.sealed.apply({ event: 'confirm', cluster_id: CLUSTER_ID });
    if (outcome.outcome === 'replied' || outcome.outcome === 'nothing')
      await this.sealed.apply({ event: 'root-revoked' });
    return outcome;
  }

  private happened(effect: string): void {
    this.effects.push(effect);
    if (this.deaths.has(this.effects.length)) throw new Crash(effect);
  }
}
