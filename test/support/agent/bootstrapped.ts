import { randomBytes, randomInt } from 'node:crypto';
import { bundle, decryptMessage, ensureKeyPair, FileSigner, WorkingStore } from '../../../src/custody/index.js';
import { EngineClient } from '../../../src/engine/index.js';
import type { EngineRelease } from '../../../src/schema/index.js';
import { MemoryStore } from '../state/memory-store.js';
import { until } from '../until.js';
import { AgentProcess } from './agent-process.js';
import { CONFIGURATION, IDENTITY } from './machine.js';

/** A cluster of one real machine, unsealed with the only share that it has. */
export interface Bootstrapped {
  readonly id: string;
  readonly machine: AgentProcess;
  readonly share: string;
  /** The engine's port as everybody reaches it, without a token. */
  readonly port: EngineClient;
  readonly root: EngineClient;
  stop(): Promise<void>;
}

/**
 * A real machine with a certificate, whose engine is empty and has the Shamir seal.
 *
 * @param change what is different in the engine's template. @default nothing
 */
export async function enrolled(binary: string, release: EngineRelease, change?: (template: string) => string) {
  const working = new WorkingStore(new MemoryStore());
  const signer = new FileSigner(working, 'test');
  await signer.prepare();
  // Test files run in parallel, so each cluster needs an address of its own.
  const address = `127.98.${randomInt(256)}.${randomInt(1, 255)}`;
  const machine_id = `a-${randomBytes(4).toString('hex')}`;
  const machine = await AgentProcess.start({ ...IDENTITY, machine_id, address }, binary, change);
  const { agent } = machine;
  const { csr } = await agent.certificateRequest();
  const identity = { machine_id, address, cluster_name: 'vault', balancer_address: null };
  const { certificate } = await signer.signServer(csr, identity);
  const { server, client } = await signer.authorities();
  await agent.enrol({ certificate, server_ca: bundle(server), client_ca: bundle(client) });
  await agent.configure({ configuration: { ...CONFIGURATION, engine: release, peers: [] } });
  const port = new EngineClient({ address: `https://${address}:8200`, tls: { ca: bundle(server) } });
  const stop = async () => {
    await port.close();
    await machine.stop();
  };
  return { id: machine_id, address, machine, working, port, stop };
}

/** @param change what is different in the engine's template. @default nothing */
export async function bootstrapped(
  binary: string,
  release: EngineRelease,
  change?: (template: string) => string,
): Promise<Bootstrapped> {
  const { id, machine, working, port, stop } = await enrolled(binary, release, change);
  const { agent } = machine;
  const lab = await ensureKeyPair(working, 'lab');
  const reply = await agent.initialize({
    operation: 'init-1',
    seal: 'shamir',
    shares: 1,
    threshold: 1,
    recipients: [lab.public],
    root_recipient: lab.public,
  });
  const share = await decryptMessage(reply.shares[0] ?? '', lab);
  await agent.open();
  await agent.unseal({ key: share });
  await until('it leads', async () => {
    const { code } = await port.health();
    return code === 200 ? true : { not: code };
  });
  return {
    id,
    machine,
    share,
    port,
    root: port.withToken(await decryptMessage(reply.root_token, lab)),
    stop,
  };
}
