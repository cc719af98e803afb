import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import * as z from 'zod';
import { Serializer } from '../../lib/serialize.js';
import { digestOf, type KeyWrapping, type PeerKeys, peerKeyIds, reasonOf, wrappingOf } from '../../protocol/index.js';
import { DurableDocument } from '../durable-document.js';
import type { Node } from '../node.js';
import type { Hardware } from './hardware.js';
import { takeKeys } from './take-keys.js';

const document = z.object({
  /** Digest of the keys' ids and of the hardware key that wraps them. */
  of: z.string(),
  wrapped: z.string().optional(),
  /** Digest of the HSM's settings with which it has rejected the PIN. */
  rejected: z.string().optional(),
});
type Stored = z.infer<typeof document>;

export const TICK_MS = 1_000;
/** A cleared TPM or an unreachable HSM is reported within this time, and not only at the next power cut. */
const CHECK_MS = 300_000;
const LONGEST_RETRY_MS = { withKeys: 60_000, without: 5_000 };
/** A deploy waits this long for the hardware, and then continues without it. */
const DEPLOY_WAITS_MS = 12_000;
const WRONG_PIN = /CKR_PIN_(INCORRECT|INVALID|LEN_RANGE)/;

/** The copy of a node's seal keys on its disk, which only its TPM or an HSM can unwrap. */
export class WrappedKeys {
  readonly #document: DurableDocument<Stored>;
  readonly #checks = new Serializer();
  /** What the last check worked with. */
  #checked = '';
  #dueAt = 0;
  #failures = 0;

  constructor(
    private readonly node: Node,
    private readonly hardware: Hardware,
  ) {
    this.#document = new DurableDocument(join(dirname(node.home.peerSeal), 'wrapped-keys.json'), document);
    node.peerKeys.onChange = async () =>
      void (await Promise.race([this.#check(), delay(DEPLOY_WAITS_MS, null, { ref: false })]));
  }

  /** Gives the node its keys if it has none, and otherwise verifies, writes or deletes the copy when that is due. */
  async tend(): Promise<void> {
    const { node } = this;
    const keys = await this.#check();
    // A peer or a deploy may have been faster.
    const isNeeded = () => node.peerKeys.held === null && node.peerKeys.state === keys?.state;
    if (keys) await node.changes.run(async () => isNeeded() && (await takeKeys(node, keys)));
  }

  /** Never fails: the reason goes to the node's status. @returns the keys, if the node has none */
  #check(): Promise<PeerKeys | undefined> {
    return this.#checks.run(async () => {
      const { memory, peerKeys, faults, log } = this.node;
      const { configuration, left } = memory.get();
      const wrapping = left ? undefined : wrappingOf(configuration?.seal);
      const { held } = peerKeys;
      const subject = (hasKeys: boolean) => JSON.stringify([wrapping, this.#ids, hasKeys]);
      const isDue = subject(held !== null) !== this.#checked || performance.now() >= this.#dueAt;
      if (!isDue || faults.has('disk')) return undefined;
      this.#checked = subject(held !== null);
      const verified = subject(true);
      try {
        const keys = await this.#reconcile(wrapping);
        peerKeys.wrapped = wrapping && peerKeys.state ? { by: wrapping.wrap, failure: null } : undefined;
        [this.#checked, this.#failures, this.#dueAt] = [verified, 0, performance.now() + CHECK_MS];
        return keys;
      } catch (error) {
        const failure = reasonOf(error);
        if (failure !== peerKeys.wrapped?.failure) log.warn({ reason: failure }, 'the seal keys cannot be unwrapped');
        peerKeys.wrapped = wrapping && { by: wrapping.wrap, failure };
        const longest = LONGEST_RETRY_MS[held ? 'withKeys' : 'without'];
        this.#dueAt = performance.now() + Math.min(TICK_MS * 2 ** this.#failures++, longest);
        return undefined;
      }
    });
  }

  get #ids(): readonly string[] {
    const { state } = this.node.peerKeys;
    return state === null ? [] : peerKeyIds(state);
  }

  async #reconcile(wrapping: KeyWrapping | undefined): Promise<PeerKeys | undefined> {
    const { peerKeys, log } = this.node;
    const { state, held } = peerKeys;
    if (wrapping === undefined || state === null) return void (this.#read() && this.#document.remove());
    const ids = this.#ids;
    const of = digestOf({ ids, ...wrapping, credentials_id: undefined });
    const stored = this.#read();
    if (stored && stored.of !== of) this.#document.write({ of, rejected: stored.rejected });
    const wrapped = stored?.of === of ? stored.wrapped : undefined;
    const use = (action: 'wrap' | 'unwrap', data: string) => this.#use(wrapping, of, action, data);
    if (held === null) {
      if (wrapped === undefined) throw new Error('its disk has no wrapped copy of the current keys');
      const keys = (await use('unwrap', wrapped)).split(' ');
      log.info({ by: wrapping.wrap }, 'the seal keys were unwrapped');
      return { state, keys: ids.map((id, at) => ({ id, key: keys[at] ?? '' })) };
    }
    const secret = held.keys.map(({ key }) => key).join(' ');
    if (wrapped !== undefined && (await use('unwrap', wrapped).catch(() => null)) === secret) return undefined;
    if (!peerKeys.wrapped?.failure)
      peerKeys.wrapped = { by: wrapping.wrap, failure: 'its copy is still being written' };
    // The old copy stays until a new one is known to work: the HSM may only be away.
    const fresh = await use('wrap', secret);
    if ((await use('unwrap', fresh)) !== secret) throw new Error('it returned other keys than it was given');
    this.#document.write({ of, wrapped: fresh });
    log.info({ by: wrapping.wrap, generation: state.generation }, 'the seal keys were wrapped');
    return undefined;
  }

  /** An HSM locks after a few wrong PINs, so each is tried only once, also across reboots. */
  async #use(wrapping: KeyWrapping, of: string, action: 'wrap' | 'unwrap', data: string): Promise<string> {
    if (wrapping.wrap === 'tpm') return await this.hardware({ action, wrapping, data });
    const { credentials_id: id } = wrapping;
    const rejection = new Error(`the HSM rejected the PIN with the credentialsId ${id}, which is not tried again`);
    if (this.#read()?.rejected === digestOf(wrapping)) throw rejection;
    const { sealCredentials } = this.node.home;
    if (!existsSync(sealCredentials)) throw new Error('the PIN was not delivered');
    const pin = readFileSync(sealCredentials, 'utf8');
    return await this.hardware({ action, wrapping, pin, data }).catch((error: unknown) => {
      if (!WRONG_PIN.test(reasonOf(error))) throw error;
      this.#document.write({ ...this.#read(), of, rejected: digestOf(wrapping) });
      throw rejection;
    });
  }

  /** A damaged file counts as a copy of other keys, and is replaced. */
  #read(): Stored | undefined {
    try {
      return this.#document.read();
    } catch {
      return { of: '' };
    }
  }
}
