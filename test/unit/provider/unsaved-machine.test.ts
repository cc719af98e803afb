import { afterEach, describe, expect, test, vi } from 'vitest';
import { NO_OP_STATE, OpStateStore, writeSpec } from '../../../src/cluster/index.js';
import { openEnvironment } from '../../../src/environment/index.js';
import { digestOfIdentity } from '../../../src/operations/adopt/lost-store/nodes.js';
import { HostsClient } from '../../../src/platforms/hosts/client.js';
import { writeSite } from '../../../src/platforms/index.js';
import { MachineRegistry } from '../../../src/platforms/machine-registry.js';
import { Deployment } from '../../../src/provider/deployment.js';
import { claimMembers } from '../../../src/provider/lost-state.js';
import { hostedMachine } from '../../../src/provider/resources/hosted-machine.js';
import { declarationOf, seedOf, unsavedMachine } from '../../../src/provider/unsaved-machine.js';
import { identityDocument } from '../../../src/schema/index.js';
import { quorateHostedMachine } from '../../../src/schema/resources/index.js';
import { emptyProject } from '../../support/cli/project.js';
import { spec } from '../../support/cluster/spec/example.js';
import { called } from '../../support/provider/resources/harness.js';

const OLD = { id: 'a-00000001', address: '127.64.205.1:8210' };
const NEW = { id: 'a-00000002', address: '127.64.205.1:8220' };
const MACHINE = { slot: 'a', zone: 'one', image: `sha256:${'1'.repeat(64)}` };
const CONFIG = {
  ...MACHINE,
  ...{ environment: 'test', host: '127.64.205.1', node_addresses: [OLD.address, NEW.address], seed: '{"access":{}}' },
  ...{ bake: null, architecture: null, gateway: null, listener: null, client_tls: null },
  login: { user: null, port: 1, host_key: null, identity_file: null },
};

afterEach(() => void vi.restoreAllMocks());

/** The store after an upgrade was killed while both nodes of a server were members. */
async function killedUpgrade(opState: object = {}) {
  const dir = await emptyProject();
  const environment = openEnvironment(dir, 'test');
  const { store } = environment;
  await writeSpec(store, spec([NEW.id]));
  await writeSite(store, { type: 'hosts' });
  const recorded = { ...MACHINE, instance: CONFIG.host, host_key: '', pinned_at: '', claimed: true, released: false };
  await new MachineRegistry(store).add({ ...recorded, ...OLD });
  await new MachineRegistry(store).add({ ...recorded, ...NEW, unsaved: declarationOf(CONFIG) });
  const lastServers = [OLD, NEW].map((node) => ({ ...node, voter: true, healthy: true }));
  await new OpStateStore(store).write({ ...NO_OP_STATE, lastServers, established: [OLD.id], ...opState });
  const state = vi.spyOn(HostsClient.prototype, 'state').mockResolvedValue('running');
  return { dir, environment, state, resource: called(quorateHostedMachine, hostedMachine, dir) };
}

describe('the new node of a killed upgrade', () => {
  test('is planned and reused if the state does not have it', async () => {
    const { resource } = await killedUpgrade();
    expect(await resource.plan(null, CONFIG)).toMatchObject({ diagnostics: [], planned: NEW });
    const applied = await resource.apply(null, { ...CONFIG, ...NEW, status: 'running' });
    expect(applied).toMatchObject({ diagnostics: [], state: NEW });
    expect(resource.lines.join()).toContain('kept from an earlier deploy');
  });

  test('does not become its own replacement', async () => {
    const { resource, dir } = await killedUpgrade();
    const deployment = new Deployment(dir, dir);
    deployment.run.stored.add(NEW.id);
    const { diagnostics } = await resource.plan(null, CONFIG, deployment);
    expect(diagnostics).toMatchObject([{ summary: expect.stringContaining('cannot be replaced yet') }]);
  });

  test.each([
    ['for another image', {}, { image: `sha256:${'2'.repeat(64)}` }],
    ['for other networks', {}, { seed: '{"access":{"clients":[]}}' }],
    ['on another server', {}, { host: '127.64.205.2' }],
    ['without its address', {}, { node_addresses: [OLD.address] }],
    ['if it was declared lost', { declaredLost: [NEW.id] }, {}],
    ['if the cluster has converged on it', { established: [NEW.id] }, {}],
    ['if the cluster was destroyed', { dissolved: true }, {}],
  ])('is not reused %s', async (_, opState, change) => {
    const { environment } = await killedUpgrade(opState);
    expect(await unsavedMachine(environment, { ...CONFIG, ...change })).toBeUndefined();
  });

  test('is reused only while it runs, and until an apply has ended', async () => {
    const { environment, state } = await killedUpgrade();
    state.mockResolvedValueOnce('gone');
    expect(await unsavedMachine(environment, CONFIG)).toBeUndefined();
    expect(await unsavedMachine(environment, CONFIG)).toEqual(NEW);
    await claimMembers(environment, spec([NEW.id]));
    expect(await unsavedMachine(environment, CONFIG)).toBeUndefined();
  });
});

describe('a node that the rebuild of a store has found', () => {
  const seed = { schema: 1, access: { operators: ['192.0.2.0/24'], balancers: ['192.0.2.0/24'], members: [] } };
  const config = { ...CONFIG, seed: JSON.stringify(seed) };

  async function found() {
    const { environment } = await killedUpgrade({ established: [NEW.id] });
    const position = { ...MACHINE, environment: 'test', role: 'member', address: NEW.address, machine_id: NEW.id };
    const identity = identityDocument.parse({ ...seedOf(config, 'ssh-ed25519 lost'), ...position });
    await new MachineRegistry(environment.store).change(NEW.id, { unsaved: digestOfIdentity(identity) });
    return environment;
  }

  test('is kept if the stack declares exactly that node', async () => {
    expect(await unsavedMachine(await found(), config)).toEqual(NEW);
  });

  test.each([
    ['another image', { image: `sha256:${'2'.repeat(64)}` }],
    ['one more network', { seed: config.seed.replace('"192', '"198.51.100.0/24","192') }],
  ])('is not kept for %s', async (_, change) => {
    expect(await unsavedMachine(await found(), { ...config, ...change })).toBeUndefined();
  });
});
