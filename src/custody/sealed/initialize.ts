import { isDeepStrictEqual } from 'node:util';
import type { InitReply, QuorateError } from '../../schema/index.js';
import { decideInitialization } from './decide.js';
import type { EntryIn, Intent, NodeView, SealedEntry, ServersView } from './entry.js';
import type { SealedStore } from './sealed-store.js';

/** What an initialization does outside of custody. */
export interface InitializationEffects {
  /** Throws unless the operation lock is held. Called before every change. */
  assertHeld(): Promise<void>;
  /** Gets the current state of the servers and of the node that the entry names. */
  observe(entry: SealedEntry | undefined): Promise<{ readonly servers: ServersView; readonly node: NodeView }>;
  /** Chooses the node to initialize, after checking the share holders' keys and the credential store. */
  intend(): Promise<Intent>;
  /**
   * Makes sure that the entry's node will never carry out this request. If the node is just being initialized, waits
   * until that has ended. Does nothing to an initialized node.
   */
  withdraw(entry: EntryIn<'intent'>): Promise<void>;
  /** Asks the node's agent to initialize its engine. Asked again, the agent returns the same reply. */
  ask(entry: EntryIn<'intent'>): Promise<InitReply>;
}

/** Result of an initialization. `replied`: the shares are stored; unseal the node, then apply `confirm`. */
export type InitializationOutcome =
  | { readonly outcome: 'replied'; readonly entry: EntryIn<'reply'>; readonly cluster_id: string | null }
  | { readonly outcome: 'nothing'; readonly entry: EntryIn<'confirmed'> | undefined }
  | { readonly outcome: 'wait'; readonly reason: string }
  | { readonly outcome: 'refused'; readonly error: QuorateError };

/**
 * Continues the initialization from wherever an earlier run stopped, until the keys are safe. Takes one step at a time
 * and then looks at everything again.
 */
export async function initialize(sealed: SealedStore, effects: InitializationEffects): Promise<InitializationOutcome> {
  for (;;) {
    const entry = await sealed.read();
    const { servers, node } = await effects.observe(entry);
    const decision = decideInitialization(sealed.cluster, entry, servers, node);
    switch (decision.action) {
      case 'intend': {
        const intent = await effects.intend();
        await effects.assertHeld();
        const supersedes = decision.supersedes === undefined ? {} : { supersedes: decision.supersedes };
        await sealed.apply({ event: 'intend', intent, ...supersedes });
        break;
      }
      case 'ask': {
        if (entry?.state !== 'intent') throw new Error('only an intent is asked for');
        const intent = await effects.intend();
        await effects.assertHeld();
        if (isOutdated(entry, intent)) await supersede(sealed, effects, entry, intent);
        else await sealed.apply({ event: 'reply', reply: await effects.ask(entry) });
        break;
      }
      case 'keep':
        await effects.assertHeld();
        await sealed.apply({ event: 'reply', reply: decision.reply });
        break;
      case 'confirm':
        if (entry?.state !== 'reply') throw new Error('only a reply is confirmed');
        return { outcome: 'replied', entry, cluster_id: decision.cluster_id };
      case 'nothing':
        return { outcome: 'nothing', entry: entry?.state === 'confirmed' ? entry : undefined };
      case 'wait':
        return { outcome: 'wait', reason: decision.reason };
      case 'refuse':
        return { outcome: 'refused', error: decision.error };
    }
  }
}

/** Replaces an intent by another one, unless its node turns out to have been initialized in the meantime. */
async function supersede(
  sealed: SealedStore,
  effects: InitializationEffects,
  entry: EntryIn<'intent'>,
  intent: Intent,
): Promise<void> {
  await effects.withdraw(entry);
  const { servers, node } = await effects.observe(entry);
  if (decideInitialization(sealed.cluster, entry, servers, node).action !== 'ask') return;
  await sealed.apply({ event: 'intend', intent, supersedes: entry.operation });
}

/**
 * Whether the stack now asks for another node, other share holders or another number of shares than the intent. Shares
 * made for an outdated intent would go to people whom the stack no longer names.
 */
function isOutdated(entry: EntryIn<'intent'>, now: Intent): boolean {
  return !isDeepStrictEqual(decided(entry), decided(now));
}

function decided({ node_id, seal, kind, shares, threshold, recipients }: Intent) {
  const holders = recipients.map(({ fingerprint }) => fingerprint);
  return { node_id, seal, kind, shares, threshold, holders };
}
