import { describe, expect, it } from 'vitest';
import { configure, renewSealToken } from '../../../../src/cluster/steps/configure.js';
import { confirmKeys, initialize } from '../../../../src/cluster/steps/initialize.js';
import { migrateSeal, setAutopilot } from '../../../../src/cluster/steps/run-step.js';
import { unseal } from '../../../../src/cluster/steps/unseal.js';
import { ensureKeyPair, keepSealCredentials } from '../../../../src/custody/index.js';
import { spec, THREE } from '../../../support/cluster/spec/example.js';
import { CLUSTER_ID, intent, reply } from '../../../support/custody/initialization.js';
import { context, engine } from './support/context.js';
import { encryptedTo } from './support/encrypted.js';

const [A] = THREE;

describe('autopilot', () => {
  it('gets only the settings that are named, and keeps the others; durations are whole seconds', async () => {
    const asked: unknown[] = [];
    const autopilot = { configure: async (body: unknown) => void asked.push(body) };
    const steps = context({ engines: { [A]: engine(200, { autopilot }) } });
    await setAutopilot(steps, { serverStabilizationTime: 1 });
    await setAutopilot(steps, { cleanupDeadServers: false, minQuorum: 0, lastContactThreshold: 10 });
    expect(asked).toEqual([
      { server_stabilization_time: '1s' },
      { cleanup_dead_servers: false, min_quorum: 0, last_contact_threshold: '10s' },
    ]);
  });
});

describe('configuration', () => {
  it.each([
    ['brings a token for the seal to a node that starts with it', null, null, { seal_token: 'token' }],
    ['brings a token to a node that is going to have that seal', 'sha256:before', 'shamir', { seal_token: 'token' }],
    ['brings no token to a node that has one', 'sha256:before', 'transit', {}],
  ])('%s', async (_, digest, seal, expected) => {
    const asked: Record<string, unknown>[] = [];
    const agent = {
      status: async () => ({ configuration: { digest }, engine: { seal_type: seal } }),
      configure: async (body: Record<string, unknown>) => void asked.push(body),
    };
    await configure(context({ agents: { [A]: agent }, sealToken: 'token' }), A);
    const [{ configuration, ...rest } = {}] = asked;
    expect(configuration).toMatchObject({ cluster_name: 'vault' });
    expect(rest).toEqual(expected);
  });
});

it.each([configure, renewSealToken])('an old node keeps its release in %o', async (deliver) => {
  const release = { name: 'openbao', version: '2.6.2' };
  const asked: unknown[] = [];
  const agent = {
    status: async () => ({ configuration: { digest: 'sha256:before' }, engine: { seal_type: 'transit', release } }),
    configure: async (body: unknown) => void asked.push(body),
  };
  const steps = context({ agents: { [A]: agent, 'a-old': agent }, sealToken: 'token' });
  await deliver(steps, 'a-old');
  await deliver(steps, A);
  expect(steps.spec.engine).not.toEqual(release);
  expect(asked).toMatchObject([
    { configuration: { engine: release } },
    { configuration: { engine: steps.spec.engine } },
  ]);
});

it('a node gets the credentials that the stack names for its seal', async () => {
  const asked: Record<string, unknown>[] = [];
  const agent = {
    status: async () => ({ configuration: { digest: 'sha256:before' }, engine: { seal_type: 'pkcs11' } }),
    configure: async (body: Record<string, unknown>) => void asked.push(body),
  };
  const none = { address: null, key_name: null, mount_path: null, region: null, kms_key_id: null };
  const options = { lib: '/hsm.so', token_label: 't', key_label: 'k', credentials_id: '2' };
  const steps = context({ agents: { [A]: agent } });
  const wanted = { ...steps, spec: spec(THREE, { seal: { ...none, type: 'pkcs11', options } }) };
  await expect(configure(wanted, A)).rejects.toMatchObject({ code: 'QRT-SEAL-CREDENTIALS' });
  for (const id of ['1', '2']) await keepSealCredentials(steps.access.working, id, `pin-${id}`);
  await configure(wanted, A);
  expect(asked).toMatchObject([{ seal_credentials: 'pin-2' }]);
});

describe('keys', () => {
  it('are deleted on the node only once custody has confirmed their cluster', async () => {
    const forgotten: unknown[] = [];
    const agent = {
      forgetInitialization: async (operation: string) =>
        void forgotten.push([operation, (await steps.access.sealed.read())?.state]),
    };
    const steps = context({ agents: { [reply.node_id]: agent } });
    await steps.access.sealed.apply({ event: 'intend', intent });
    await steps.access.sealed.apply({ event: 'reply', reply });
    await confirmKeys(steps, CLUSTER_ID);
    expect(forgotten).toEqual([[intent.operation, 'confirmed']]);
  });

  it.each([
    ['closed', false, true],
    ['closed', true, false],
    ['public', false, false],
  ])(
    'beside a replaced machine whose engine does not start (%s, with data: %s) are made: %s',
    async (listener, used, made) => {
      const asked: unknown[] = [];
      const agent = (status: object) => ({
        status: async () => ({ agent: {}, configuration: { digest: 'sha256:1' }, ...status }),
        initialization: async () => ({ state: 'none' }),
        initialize: (request: unknown) => Promise.reject(asked.push(request)),
      });
      const [a, b, c] = THREE;
      const old = agent({ listener, engine: { initialized: null, has_data: used } });
      const empty = agent({ listener: 'closed', engine: { initialized: false, has_data: false } });
      const steps = context({ agents: { [a]: empty, [b]: old, [c]: old } });
      Object.assign(steps.access.platform, { targets: async () => new Map() });
      await initialize({ ...steps, spec: spec([a]) }, a).catch(() => undefined);
      expect(asked.length > 0).toBe(made);
    },
  );

  it('are not made while one machine does not answer: it could hold a cluster', async () => {
    const empty = { initialized: false, has_data: false, cluster_id: null };
    const status = { engine: empty, listener: 'closed', configuration: { digest: 'sha256:1', restart_needed: false } };
    const answering = { status: async () => status, initialization: async () => ({ state: 'none' }) };
    const silent = { status: () => Promise.reject(new Error('no answer')) };
    const [a, b, c] = THREE;
    const steps = context({ agents: { [a]: answering, [b]: answering, [c]: silent } });
    Object.assign(steps.access.platform, { targets: async () => new Map() });
    await expect(initialize(steps, a)).rejects.toMatchObject({
      code: 'QRT-NODE-UNREACHABLE',
      message: expect.stringContaining(c),
    });
    expect(await steps.access.sealed.read()).toBeUndefined();
  });
});

describe('unsealing without a person', () => {
  it('gives as many shares as are needed, decrypted with the lab’s key, and waits until the node is unsealed', async () => {
    const given: string[] = [];
    const agent = {
      unseal: async ({ key }: { key: string }) => void given.push(key),
      status: async () => ({ engine: { sealed: given.length < intent.threshold } }),
    };
    const steps = context({ agents: { [A]: agent } });
    const lab = await ensureKeyPair(steps.access.working, 'lab');
    const shares = await Promise.all(['aa', 'bb', 'cc'].map((share) => encryptedTo(lab, share)));
    await steps.access.sealed.apply({ event: 'intend', intent });
    await steps.access.sealed.apply({ event: 'reply', reply: { ...reply, shares } });
    await unseal(steps, A);
    expect(given).toEqual(['aa', 'bb']);
  });

  it('is refused where custody holds no shares', async () => {
    await expect(unseal(context(), A)).rejects.toThrow(`no shares to unseal ${A}`);
  });
});

it.each([
  { from: 'transit', restart_needed: true, restarts: true },
  { from: 'transit', restart_needed: false, restarts: false },
  { from: 'shamir', restart_needed: false, restarts: true },
])(
  'a node restarts for a seal migration, unless another run has restarted it already ($from, $restart_needed)',
  async ({ from, restart_needed, restarts }) => {
    const done: string[] = [];
    const agent = {
      status: async () => ({
        configuration: { digest: 'sha256:before', restart_needed },
        engine: { seal_type: 'shamir' },
      }),
      configure: async () => void done.push('configure'),
      restart: async () => void done.push('restart'),
    };
    const step = { type: 'migrate-seal', node: A, from, to: 'shamir' } as const;
    await migrateSeal(context({ agents: { [A]: agent }, sealToken: 'token' }), step);
    expect(done).toEqual(restarts ? ['configure', 'restart'] : ['configure']);
  },
);
