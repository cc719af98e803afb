import type { ListOptions, PutCondition } from '../../../src/state/environment-store.js';
import type { EnvironmentStore } from '../../../src/state/index.js';

/** `before`: the put never happens. `after`: it happens and its reply is lost. `repeated`: as after, then sent again. */
export type Fault = 'before' | 'after' | 'repeated';

/** A store whose next puts fail in a given way, as they can on a network. */
export class FaultyStore implements EnvironmentStore {
  readonly location: string;
  private readonly faults: Fault[] = [];
  reachable = true;
  /** While set, reads get no answer at all. */
  silent = false;

  constructor(private readonly inner: EnvironmentStore) {
    this.location = inner.location;
  }

  failNextPut(fault: Fault): void {
    this.faults.push(fault);
  }

  async get(key: string) {
    this.assertReachable();
    if (this.silent) await new Promise(() => undefined);
    return this.inner.get(key);
  }

  async put(key: string, body: Uint8Array, condition?: PutCondition): Promise<string> {
    this.assertReachable();
    const fault = this.faults.shift();
    if (fault === 'before') throw new Error('connection refused');
    const etag = await this.inner.put(key, body, condition);
    if (fault === 'repeated') return this.inner.put(key, body, condition);
    if (fault === 'after') throw new Error('connection reset');
    return etag;
  }

  async delete(key: string): Promise<void> {
    this.assertReachable();
    await this.inner.delete(key);
  }

  async erase(keyOrPrefix: string): Promise<void> {
    this.assertReachable();
    await this.inner.erase(keyOrPrefix);
  }

  async forgetEarlier(key: string): Promise<void> {
    this.assertReachable();
    await this.inner.forgetEarlier(key);
  }

  async list(prefix: string, options?: ListOptions): Promise<string[]> {
    this.assertReachable();
    return this.inner.list(prefix, options);
  }

  private assertReachable(): void {
    if (!this.reachable) throw new Error('no route to host');
  }
}
