import { createHmac } from 'node:crypto';
import { readFileSync } from 'node:fs';
import type { PeerStanza } from '../../engine/stanzas.js';
import { type PeerKeys, type PeerSealState, type PeerSealStatus, peerSealState } from '../../protocol/index.js';
import { DurableDocument } from '../durable-document.js';
import type { AgentHome } from '../home.js';
import type { KeyMemory } from './key-memory.js';

/** The keys of this node's peer seal, in memory, and their state, which is not secret and outlasts a boot. */
export class HeldKeys {
  readonly #document: DurableDocument<PeerSealState>;
  #state: PeerSealState | null;
  #held: PeerKeys | null;
  /** Called when keys have arrived, before an engine is started with them. */
  onArrival: () => Promise<void> = async () => undefined;
  /** Called when the keys or the configuration have changed, so that the wrapped copy follows. */
  onChange: () => Promise<void> = async () => undefined;
  /** The result of the last check of the wrapped copy. */
  wrapped: PeerSealStatus['wrapped'];

  /** @param transit loopback address and port on which the agent is the transit server of its engine */
  constructor(
    private readonly home: AgentHome,
    private readonly memory: KeyMemory,
    readonly transit: { readonly host: string; readonly port: number },
  ) {
    this.#document = new DurableDocument(home.peerSeal, peerSealState);
    this.#held = memory.read() ?? null;
    this.#state = this.#held?.state ?? this.#document.read() ?? null;
  }

  /** Null when the node never had keys. */
  get state(): PeerSealState | null {
    return this.#state;
  }

  /** Null after a boot, until a peer, an operator or the hardware has given them. */
  get held(): PeerKeys | null {
    return this.#held;
  }

  get status(): PeerSealStatus {
    return {
      state: this.#state,
      has_keys: this.#held !== null,
      ...(this.wrapped && { wrapped: this.wrapped }),
    };
  }

  /** Replaces the keys; null forgets them with their state. */
  keep(held: PeerKeys | null): void {
    if (held) this.#document.write(held.state);
    else this.#document.remove();
    this.memory.write(held);
    this.#held = held;
    this.#state = held?.state ?? null;
  }

  /** With it the engine uses its agent's transit server. It stays the same, because an engine outlasts its agent. */
  get token(): string {
    return createHmac('sha256', readFileSync(this.home.tls.doorKey)).update('transit').digest('hex');
  }

  /** How the engine gets to the keys; undefined without them. */
  get stanza(): PeerStanza | undefined {
    if (this.#held === null) return undefined;
    const { state, keys } = this.#held;
    return state.stanza === 'static'
      ? { type: 'static', keys: keys.map(({ id }) => ({ id, file: this.memory.fileOf(id) })) }
      : { type: 'transit', address: `http://${this.transit.host}:${this.transit.port}`, token: this.token };
  }

  /**
   * What of the keys takes effect only when the engine starts. A transit server has new keys at once, but the storage is
   * sealed again only by an engine that becomes active.
   */
  get readAtStart(): string {
    const { fingerprint, generation, previous, stanza } = this.#state ?? {};
    return [fingerprint, generation, stanza === 'static' ? previous : null].join('/');
  }
}
