import { setTimeout as delay } from 'node:timers/promises';
import { type EngineClient, EngineError, EngineUnreachable } from '../../../src/engine/index.js';
import { CountingClient } from './counting-client.js';
import { type LabAccess, MOUNT } from './lab-access.js';

const DEADLINE_MS = 2_000;
/** Every reader has its own connection; a thousand at once would spend all their time on TLS handshakes. */
const READERS = 8;

/** A client that writes one number after the other through an address, and notes which writes were acknowledged. */
export class NumberedWrites {
  readonly acknowledged: number[] = [];
  /** Longest time between two acknowledged writes, milliseconds. */
  longestGap = 0;
  private running = true;
  private readonly open: () => Promise<EngineClient>;
  private readonly done: Promise<void>;
  /** Counts beside it, with a connection for each request: this client may stay with one node. */
  private readonly counting: Promise<CountingClient> | null;

  /** @param client with the right to write; that of an administrator by default, whom only labs have */
  constructor(
    access: LabAccess,
    address: string,
    /** Milliseconds between two writes. @default 0 */
    private readonly pauseMs = 0,
    client: (() => Promise<EngineClient>) | null = null,
  ) {
    this.counting = client === null ? CountingClient.start(access, address) : null;
    this.open = client ?? (() => access.admin(address));
    this.done = this.write();
  }

  async stop(): Promise<void> {
    this.running = false;
    await this.done;
    await (await this.counting)?.stop();
  }

  /** Acknowledged numbers that cannot be read, or read as something else, and reads that were older than what was told. */
  async lost(): Promise<(number | string)[]> {
    const kv = (await this.open()).kv2(MOUNT);
    const numbers = this.acknowledged.values();
    const lost: number[] = [];
    const read = async () => {
      for (const number of numbers) {
        if ((await kv.get(`numbered/${number}`))?.data['value'] !== number) lost.push(number);
      }
    };
    await Promise.all(Array.from({ length: READERS }, read));
    return [...lost, ...((await this.counting)?.old ?? [])];
  }

  private async write(): Promise<void> {
    let last = performance.now();
    for (let number = 1; this.running; number += 1) {
      await delay(this.pauseMs);
      try {
        const client = await this.open();
        await client.kv2(MOUNT).put(`numbered/${number}`, { value: number }, { deadlineMs: DEADLINE_MS });
        this.acknowledged.push(number);
        this.longestGap = Math.max(this.longestGap, performance.now() - last);
        last = performance.now();
      } catch (error) {
        if (!(error instanceof EngineError || error instanceof EngineUnreachable)) throw error;
      }
    }
  }
}
