import { randomBytes, randomInt } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { bundle, ensureKeyPair, FileSigner, WorkingStore } from '../../../../src/custody/index.js';
import type { EngineRelease, ImagePlugin, RuntimeConfiguration } from '../../../../src/schema/index.js';
import { AgentProcess } from '../../../support/agent/agent-process.js';
import { CONFIGURATION, IDENTITY } from '../../../support/agent/machine.js';
import { sealPlugin } from '../../../support/agent/seal-plugins.js';
import { testEngine } from '../../../support/engine/test-engine.js';
import { EVERYTHING } from '../../../support/everything.js';
import { EmulatedAzure } from '../../../support/labs/emulated-azure.js';
import { MemoryStore } from '../../../support/state/memory-store.js';
import { until } from '../../../support/until.js';

const [FIRST, SECOND] = ['first~client.secret', 'second~client.secret'];

/** OpenBao has this seal only as a plugin, which takes minutes to build. */
const ENGINES: readonly (readonly [EngineRelease, () => Promise<readonly ImagePlugin[]>])[] = [
  EVERYTHING
    ? [{ name: 'openbao', version: '2.7.2' }, async () => [await sealPlugin('azurekeyvault')]]
    : [{ name: 'vault', version: '1.21.4' }, async () => []],
];

describe.each(ENGINES)('a node of $name with a key in Azure Key Vault', (release, plugins) => {
  let azure: EmulatedAzure;
  let machine: AgentProcess;
  const configured = (id: string, secret: string) => {
    const { tenantId: tenant_id, vaultName: vault_name, keyName: key_name, clientId: client_id } = azure.sealKey;
    const key = { tenant_id, vault_name, key_name, client_id, credentials_id: id };
    const seal: RuntimeConfiguration['seal'] = { type: 'azurekeyvault', ...key };
    const configuration = {
      ...CONFIGURATION,
      engine: release,
      peers: [],
      seal,
      proxy: { url: azure.proxy, except: [] },
    };
    return machine.agent.configure({ configuration, seal_credentials: secret });
  };
  const unsealed = () =>
    until('the engine is unsealed', async () => {
      const { engine } = await machine.agent.status();
      return engine.sealed === false ? engine : { not: engine };
    });

  beforeAll(async () => {
    azure = await EmulatedAzure.start();
    azure.secrets.add(FIRST);
    const { path } = azure.engine(release.name, release.version, await testEngine(release.version, release.name));
    const machine_id = `a-${randomBytes(4).toString('hex')}`;
    const address = `127.97.${randomInt(256)}.${randomInt(1, 255)}`;
    machine = await AgentProcess.start({ ...IDENTITY, machine_id, address }, path, undefined, await plugins());
    const working = new WorkingStore(new MemoryStore());
    const signer = new FileSigner(working, 'test');
    await signer.prepare();
    const { csr } = await machine.agent.certificateRequest();
    const { certificate } = await signer.signServer(csr, {
      machine_id,
      address,
      cluster_name: 'vault',
      balancer_address: null,
    });
    const { server, client } = await signer.authorities();
    await machine.agent.enrol({ certificate, server_ca: bundle(server), client_ca: bundle(client) });
    await configured('1', FIRST);
    await until('the engine answers', async () => {
      const { engine } = await machine.agent.status();
      return engine.health_code === 501 || { not: engine };
    });
    const lab = await ensureKeyPair(working, 'lab');
    const keys = { shares: 1, threshold: 1, recipients: [lab.public], root_recipient: lab.public };
    await machine.agent.initialize({ operation: 'init-1', seal: 'azurekeyvault', ...keys });
  }, 600_000);
  afterAll(async () => {
    await machine.stop();
    azure.stop();
  }, 30_000);

  it('opens by itself whenever it starts', async () => {
    expect(await unsealed()).toMatchObject({ seal_type: 'azurekeyvault' });
    const { unwrapped } = azure;
    await machine.agent.restart();
    await unsealed();
    expect(azure.unwrapped).toBeGreaterThan(unwrapped);
  });

  it('goes on with another client secret once it has started with it', async () => {
    azure.secrets.add(SECOND);
    await configured('2', SECOND);
    expect((await machine.agent.status()).configuration.restart_needed).toBe(true);
    azure.secrets.delete(FIRST);
    await machine.agent.restart();
    await unsealed();
  });

  it('has asked for nothing but its key, and has told no log of its secret', () => {
    expect([...azure.strangers]).toEqual([]);
    for (const file of [machine.home.engineLog, machine.home.state]) {
      expect(machine.read(file)).not.toMatch(/client\.secret/);
    }
  });
});
