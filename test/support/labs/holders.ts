import { symlinkSync } from 'node:fs';
import path from 'node:path';
import { expect } from 'vitest';
import * as z from 'zod';
import { decryptMessage, type EntryIn } from '../../../src/custody/index.js';
import { statusReport } from '../../../src/schema/index.js';
import { testEngine } from '../engine/test-engine.js';
import type { Lab, Outcome } from './lab.js';
import { LabAccess, MOUNT } from './lab-access.js';
import { type Person, person } from './people.js';
import { reads } from './reads.js';

/** The two of the three people who give their shares. */
const WHO_COME = [0, 2];
/** Most rounds in which people unseal before the command is run again. */
const ROUNDS = 8;

type Which = 'in force' | 'pending';

/** Three people, and the engine that their stacks name. */
export async function threePeople(): Promise<{ people: readonly Person[]; binary: string }> {
  const people = await Promise.all([1, 2, 3].map((number) => person(`Share holder ${number}`)));
  return { people, binary: await testEngine() };
}

/** An environment whose three shares are with people, two of whom unseal whenever that is needed. */
export class Holders {
  readonly access: LabAccess;
  /** Root token that was generated with their shares at the beginning. */
  root = '';

  constructor(
    readonly lab: Lab,
    private readonly people: readonly Person[],
    readonly environment = lab.environment,
  ) {
    this.access = new LabAccess(lab, environment);
  }

  /** Creates the cluster, and writes a secret that has to survive all later steps. */
  async found(binary: string): Promise<void> {
    symlinkSync(binary, path.join(this.lab.dir, 'engine'));
    await this.untilOpen(() => this.deploy());
    this.root = z.object({ token: z.string() }).parse(await this.oneByOne(['keys', 'root'])).token;
    const root = await this.asRoot();
    await this.access.prepareMount('', root);
    await root.kv2(MOUNT).put('kept', { value: 'from the beginning' });
  }

  deploy(): Promise<Outcome> {
    return this.lab.quorate(['deploy', this.environment, '--auto-approve']);
  }

  quorate(...args: string[]): Promise<Outcome> {
    return this.lab.quorate(args);
  }

  async entry(): Promise<EntryIn<'confirmed'>> {
    const found = await this.access.cluster.sealed.read();
    if (found?.state === 'confirmed' || found?.state === 'reply') return found as EntryIn<'confirmed'>;
    throw new Error(`custody holds no shares: ${found?.state}`);
  }

  /** The shares of the two people. */
  async shares(which: Which = 'in force'): Promise<string[]> {
    const entry = await this.entry();
    const { messages } = (which === 'pending' ? entry.pending : entry) ?? { messages: [] };
    return await Promise.all(
      WHO_COME.map(async (holder) => {
        const found = this.people[holder];
        if (!found) throw new Error(`there is no share holder ${holder}`);
        return await decryptMessage(messages[holder] ?? '', found.pair);
      }),
    );
  }

  /** Each of the two runs the command with their own share. Returns the output of the last run. */
  async oneByOne(args: readonly string[], which: Which = 'in force'): Promise<unknown> {
    let last: Outcome | undefined;
    for (const share of await this.shares(which)) {
      last = await this.lab.quorate([...args, this.environment, '--json'], { input: `${share}\n` });
      expect(last.exitCode, last.text).toBe(0);
    }
    return JSON.parse(last?.stdout ?? '');
  }

  /**
   * Runs the command. While it fails because shares are needed, people unseal, and then it runs the command that the
   * error names. Returns how often people had to unseal.
   */
  async untilOpen(command: () => Promise<Outcome>): Promise<number> {
    let next = command;
    for (let round = 0; round < ROUNDS; round += 1) {
      const { exitCode, text } = await next();
      if (exitCode === 0) return round;
      if (!text.includes('QRT-UNSEAL-NEEDED')) throw new Error(text);
      if (text.includes('; then npx quorate deploy')) next = () => this.deploy();
      await this.unseal();
    }
    throw new Error(`it still asks for shares after ${ROUNDS} rounds`);
  }

  async unseal(): Promise<void> {
    for (const share of await this.shares()) {
      await this.lab.quorate(['unseal', this.environment], { input: `${share}\n` });
    }
  }

  async status() {
    return statusReport.parse(JSON.parse((await this.quorate('status', this.environment, '--json')).stdout));
  }

  /** A client through the balancer with the root token of the beginning. */
  async asRoot() {
    return (await this.client()).withToken(this.root);
  }

  /** Expects three voters, the first secret, and that a new write succeeds. */
  async proven(name: string): Promise<void> {
    expect(await this.status()).toMatchObject({ healthy: true, voters: 3, failure_tolerance: 1 });
    const client = await this.asRoot();
    const kv = client.kv2(MOUNT);
    expect((await kv.get('kept'))?.data).toEqual({ value: 'from the beginning' });
    await kv.put(name, { value: name });
    await reads(client, name, name);
  }

  private async client() {
    const { load_balancer } = await this.status();
    return await this.access.plain(load_balancer?.address ?? '');
  }
}
