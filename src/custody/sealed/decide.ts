import { type InitReply, QuorateError } from '../../schema/index.js';
import type { EntryIn, NodeView, SealedEntry, ServersView } from './entry.js';

/** What to do next about the initialization. */
export type InitDecision =
  /** Choose a node, write the intent and decide again. `supersedes` goes into the event. */
  | { readonly action: 'intend'; readonly supersedes?: string }
  /** Nothing is initialized yet: ask the intent's node, which is safe to repeat, or replace an outdated intent. */
  | { readonly action: 'ask'; readonly node_id: string; readonly operation: string }
  /** The node has the engine's reply: write the reply into the sealed store. */
  | { readonly action: 'keep'; readonly reply: InitReply }
  /** The shares are in the sealed store. Unseal if `cluster_id` is null, then confirm. */
  | { readonly action: 'confirm'; readonly cluster_id: string | null }
  /** The cluster is initialized. `known` is false if the sealed store has no entry for it. */
  | { readonly action: 'nothing'; readonly known: boolean }
  /** No decision is possible before more servers answer. */
  | { readonly action: 'wait'; readonly reason: string }
  | { readonly action: 'refuse'; readonly error: QuorateError };

/**
 * Decides the next step of an initialization from custody's entry, the servers' state and the state of the
 * node that the entry names. Pure.
 *
 * Only one node can ever be initialized, because the intent names it beforehand. Keys are never dropped silently,
 * because an entry with keys can only be replaced after it was archived.
 */
export function decideInitialization(
  cluster: string,
  entry: SealedEntry | undefined,
  servers: ServersView,
  node: NodeView,
): InitDecision {
  switch (entry?.state) {
    case undefined:
    case 'archived':
      if (servers.state === 'empty') return { action: 'intend' };
      return servers.state === 'initialized' ? { action: 'nothing', known: false } : waitFor(servers.unreachable);
    case 'intent':
      return withIntent(cluster, entry, servers, node);
    case 'reply':
      return withReply(cluster, entry, servers);
    case 'confirmed':
      return withConfirmed(cluster, entry, servers);
  }
}

function withIntent(cluster: string, entry: EntryIn<'intent'>, servers: ServersView, node: NodeView): InitDecision {
  const { node_id, operation } = entry;
  switch (node.state) {
    case 'unreachable':
      return {
        action: 'wait',
        reason: `${node_id}, which may have been initialized for ${operation}, does not answer`,
      };
    case 'replied': {
      const { reply } = node;
      if (reply.operation === operation) return { action: 'keep', reply };
      return refuse(foreign(cluster, `a reply to ${operation}`, `one to ${reply.operation}`));
    }
    case 'asked':
      // The agent has the request but has not sent it to the engine. Asked again, it sends it now.
      return servers.state === 'empty' ? { action: 'ask', node_id, operation } : lostUnlessUnknown(entry, servers);
    case 'none':
      if (servers.state === 'empty') return { action: 'ask', node_id, operation };
      return servers.state === 'unknown'
        ? waitFor(servers.unreachable)
        : refuse(
            foreign(
              cluster,
              `servers initialized by ${operation}`,
              `${servers.nodes.join(', ')} initialized without it`,
            ),
          );
    case 'gone':
      // If the node was initialized, its data is gone with its disk, and no other node had joined it.
      return servers.state === 'empty'
        ? { action: 'intend', supersedes: operation }
        : lostUnlessUnknown(entry, servers);
  }
}

function lostUnlessUnknown(entry: EntryIn<'intent'>, servers: Exclude<ServersView, { state: 'empty' }>): InitDecision {
  return servers.state === 'unknown' ? waitFor(servers.unreachable) : refuse(lost(entry));
}

function withReply(cluster: string, entry: EntryIn<'reply'>, servers: ServersView): InitDecision {
  if (servers.state === 'empty') return refuse(exists(entry));
  if (servers.state === 'unknown') return waitFor(servers.unreachable);
  if (servers.nodes.includes(entry.node_id)) return { action: 'confirm', cluster_id: servers.cluster_id };
  return refuse(foreign(cluster, `${entry.node_id} among the initialized servers`, servers.nodes.join(', ')));
}

function withConfirmed(cluster: string, entry: EntryIn<'confirmed'>, servers: ServersView): InitDecision {
  if (servers.state === 'empty') return refuse(exists(entry));
  if (servers.state === 'unknown') return waitFor(servers.unreachable);
  // A sealed cluster does not tell its id. A cluster that these keys unseal is the right one.
  if (servers.cluster_id === null || servers.cluster_id === entry.cluster_id) return { action: 'nothing', known: true };
  return refuse(foreign(cluster, `cluster ${entry.cluster_id}`, `cluster ${servers.cluster_id}`));
}

function waitFor(unreachable: readonly string[]): InitDecision {
  return { action: 'wait', reason: `these servers do not answer: ${unreachable.join(', ')}` };
}

function refuse(error: QuorateError): InitDecision {
  return { action: 'refuse', error };
}

/** Error for a cluster whose keys nobody has. */
function lost(entry: EntryIn<'intent'>): QuorateError {
  return new QuorateError(
    'QRT-INIT-LOST',
    `${entry.node_id} was initialized for operation ${entry.operation}, but its reply was never stored: the keys of cluster ${entry.cluster} are lost`,
    'Nothing was initialized again. The cluster holds no data of yours yet: destroy this environment and deploy it again, or, to look at it first, keep the machines and read the journal.',
  );
}

/** Error for keys in custody while the servers are empty. */
function exists(entry: EntryIn<'reply' | 'confirmed'>): QuorateError {
  const what =
    entry.state === 'confirmed' ? `a confirmed cluster (${entry.cluster_id})` : `keys of a cluster not confirmed yet`;
  return new QuorateError(
    'QRT-INIT-EXISTS',
    `custody already holds ${what} named ${entry.cluster} (operation ${entry.operation}) although the servers are empty; expected no such entry, or the servers that belong to it`,
    'Nothing was changed. If its data was lost, restore a snapshot into this environment: these keys open it. To start a new cluster, archive the entry first; it is never overwritten.',
  );
}

/** Error for servers that were initialized, but not by the operation in custody. */
function foreign(cluster: string, expected: string, received: string): QuorateError {
  return new QuorateError(
    'QRT-INIT-FOREIGN',
    `the servers of ${cluster} are initialized with keys that are not in custody: expected ${expected}, received ${received}`,
    'Nothing was changed. Check that this checkout uses the right environment store; if it does, somebody else initialized these servers, and they must not be trusted.',
  );
}
