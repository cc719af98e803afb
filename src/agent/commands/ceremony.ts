import { closeSync, constants, lstatSync, openSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { nodeCapabilities } from '../../engine/node-capabilities.js';
import { httpText } from '../../lib/http.js';
import type { CeremonyReply, CeremonyRequest } from '../../protocol/index.js';
import { CEREMONY_SOCKET } from '../home.js';
import type { Node } from '../node.js';
import { whileOpen } from './open-ceremony.js';

const ANSWER_MS = 10_000;

/**
 * Hands one request of a share holders' ceremony (generate-root, rekey) to the engine. A stranger at the engine's port
 * can neither begin nor end a ceremony: OpenBao takes such requests only on a socket that this agent alone can reach,
 * and Vault 2 only while the agent forwards one.
 *
 * @returns null when the engine cannot be closed to strangers; its own port then takes ceremonies
 */
export async function ceremony(node: Node, request: CeremonyRequest): Promise<CeremonyReply | null> {
  const release = node.memory.get().configuration?.engine;
  if (release === undefined) return null;
  const { ceremoniesByListener, ceremoniesByReload } = nodeCapabilities(release);
  if (ceremoniesByListener) return await onSocket(node, request);
  return ceremoniesByReload ? await whileOpen(node, request) : null;
}

async function onSocket(node: Node, { method, path, body }: CeremonyRequest): Promise<CeremonyReply> {
  const socket = join(node.home.root, CEREMONY_SOCKET);
  // The engine's user could have put a link here that leads elsewhere.
  if (!lstatSync(socket).isSocket()) throw new Error(`${CEREMONY_SOCKET} is not the engine's socket`);
  // The path of a socket is limited to 107 bytes; that of a machine's directory can be longer.
  const dir = openSync(dirname(socket), constants.O_RDONLY | constants.O_DIRECTORY);
  try {
    const { status, text } = await httpText({
      // On macOS the agent is a process of a lab, and runs in the machine's directory.
      socketPath: process.platform === 'linux' ? `/proc/self/fd/${dir}/${basename(socket)}` : CEREMONY_SOCKET,
      method,
      path: `/v1/${path}`,
      headers: { 'x-vault-request': 'true', 'content-type': 'application/json' },
      body: JSON.stringify(body),
      signal: AbortSignal.timeout(ANSWER_MS),
    });
    return { status, text };
  } finally {
    closeSync(dir);
  }
}
