// Decrypts with the node's own seal, whatever its type. An empty engine that joins a cluster proves that it has the seal by
// decrypting a challenge, so the agent starts one with its seal stanza, and is its leader for a moment (decision 085).
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { createServer, type IncomingMessage, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import * as z from 'zod';
import { hclString, pluginStanzas, sealStanza } from '../../engine/stanzas.js';
import type { SealConfiguration } from '../../protocol/index.js';
import { cloudOf } from '../cloud.js';
import { engineVariables } from '../company-network.js';
import { sealSecretsOf } from '../configuration/render.js';
import { lastErrorLine } from '../engine/log-file.js';
import { deliveredSecrets, type Node, slownessAt } from '../node.js';

const DEADLINE_MS = 30_000;
const LARGEST_REQUEST_BYTES = 4_096;
const [CONFIGURATION, LOG] = ['engine.hcl', 'engine.log'];
/** Ends the engine and its plugins as soon as the agent closes their input, or is gone. */
const SCRIPT = `("$0" server -config=${CONFIGURATION} >${LOG} 2>&1; kill -9 0) & read -r _; kill -9 0`;

const joinRequest = z.object({ server_id: z.string(), answer: z.base64().optional() });

/**
 * Takes two seconds for each further entry, after which the engine tries to join again. Only one call may run at a time.
 *
 * @param entries of the storage that this seal has encrypted
 * @returns their plaintexts. Secret.
 * @throws Error with the engine's complaint
 */
export async function decryptWithSeal(node: Node, seal: SealConfiguration, entries: readonly Buffer[]) {
  const dir = node.home.decryption;
  const leader = new Challenger(seal.type, entries);
  await rm(dir, { recursive: true, force: true });
  await mkdir(dir, { mode: 0o700 });
  try {
    await once(leader.server.listen(0, '127.0.0.1'), 'listening');
    await writeFile(join(dir, CONFIGURATION), configurationOf(node, seal, leader), { mode: 0o600 });
    await runEngine(node, leader.answered);
    if (leader.answers.length === entries.length) return leader.answers;
    throw new Error(`the ${seal.type} seal decrypted nothing: ${lastErrorLine(join(dir, LOG)) ?? 'it did not answer'}`);
  } finally {
    leader.server.close().closeAllConnections();
    await rm(dir, { recursive: true, force: true });
  }
}

/** Returns when the engine has ended: after `done`, after the deadline, or by itself. */
async function runEngine(node: Node, done: Promise<unknown>): Promise<void> {
  const { home, identity, binary } = node;
  const variables = { ...engineVariables(node), ...cloudOf(identity)?.variables };
  const shell = spawn('/bin/sh', ['-c', SCRIPT, binary], {
    cwd: home.decryption,
    env: { HOME: home.decryption, PATH: '/usr/bin:/bin', ...variables },
    stdio: ['pipe', 'ignore', 'ignore'],
    detached: true,
  });
  const end = () => shell.stdin.destroy();
  const deadline = setTimeout(end, DEADLINE_MS * slownessAt(node));
  void done.then(end);
  await once(shell, 'exit').finally(() => clearTimeout(deadline));
}

/** Its only listener is a socket in the private directory: whoever reaches this engine can use the seal. */
function configurationOf(node: Node, seal: SealConfiguration, { id, server }: Challenger): string {
  return `disable_mlock = true
api_addr = "http://127.0.0.1:1"
cluster_addr = "https://127.0.0.1:1"
listener "unix" {
  address = "api.sock"
}
storage "raft" {
  path = "."
  node_id = ${hclString(id)}
  retry_join {
    leader_api_addr = "http://127.0.0.1:${(server.address() as AddressInfo).port}"
  }
}
${pluginStanzas(node.plugins)}
${sealStanza(seal, sealSecretsOf({ home: node.home, ...deliveredSecrets(node) }))}
`;
}

/** The leader's side of a join, which sends each entry as a challenge, and admits nobody. */
class Challenger {
  /** The engine's node ID. It is secret, so that no other process of this machine can send an answer. */
  readonly id = randomUUID();
  readonly answers: Buffer[] = [];
  readonly server: Server = createServer(async (request, response) => {
    const data = await this.#handle(request).catch(() => undefined);
    response.writeHead(data ? 200 : 400).end(JSON.stringify(data ? { data } : { errors: ['not admitted'] }));
  });
  readonly answered = new Promise((resolve) => this.server.once('answered', resolve));

  constructor(
    private readonly sealType: string,
    private readonly entries: readonly Buffer[],
  ) {}

  async #handle(request: IncomingMessage): Promise<object | undefined> {
    if (!(Number(request.headers['content-length']) < LARGEST_REQUEST_BYTES)) return undefined;
    const { server_id, answer } = joinRequest.parse(await json(request));
    const entry = this.entries[this.answers.length];
    if (server_id !== this.id || entry === undefined) return undefined;
    if (answer === undefined) return { challenge: entry.toString('base64'), seal_config: { type: this.sealType } };
    if (this.answers.push(Buffer.from(answer, 'base64')) === this.entries.length) this.server.emit('answered');
    return undefined;
  }
}
