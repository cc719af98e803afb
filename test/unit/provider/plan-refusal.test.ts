import { afterEach, describe, expect, test, vi } from 'vitest';
import { type ClusterSpec, type Observed, THIS_BUILD, writeSpec } from '../../../src/cluster/index.js';
import { keepSealCredentials } from '../../../src/custody/index.js';
import { operate } from '../../../src/operations/job/operate.js';
import { Deployment } from '../../../src/provider/deployment.js';
import { ownership } from '../../../src/provider/ownership.js';
import { refuseEarly } from '../../../src/provider/plan-refusal.js';
import { UNKNOWN } from '../../../src/provider/protocol/index.js';
import { encodeJson } from '../../../src/state/index.js';
import { emptyProject } from '../../support/cli/project.js';
import { spec, THREE } from '../../support/cluster/spec/example.js';
import { running, withNode, withReport } from '../cluster/builders.js';

const DEPLOYED = spec(THREE);
const NEW_MACHINES = { members: { a: { machine_id: UNKNOWN }, b: UNKNOWN, c: UNKNOWN } };
const HEALTHY = running(THREE);
const seal = (type: string, options = {}) => ({ ...DEPLOYED.seal, type, options });

afterEach(() => void vi.unstubAllEnvs());

/** A provider whose refresh has seen this cluster. `plan` returns severity and code of what it reports. */
async function refreshed(observed: Observed, stored: ClusterSpec = DEPLOYED) {
  const provider = new Deployment(await emptyProject());
  provider.run.observations.set('test', {
    spec: stored,
    observation: { observed, nodes: [] },
    as: 'deployer',
    special: null,
  });
  const plan = async (edit: object, state: object = {}) => {
    const found: string[] = [];
    const report = (severity: string) => (summary: string) => void found.push(`${severity} ${summary.split(':')[0]}`);
    const [prior, config] = [
      { ...DEPLOYED, down: [], ...state },
      { ...DEPLOYED, ...state, ...edit },
    ];
    const ctx = { provider, prior, config, warn: report('warning') };
    await refuseEarly(ctx as unknown as Parameters<typeof refuseEarly>[0]).catch((error: { code?: string }) =>
      found.push(`error ${error.code ?? error}`),
    );
    return found.join();
  };
  return { plan, environment: provider.environment('test') };
}

describe('a plan, after a deploy failed and left the state as it was,', () => {
  test.each([NEW_MACHINES, { members: UNKNOWN, seal: UNKNOWN, settings: UNKNOWN, custody: UNKNOWN }])(
    'refuses the revert of an upgrade whose version has been the leader (%#)',
    async (edit) => {
      expect(await (await refreshed(running(THREE, { version: '1.22.0' }))).plan(edit)).toBe('error QRT-DOWNGRADE');
      expect(await (await refreshed(HEALTHY)).plan(edit)).toBe('');
    },
  );

  test('allows the revert of a move to OpenBao while Vault is the leader', async () => {
    const observed = running(THREE, { release: { name: 'openbao', version: '1.21.1' } });
    const { plan } = await refreshed(observed, spec(THREE, { engine: { name: 'openbao', version: '2.4.1' } }));
    expect(await plan(NEW_MACHINES)).toBe('');
  });

  test.each([
    ['error QRT-SEAL-ROLLOUT', withReport(HEALTHY, THREE[2], { version: '1.22.0' })],
    ['error QRT-RESTART-HELD', withNode(HEALTHY, THREE[2], { machine: 'gone', report: null })],
    ['', HEALTHY],
  ])('reports "%s" for a seal migration', async (expected, observed) => {
    const edit = { seal: seal('shamir'), former_seal: DEPLOYED.seal, members: { ...DEPLOYED.members, c: UNKNOWN } };
    expect(await (await refreshed(observed)).plan(edit)).toBe(expected);
  });
});

describe.for([
  ['QRT-MOVED', { ...HEALTHY, opState: { ...HEALTHY.opState, movedTo: 'other' } }],
  [
    'QRT-RECOVERY-UNDERWAY',
    { ...HEALTHY, opState: { ...HEALTHY.opState, recovery: { by: 'me', node: 'a', since: '' } } },
  ],
  ['QRT-FOREIGN-DATA', { ...HEALTHY, custody: { state: 'none' } }],
] as const)('%s', ([code, observed]) => {
  test('fails a plan, unless that plan may lead to a destroy', async () => {
    const { plan } = await refreshed(observed);
    const unprotected = { deletion_protection: false };
    vi.stubEnv('QUORATE_DEPLOYING', '');
    expect(await plan(NEW_MACHINES)).toBe(`error ${code}`);
    expect(await plan(unprotected)).toBe(`warning ${code}`);
    expect(await plan(NEW_MACHINES, unprotected)).toBe(`warning ${code}`);
    vi.stubEnv('QUORATE_DEPLOYING', '1');
    expect(await plan(NEW_MACHINES, unprotected)).toBe(`error ${code}`);
  });

  test('lets a deploy start the machines that a recovery needs, but replace no others', async () => {
    const { plan } = await refreshed(observed);
    expect(await plan({}, { down: ['b'] })).toBe(`${code === 'QRT-MOVED' ? 'error' : 'warning'} ${code}`);
    expect(await plan(NEW_MACHINES, { down: ['b'] })).toBe(`error ${code}`);
  });
});

describe('the plan of a running cluster refuses', () => {
  test('credentials until they are stored', async () => {
    const { plan, environment } = await refreshed(HEALTHY);
    const edit = { snapshots: { storage: { credentials_id: '1' } } };
    expect(await plan(edit)).toBe('error QRT-STORAGE-CREDENTIALS');
    await keepSealCredentials(environment.working, '1', '{}');
    expect(await plan(edit)).toBe('');
  });

  test('a holder for whom the key of the peer seal cannot be encrypted', async () => {
    const { plan } = await refreshed(running(THREE, { sealType: 'peers' }));
    const custody = { type: 'pgp', shares: 1, threshold: 1, recipients: ['no key'] };
    expect(await plan({ custody }, { seal: seal('peers') })).toBe('error QRT-PGP-KEY');
  });

  test('missing certificate files, but only on the workstation that deploys', async () => {
    const { plan } = await refreshed(HEALTHY);
    const files = { command: null, certificate: 'tls.crt', key: 'tls.key', roots: null };
    const edit = { names: ['vault.example.com'], names_certificate: files };
    vi.stubEnv('QUORATE_DEPLOYING', '');
    expect(await plan(edit)).toBe('');
    vi.stubEnv('QUORATE_DEPLOYING', '1');
    expect(await plan(edit)).toBe('error QRT-NAMES-CERTIFICATE');
  });
});

describe('the Quorate of the last deploy', () => {
  test('is recorded', async () => {
    const { store } = (await refreshed(HEALTHY)).environment;
    await writeSpec(store, DEPLOYED);
    const stored = Buffer.from((await store.get('cluster/spec'))?.body ?? []).toString();
    expect(JSON.parse(stored).deployed_by).toEqual(THIS_BUILD);
  });

  test.each([
    [{ ...THIS_BUILD, version: '100.0.0' }, 'QRT-OLDER-QUORATE'],
    [{ ...THIS_BUILD, agent_revision: THIS_BUILD.agent_revision + 1 }, 'QRT-OLDER-QUORATE'],
    [THIS_BUILD, 'allowed'],
    [{ version: '0.1.0', agent_revision: 0 }, 'allowed'],
    [undefined, 'allowed'],
  ])('%j makes Terraform and commands end with %s, unless told otherwise', async (deployed_by, expected) => {
    const dir = await emptyProject();
    const environment = new Deployment(dir).environment('test');
    await environment.store.put('cluster/spec', encodeJson({ ...DEPLOYED, deployed_by }));
    const object = { type: 'quorate_machine', mark: null, prior: null, wanted: { environment: 'test' } };
    const outcomes = async () => {
      const results = await Promise.allSettled([
        ownership.check({ ...object, provider: new Deployment(dir), call: 'plan' }),
        ownership.check({ ...object, provider: new Deployment(dir), call: 'apply' }),
        operate(environment, 'configure', new AbortController().signal, async () => undefined),
      ]);
      return [...new Set(results.map((one) => (one.status === 'rejected' ? one.reason.code : 'allowed')))];
    };
    vi.stubEnv('QUORATE_ALLOW_OLDER', 'another');
    expect(await outcomes()).toEqual([expected]);
    vi.stubEnv('QUORATE_ALLOW_OLDER', 'test');
    expect(await outcomes()).toEqual(['allowed']);
  });
});
