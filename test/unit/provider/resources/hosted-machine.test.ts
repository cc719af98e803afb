import { expect, test } from 'vitest';
import { NO_OP_STATE, OpStateStore, readPeerSeal, writePeerSeal, writeSpec } from '../../../../src/cluster/index.js';
import { openEnvironment } from '../../../../src/environment/index.js';
import { writeSite } from '../../../../src/platforms/index.js';
import { MachineRegistry } from '../../../../src/platforms/machine-registry.js';
import { UNKNOWN } from '../../../../src/provider/protocol/index.js';
import { hostedMachine } from '../../../../src/provider/resources/hosted-machine.js';
import { quorateHostedMachine } from '../../../../src/schema/resources/index.js';
import { emptyProject } from '../../../support/cli/project.js';
import { spec, THREE } from '../../../support/cluster/spec/example.js';
import { called } from '../../../support/provider/resources/harness.js';

const NODES = [
  { id: 'a-00000001', address: '127.64.205.1:8210' },
  { id: 'a-00000002', address: '127.64.205.1:8220' },
];
const MACHINE = { slot: 'a', zone: 'one', image: `sha256:${'1'.repeat(64)}` };

test.each([
  [2, ['QRT-NO-ADDRESS']],
  [1, []],
])('the plan of a third node on a server with %i members reports %j', async (members, codes) => {
  const dir = await emptyProject();
  const { store } = openEnvironment(dir, 'test');
  await writeSpec(store, spec(THREE));
  await writeSite(store, { type: 'hosts' });
  const recorded = {
    ...MACHINE,
    instance: '127.64.205.1',
    host_key: '',
    pinned_at: '',
    claimed: true,
    released: false,
  };
  for (const node of NODES) await new MachineRegistry(store).add({ ...recorded, ...node });
  const lastServers = NODES.slice(0, members).map((node) => ({ ...node, voter: true, healthy: true }));
  await new OpStateStore(store).write({ ...NO_OP_STATE, lastServers });
  const { diagnostics } = await called(quorateHostedMachine, hostedMachine, dir).plan(null, {
    ...{ ...MACHINE, environment: 'test', host: '127.64.205.1', login: UNKNOWN, seed: UNKNOWN },
    node_addresses: NODES.map(({ address }) => address),
  });
  expect(diagnostics.map(({ summary }) => summary.split(':')[0])).toEqual(codes);
});

test.each([
  ['is wiped', 'wiped', ['a-00000001'], false],
  ['cannot be wiped', 'started', ['a-00000001'], true],
  ['cannot be wiped, and has only an earlier key', 'started', [], false],
] as const)(
  'a rotation is due only while a former node may have the key: it %s',
  async (_, phase, replaced, exposed) => {
    const dir = await emptyProject();
    const { store } = openEnvironment(dir, 'test');
    const node = { ...MACHINE, id: 'a-00000001', address: '127.64.205.1:8210' };
    const login = { user: null, port: 1, host_key: null, identity_file: null };
    const host = { ...login, address: '127.64.205.1' };
    await writeSite(store, { type: 'hosts' });
    const enrollment = { instance: host.address, host_key: '', pinned_at: '', claimed: true, released: true };
    await new MachineRegistry(store).add({ ...node, ...enrollment, host, phase });
    const keys = { fingerprint: '0'.repeat(16), stanza: 'static', revision: 1, generation: 1, previous: null } as const;
    await writePeerSeal(store, { ...keys, members: [], exposed: false, replaced: [...replaced] });
    const prior = { ...node, environment: 'test', host: host.address, node_addresses: [node.address], seed: '{}' };
    const resource = called(quorateHostedMachine, hostedMachine, dir);
    const { state, diagnostics } = await resource.apply({ ...prior, login, status: 'running' }, null);
    expect(state, JSON.stringify(diagnostics)).toBeNull();
    expect((await readPeerSeal(store)).exposed).toBe(exposed);
    expect(diagnostics.some(({ summary }) => summary.includes('may still have the key'))).toBe(exposed);
  },
);
