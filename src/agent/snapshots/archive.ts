import type { Readable } from 'node:stream';
import { CERTIFICATE_MOUNT } from '../../protocol/index.js';
import type { Node } from '../node.js';

/** Milliseconds; a snapshot of a large store takes long. */
const DEADLINE_MS = 30 * 60_000;

/** Streams a snapshot from this node's engine, logged in with the node's certificate. */
export async function withArchive<T>(node: Pick<Node, 'engine'>, use: (archive: Readable) => Promise<T>): Promise<T> {
  const engine = node.engine.asMember();
  try {
    const { client_token } = await engine.cert(CERTIFICATE_MOUNT).login('agent');
    return await use(await engine.withToken(client_token).raft.snapshot({ deadlineMs: DEADLINE_MS }));
  } finally {
    await engine.close();
  }
}
