import { readFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { createServer, type Server } from 'node:https';
import type { SecureContextOptions, TLSSocket } from 'node:tls';
import {
  CERTIFICATE_MOUNT,
  ipOf,
  type Peer,
  type PeerKeysReply,
  peerKeysNeeded,
  peerKeysRequest,
  QuorateError,
} from '../../schema/index.js';
import { dispatch } from '../http/router.js';
import type { Node } from '../node.js';

/** The one verb of the peers' port. */
export const KEYS_VERB = { method: 'POST', path: '/v1/keys' } as const;

const WITHIN = { deadlineMs: 1_500 };
const IDLE_MS = 10_000;

/** How nodes know each other, as servers and as clients: by the certificates of their engines. */
export function peerTls({ home: { tls } }: Pick<Node, 'home'>): SecureContextOptions {
  const [key, cert, ca] = [tls.key, tls.certificate, tls.serverCa].map((file) => readFileSync(file));
  return { key, cert, ca, minVersion: 'TLSv1.3' };
}

/** The server that gives the keys of the seal to other members. The caller lets it listen. */
export function peerServer(node: Node): Server {
  const options = { ...peerTls(node), requestCert: true, rejectUnauthorized: true, handshakeTimeout: IDLE_MS };
  return createServer(options, (request, response) => {
    const route = { ...KEYS_VERB, answer: (body: unknown) => answer(node, callerOf(request), body) };
    void dispatch([route], request, response);
  }).setTimeout(IDLE_MS);
}

function callerOf({ socket }: IncomingMessage): Peer {
  return { id: String((socket as TLSSocket).getPeerCertificate().subject?.CN), address: socket.remoteAddress ?? '' };
}

/** A certificate outlasts a membership by months, so it only says who asks. */
async function answer(node: Node, caller: Peer, body: unknown): Promise<PeerKeysReply> {
  const { revision } = peerKeysRequest.parse(body);
  const { state, held } = node.peerKeys;
  if (!state?.members.some(({ id, address }) => id === caller.id && ipOf(address) === caller.address)) {
    throw noMember(node, caller);
  }
  if (held === null) throw peerKeysNeeded(node.identity.environment, node.identity.machine_id);
  const { generation } = held.state;
  if (revision !== null && revision >= held.state.revision) return { generation, newer: null };
  if (await isOutOfRaft(node, caller.id)) throw noMember(node, caller);
  node.log.info({ to: caller.id, generation }, 'a member gets the keys of the seal');
  return { generation, newer: held };
}

/**
 * Finds a node that was removed with the engine's own API, of which no deploy has told yet. Without a leader nobody can
 * say, and just then the others need the keys to elect one.
 */
async function isOutOfRaft(node: Node, id: string): Promise<boolean> {
  const engine = node.engine.asMember();
  try {
    const { client_token } = await engine.cert(CERTIFICATE_MOUNT).login('agent', WITHIN);
    const servers = await engine.withToken(client_token).raft.configuration(WITHIN);
    return !servers.some(({ node_id }) => node_id === id);
  } catch {
    return false;
  } finally {
    await engine.close();
  }
}

function noMember({ identity }: Node, { id, address }: Peer): QuorateError {
  return new QuorateError(
    'QRT-NOT-A-MEMBER',
    `${id} at ${address} is not a member of the cluster, and ${identity.machine_id} does not give it the key of the seal`,
    'A deploy gives the key to every node that the stack has.',
  );
}
