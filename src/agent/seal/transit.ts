import * as z from 'zod';
import { ensureAudit } from '../../engine/audit-device.js';
import type { EngineWire } from '../../engine/client/connections.js';
import { EngineError } from '../../engine/client/errors.js';
import { decodeRootToken } from '../../engine/client/generate-root.js';
import { NodeClient } from '../../engine/client/node-client.js';
import { nodeCapabilities } from '../../engine/node-capabilities.js';
import { type CeremonyRequest, QuorateError } from '../../protocol/index.js';
import { ceremony } from '../commands/ceremony.js';
import { DurableDocument } from '../durable-document.js';
import { awaitAnswer, awaitEngine } from '../engine/await.js';
import type { AgentHome } from '../home.js';
import { type Node, writeConfiguration } from '../node.js';

const UNINITIALIZED = 501;
const MOUNT = 'transit';
/**
 * The engine that uses a token renews it. A node that was off for longer gets a new one with the next deploy, also from a
 * server that was off itself.
 */
const TOKEN_PERIOD = '768h';

/**
 * Sets this seal server up: initialized, unsealed, with an audit device and the transit key. Can be repeated.
 *
 * Its listener opens after the initialization, when no stranger can initialize the server any more, and before the
 * unseal: opening restarts the engine, and an active engine sleeps half a second before it ends.
 */
export async function prepareTransit(node: Node, keyName: string): Promise<void> {
  const secrets = serverSecretsOf(node.home);
  await awaitEngine(node, 'answer and initialize', async (engine) => {
    if ((await engine.health()).code !== UNINITIALIZED) return true;
    const reply = await engine.init({ kind: 'unseal', shares: 1, threshold: 1, protection: 'plaintext' });
    secrets.write({ unseal_key: reply.sharesBase64[0] ?? '', root_token: reply.rootToken });
    return true;
  });
  await openServer(node);
  await unsealServer(node);
  await setUp(node, secrets.read(), keyName);
  node.memory.update({ admitted: true });
}

/** Unseals the server with the key on its own disk, for example after a reboot. Does nothing before it is set up. */
export async function unsealServer(node: Node): Promise<void> {
  const secrets = serverSecretsOf(node.home).read();
  if (!secrets) return;
  await awaitEngine(node, 'unseal and lead', async (engine) => {
    if ((await engine.sealStatus()).sealed) await engine.unseal({ key: secrets.unseal_key });
    return (await engine.health()).code === 200 ? true : undefined;
  });
}

/** A token for one member, which can use only the transit key. */
export async function transitToken(node: Node, machineId: string): Promise<{ token: string }> {
  await unsealServer(node);
  const issue = async (engine: NodeClient) => {
    const minter = serverSecretsOf(node.home).read()?.minter_token;
    if (!minter) throw notReady(node);
    const as = engine.withToken(minter);
    return { token: (await as.token.create({ role: 'member', meta: { machine: machineId } })).client_token };
  };
  return await awaitEngine(node, 'issue a token', async (engine) => {
    try {
      return await issue(engine);
    } catch (error) {
      if (!(error instanceof EngineError) || error.status !== 403) throw error;
      await replaceMinter(node, engine);
      return await issue(engine);
    }
  });
}

/** Renews the agent's own token, with which it issues those of members: nobody else uses it. */
export async function renewMinter(node: Node): Promise<void> {
  const minter = serverSecretsOf(node.home).read()?.minter_token;
  if (minter) await node.engine.get().withToken(minter).token.renewSelf();
}

/** The agent's own token has ended, because the server was off for longer than it lasts. */
async function replaceMinter(node: Node, engine: NodeClient): Promise<void> {
  const secrets = serverSecretsOf(node.home).read();
  if (!secrets) throw notReady(node);
  const root = engine.withToken(await rootTokenOf(node, secrets.unseal_key));
  try {
    serverSecretsOf(node.home).write({ ...secrets, minter_token: await mint(root) });
    node.log.info({}, 'members get new tokens for their seal: the token that issues them had expired');
  } finally {
    await root.token.revokeSelf();
  }
}

async function setUp(node: Node, secrets: ServerSecrets | undefined, keyName: string): Promise<void> {
  if (!secrets?.root_token) return;
  const { root_token: root, ...kept } = secrets;
  await awaitEngine(node, 'be set up', async (engine) => {
    const as = engine.withToken(root);
    await prepare(as, node, keyName);
    const minter = secrets.minter_token ?? (await mint(as));
    serverSecretsOf(node.home).write({ ...secrets, minter_token: minter });
    await as.token.revokeSelf();
    serverSecretsOf(node.home).write({ ...kept, minter_token: minter });
    return true;
  });
}

async function prepare(engine: NodeClient, node: Node, keyName: string): Promise<void> {
  const { configuration } = node.memory.get();
  await ensureAudit(engine, configuration === null || nodeCapabilities(configuration.engine).auditByApi);
  if (!(await engine.read('sys/mounts'))?.[`${MOUNT}/`]) await engine.write(`sys/mounts/${MOUNT}`, { type: 'transit' });
  await engine.transit(MOUNT).createKey(keyName);
  await engine.write('sys/policies/acl/member', { policy: memberPolicy(keyName) });
  await engine.write('sys/policies/acl/minter', { policy: MINTER_POLICY });
  await engine.token.putRole('member', {
    allowed_policies: ['member'],
    orphan: true,
    renewable: true,
    token_period: TOKEN_PERIOD,
  });
}

async function mint(engine: NodeClient): Promise<string> {
  return (await engine.token.createOrphan({ policies: ['minter'], period: TOKEN_PERIOD })).client_token;
}

async function openServer(node: Node): Promise<void> {
  if (node.memory.get().listener === 'public') return;
  node.memory.update({ listener: 'public' });
  writeConfiguration(node);
  await node.supervisor.restart();
  await awaitAnswer(node);
}

function notReady(node: Node): QuorateError {
  return new QuorateError(
    'QRT-SEAL-NOT-READY',
    `the seal server ${node.identity.machine_id} is not set up yet and cannot issue tokens`,
    'Run the deploy again: quorate_seal sets it up before any member is created.',
  );
}

/** Policy of a member's token: it may encrypt and decrypt with this key and nothing else. */
export function memberPolicy(keyName: string): string {
  return ['encrypt', 'decrypt']
    .map((verb) => `path "transit/${verb}/${keyName}" { capabilities = ["update"] }\n`)
    .join('');
}

/** Policy of the agent's own token: it may issue tokens of the role `member`, and renew itself (default policy). */
export const MINTER_POLICY = 'path "auth/token/create/member" { capabilities = ["update"] }\n';

/**
 * What the lab's seal server keeps on its own machine, 0600, so that it can unseal itself after a reboot. Anybody who
 * reads this file can unseal it. That is the price of a lab that runs unattended, and the reason why only labs have
 * such a server.
 */
const serverSecrets = z.object({
  unseal_key: z.string(),
  /** Present only until the server is set up; revoked then. */
  root_token: z.string().optional(),
  /** May only issue tokens of the role `member`. */
  minter_token: z.string().optional(),
});
type ServerSecrets = z.infer<typeof serverSecrets>;

function serverSecretsOf(home: AgentHome): DurableDocument<ServerSecrets> {
  return new DurableDocument(home.sealServer, serverSecrets);
}

/** Makes a root token of this machine's own engine, which has a single share. Revoke it after use. */
export async function rootTokenOf(node: Node, share: string): Promise<string> {
  const isClosed = (await ceremony(node, { method: 'GET', path: 'sys/generate-root/attempt' })) !== null;
  const engine = isClosed ? NodeClient.over(wireOf(node), node.identity.machine_id) : node.engine.get();
  const api = engine.generateRoot();
  // An earlier attempt cannot be continued: nobody has its one-time password.
  if ((await api.status()).started) await api.cancel();
  const { nonce, otp = '' } = await api.start();
  return decodeRootToken((await api.update(share, nonce)).encoded_token, otp);
}

function wireOf(node: Node): EngineWire {
  return {
    send: async ({ method, path, body }) => {
      const given = typeof body === 'string' ? { body: JSON.parse(body) as unknown } : {};
      const request = { method, path: path.replace(/^\/v1\//, ''), ...given } as CeremonyRequest;
      const reply = await ceremony(node, request);
      if (reply !== null) return reply;
      throw new Error('the engine takes ceremonies at its port now');
    },
    close: () => undefined,
  };
}
