import type { IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';
import { createSecureContext, type SecureContext } from 'node:tls';
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { type HttpRequest, httpRequest } from '../../lib/http.js';
import {
  deployCommand,
  ipOf,
  listenerOf,
  type Peer,
  type PeerKeysReply,
  peerKeysReply,
  QuorateError,
  reasonOf,
} from '../../protocol/index.js';
import { assertHasKeys, briefly, type Node } from '../node.js';
import { IDLE_MS, KEYS_COMMAND, peerTls } from './peer-server.js';

/** The other node may ask its engine first, for up to three seconds. */
const ANSWER_MS = 5_000;
const NOT_UNDERSTOOD = 'its answer was not understood';
const refusal = z.object({ message: z.string() });

/** What the other members have answered. */
interface Answers {
  readonly replies: readonly PeerKeysReply[];
  /** Why each of the rest gave no keys. */
  readonly failures: readonly string[];
}

/** Asks all other members at once. */
export async function askPeers(node: Node): Promise<Answers> {
  const others = node.peerKeys.state?.members.filter(({ id }) => id !== node.identity.machine_id) ?? [];
  const answers = await Promise.all(
    others.map((peer) => ask(node, peer).catch((error: unknown) => `${peer.id}: ${reasonOf(error)}`)),
  );
  return {
    replies: answers.filter((answer) => typeof answer !== 'string'),
    failures: answers.filter((answer) => typeof answer === 'string'),
  };
}

async function ask(node: Node, peer: Peer): Promise<PeerKeysReply> {
  const body = JSON.stringify({ revision: node.peerKeys.held?.state.revision ?? null });
  const { data } = peerKeysReply.safeParse(
    await bodyOf(await requestPeer(node, peer, { ...KEYS_COMMAND, body }, ANSWER_MS)),
  );
  if (data) return data;
  throw new Error(NOT_UNDERSTOOD);
}

/**
 * Sends a request to another node's agent. The caller reads the response.
 *
 * @param deadlineMs for the whole response
 * @throws Error with that agent's message if it refuses
 */
export async function requestPeer(
  node: Node,
  { id, address }: Peer,
  request: Pick<HttpRequest, 'method' | 'path' | 'body'>,
  deadlineMs: number,
): Promise<IncomingMessage> {
  const response = await httpRequest({
    protocol: 'https:',
    ...request,
    secureContext: contextOf(node),
    ...listenerOf(address, 'peers'),
    servername: id,
    localAddress: ipOf(node.identity.address),
    agent: false,
    signal: AbortSignal.timeout(deadlineMs),
    timeout: IDLE_MS,
    onRequest: (sent) => sent.once('timeout', () => sent.destroy(new Error(`no answer for ${IDLE_MS / 1000} s`))),
  });
  if (response.statusCode === 200) return response;
  throw new Error(refusal.safeParse(await bodyOf(response)).data?.message ?? NOT_UNDERSTOOD);
}

/** A context takes longer to create than a handshake, so it is kept until the node's certificates change. */
let kept: { readonly options: object; readonly context: SecureContext } | undefined;

function contextOf(node: Node): SecureContext {
  const options = peerTls(node);
  if (kept === undefined || !isDeepStrictEqual(kept.options, options))
    kept = { options, context: createSecureContext(options) };
  return kept.context;
}

/** Null if it is not JSON: the messages of parsers quote the answer. */
function bodyOf(response: IncomingMessage): Promise<unknown> {
  return json(response).catch(() => null);
}

/**
 * Refuses to restart an engine that serves while no other member has the key: if the machine failed over it, only an
 * operator could open the cluster again. An engine that does not serve has nothing to lose, and a single node no choice.
 *
 * @throws QuorateError `QRT-SEAL-KEY-NEEDED`, `QRT-SEAL-KEY-ALONE`
 */
export async function assertMayRestart(node: Node): Promise<void> {
  assertHasKeys(node);
  const { configuration } = node.memory.get();
  if (configuration?.seal.type !== 'peers' || !node.memory.get().admitted || !(await isUnsealed(node))) return;
  const { replies, failures } = await askPeers(node);
  const own = node.peerKeys.state?.generation ?? 0;
  if (replies.some(({ generation }) => generation >= own) || replies.length + failures.length === 0) return;
  const { machine_id, environment } = node.identity;
  throw new QuorateError(
    'QRT-SEAL-KEY-ALONE',
    `${machine_id} does not restart its engine, because no other member has the key of the seal (${failures.join('; ') || 'they have an older one'})`,
    `Bring another member back, and let TCP port ${listenerOf(node.identity.address, 'peers').port} pass between the nodes. Then run \`${deployCommand(environment)}\`.`,
  );
}

async function isUnsealed(node: Node): Promise<boolean> {
  if (node.supervisor.process !== 'running') return false;
  const status = await node.engine
    .get()
    .sealStatus(briefly(node))
    .catch(() => null);
  return status?.sealed === false;
}
