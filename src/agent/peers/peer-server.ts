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
  snapshotId,
} from '../../protocol/index.js';
import { dispatch, type Route } from '../http/router.js';
import type { Node } from '../node.js';

/** The endpoints of the peers' port. */
export const KEYS_COMMAND = { method: 'POST', path: '/v1/keys' } as const;
export const SNAPSHOTS_PATH = '/v1/snapshots';
export const ARCHIVE_PATH = '/v1/snapshots/archive';

/** Milliseconds for each request to the engine, before it gives out keys, and a snapshot. */
const KEYS_MS = 1_500;
const ARCHIVE_MS = 4_000;
/** Milliseconds of silence after which either side ends a connection. */
export const IDLE_MS = 10_000;

/** How nodes know each other, as servers and as clients: by the certificates of their engines. */
export function peerTls({ home: { tls } }: Pick<Node, 'home'>): SecureContextOptions {
  const [key, cert, ca] = [tls.key, tls.certificate, tls.serverCa].map((file) => readFileSync(file));
  return { key, cert, ca, minVersion: 'TLSv1.3' };
}

/** The server that gives the keys of the seal and snapshots to other members. The caller lets it listen. */
export function peerServer(node: Node): Server {
  const options = { ...peerTls(node), requestCert: true, rejectUnauthorized: true, handshakeTimeout: IDLE_MS };
  return createServer(options, (request, response) => {
    const caller = callerOf(request);
    const keys = { ...KEYS_COMMAND, answer: (body: unknown) => answer(node, caller, body) };
    void dispatch([keys, ...snapshotRoutes(node, caller)], request, response);
  }).setTimeout(IDLE_MS);
}

function callerOf({ socket }: IncomingMessage): Peer {
  return { id: String((socket as TLSSocket).getPeerCertificate().subject?.CN), address: socket.remoteAddress ?? '' };
}

/** A certificate outlasts a membership by months, so it only says who asks. */
async function answer(node: Node, caller: Peer, body: unknown): Promise<PeerKeysReply> {
  const { revision } = peerKeysRequest.parse(body);
  const { state, held } = node.peerKeys;
  if (!isAmong(state?.members, caller)) throw noMember(node, caller);
  if (held === null) throw peerKeysNeeded(node.identity.environment, node.identity.machine_id);
  const { generation } = held.state;
  if (revision !== null && revision >= held.state.revision) return { generation, newer: null };
  // Without a leader nobody can say, and just then the others need the keys to elect one.
  if ((await isInRaft(node, caller.id, KEYS_MS)) === false) throw noMember(node, caller);
  node.log.info({ to: caller.id, generation }, 'a member gets the keys of the seal');
  return { generation, newer: held };
}

/** An archive goes only to a node that Raft lists now, or that an operator has named. */
function snapshotRoutes(node: Node, caller: Peer): Route[] {
  const { replicas, memory } = node;
  const isListed = isAmong(memory.get().configuration?.peers, caller);
  const refusal = () =>
    new QuorateError(
      'QRT-NOT-A-MEMBER',
      `${caller.id} at ${caller.address} is not known to be a member of the cluster, and gets no snapshots`,
      'Members replicate snapshots while the cluster has a leader.',
    );
  const list = async () => {
    if (!isListed) throw refusal();
    // Each further read would block one of the few threads that the agent has for files.
    if (node.faults.has('disk')) throw new Error('its disk does not answer');
    return { snapshots: await replicas.dir.list() };
  };
  const archive: Route['answer'] = async (_, query) => {
    const id = snapshotId.parse(query.get('id'));
    if (!replicas.redeem(id, caller) && !(isListed && (await isInRaft(node, caller.id, ARCHIVE_MS)))) throw refusal();
    node.log.info({ to: caller.id, snapshot: id }, 'a node gets a snapshot');
    return await replicas.archive(id);
  };
  return [
    { method: 'GET', path: SNAPSHOTS_PATH, answer: list },
    { method: 'GET', path: ARCHIVE_PATH, answer: archive },
  ];
}

function isAmong(members: readonly Peer[] | undefined, caller: Peer): boolean {
  return members?.some(({ id, address }) => id === caller.id && ipOf(address) === caller.address) === true;
}

/** False for a node that was removed with the engine's own API, of which no deploy has told yet; null without a leader. */
async function isInRaft(node: Node, id: string, deadlineMs: number): Promise<boolean | null> {
  const engine = node.engine.asMember();
  try {
    const { client_token } = await engine.cert(CERTIFICATE_MOUNT).login('agent', { deadlineMs });
    const servers = await engine.withToken(client_token).raft.configuration({ deadlineMs });
    return servers.some(({ node_id }) => node_id === id);
  } catch {
    return null;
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
