import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { rootCertificates } from 'node:tls';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { OpStateStore } from '../../../../src/cluster/index.js';
import { NO_OP_STATE } from '../../../../src/cluster/model/operation-state.js';
import { keepSealCredentials } from '../../../../src/custody/index.js';
import { openEnvironment } from '../../../../src/environment/index.js';
import { UNKNOWN } from '../../../../src/provider/protocol/index.js';
import { cluster } from '../../../../src/provider/resources/cluster.js';
import { quorateCluster } from '../../../../src/schema/resources/index.js';
import { spec, THREE } from '../../../support/cluster/spec/example.js';
import { called } from '../../../support/provider/resources/harness.js';

type Values = Readonly<Record<string, unknown>>;

const CONFIG: Values = { ...spec(THREE), environment: 'lab', deletion_protection: false };
const PEOPLE = {
  type: 'pgp',
  shares: 2,
  threshold: 2,
  recipients: ['curve25519', 'rsa2048'].map((name) =>
    readFileSync(new URL(`../../../support/custody/pgp/fixtures/gnupg-${name}.asc`, import.meta.url), 'utf8'),
  ),
};
const STATE: Values = {
  ...CONFIG,
  id: 'lab',
  cluster_id: 'c-1',
  converged: true,
  down: [],
  drift: [],
  plugins: [],
  executable_audit: [],
  auth_contents: null,
  second_leads: null,
  leaderless: null,
  stranded_snapshots: null,
  membership_plan: null,
};

function project() {
  const dir = mkdtempSync(path.join(tmpdir(), 'cluster-resource-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  return { ...called(quorateCluster, cluster, dir), dir };
}

const stepsOf = (planned: unknown) =>
  ((planned as { membership_plan: { step: string }[] }).membership_plan ?? []).map(({ step }) => step);

describe('the plan of a cluster', () => {
  test('has no change for a converged cluster and the same stack', async () => {
    const { planned, diagnostics } = await project().plan(STATE, CONFIG);
    expect(planned).toEqual(STATE);
    expect(diagnostics).toEqual([]);
  });

  test('restarts each node for other options of the engine, and replaces none', async () => {
    const { planned, diagnostics } = await project().plan(STATE, { ...CONFIG, engine_options: { log_level: 'debug' } });
    expect(diagnostics).toEqual([]);
    expect(stepsOf(planned).filter((step) => step.startsWith('restart'))).toHaveLength(3);
    expect(stepsOf(planned).join()).not.toMatch(/join|remove/);
  });

  test.each([
    [{ engine_options: { configuration: 'api_addr = "x"' } }, 'api_addr: Quorate sets it'],
    [{ engine_options: { configuration: 'telemetry { circonus_api_token = "x" }' } }, 'is a secret'],
    [
      {
        engine_options: { audit_devices: { siem: { address: 'tcp://127.0.0.1:9090' } } },
        audit: { ship_to: 'file:///audit', when_full: 'refuse' },
      },
      'would not refuse requests',
    ],
  ])('refuses %j', async (change, reason) => {
    const { diagnostics } = await project().plan(STATE, { ...CONFIG, ...change });
    expect(diagnostics).toMatchObject([{ severity: 'ERROR', summary: expect.stringContaining(reason) }]);
  });

  test("refuses a move from the environment's own transit server to another", async () => {
    const key = { address: 'https://127.0.0.1:8200', key_name: 'k', mount_path: 'transit' };
    const { diagnostics } = await project().plan(
      { ...STATE, seal: { type: 'transit', ...key, options: {} } },
      { ...CONFIG, seal: { type: 'transit', options: { ...key, credentials_id: '1' } } },
    );
    expect(diagnostics).toMatchObject([{ severity: 'ERROR', summary: expect.stringContaining('one transit server') }]);
  });

  test('of a first deploy is refused while the credentials of its seal are not stored', async () => {
    const options = { project: 'p', region: 'r', key_ring: 'ring', crypto_key: 'key', credentials_id: '1' };
    const { plan, dir } = project();
    const config = { ...CONFIG, seal: { type: 'gcpckms', options } };
    const refusals = async () => {
      const { diagnostics } = await plan(null, config);
      return diagnostics.filter(({ severity }) => severity === 'ERROR').map(({ summary }) => summary);
    };
    expect(await refusals()).toEqual([expect.stringContaining('QRT-SEAL-CREDENTIALS')]);
    await keepSealCredentials(openEnvironment(dir, 'lab').working, '1', '{"type":"service_account"}');
    expect(await refusals()).toEqual([]);
  });

  test('lists the same steps of a repair at plan time and during apply, whatever id the new machine gets', async () => {
    const { plan } = project();
    const prior = { ...STATE, converged: false, down: ['b'] };
    const members = CONFIG['members'] as Record<string, Values>;
    const withNew = (machine_id: unknown, address: unknown) => ({
      ...CONFIG,
      members: { ...members, b: { ...members['b'], machine_id, address } },
    });
    const first = await plan(prior, withNew(UNKNOWN, UNKNOWN));
    const second = await plan(prior, withNew('b-99999999', '127.64.205.77'));
    const steps = stepsOf(first.planned);
    expect(steps).toContain('remove old b');
    expect(steps.indexOf('join new b')).toBeGreaterThan(steps.indexOf('remove old b'));
    expect(first.planned).toMatchObject({ converged: true, down: [] });
    expect(stepsOf(second.planned)).toEqual(steps);
  });

  test('is unknown, with a warning, if neither members nor machines explain why the cluster differs', async () => {
    const { planned, diagnostics } = await project().plan({ ...STATE, converged: false }, CONFIG);
    expect(planned).toMatchObject({ converged: true, membership_plan: UNKNOWN });
    expect(diagnostics).toMatchObject([{ severity: 'WARNING', summary: 'the membership plan cannot be known yet' }]);
  });

  test.each([{}, { settings: UNKNOWN }, { custody: UNKNOWN }, { members: UNKNOWN }, { follower_reads: true }])(
    'refuses a downgrade with a peer seal, also if its steps are unknown (%#)',
    async (unknown) => {
      const seal = { type: 'peers', options: {} };
      const { members } = spec(['a-00000004', 'b-00000005', 'c-00000006']);
      const older = { ...CONFIG, seal, members, engine: { name: 'vault', version: '1.20.0' }, ...unknown };
      const { diagnostics } = await project().plan({ ...STATE, seal }, older);
      expect(diagnostics[0]).toMatchObject({ severity: 'ERROR', summary: expect.stringContaining('QRT-DOWNGRADE') });
    },
  );

  test('does not refuse a destroy for a downgrade in the stack', async () => {
    onTestFinished(() => void vi.unstubAllEnvs());
    const { members } = spec(['a-00000004', 'b-00000005', 'c-00000006']);
    const older = { ...CONFIG, members, engine: { name: 'vault', version: '1.20.0' } };
    vi.stubEnv('QUORATE_DESTROYING', '0');
    expect((await project().plan(STATE, older)).diagnostics[0]?.summary).toContain('QRT-DOWNGRADE');
    vi.stubEnv('QUORATE_DESTROYING', '1');
    expect((await project().plan(STATE, older)).diagnostics).toEqual([]);
  });

  test('starts a stopped machine that the stack keeps', async () => {
    const { planned, diagnostics } = await project().plan({ ...STATE, converged: false, down: ['b'] }, CONFIG);
    expect(planned).toMatchObject({ membership_plan: [{ step: 'start b', voters: 3, quorum: 2, tolerance: 1 }] });
    expect(diagnostics).toEqual([]);
  });

  test('has no steps and no warning if settings of the engine are all that differs', async () => {
    const drifted = { ...STATE, converged: false, drift: ['policy app is missing'] };
    expect(await project().plan(drifted, CONFIG)).toMatchObject({ planned: { membership_plan: [] }, diagnostics: [] });
  });

  test.each([
    {
      names_certificate: { command: ['sign'], certificate: null, key: null, roots: null },
      names: ['vault.example.com'],
    },
    { settings: { performance_multiplier: 1, ui: true, measure: true } },
    { settings: { performance_multiplier: 2, ui: false, measure: true } },
    { max_entry_size: 2_097_152 },
    { proxy: { url: 'http://proxy.example.com:3128', except: [] } },
    { ca_certificates: rootCertificates[0] },
  ])('restarts every node for %j, and no other voter may fail meanwhile', async (change) => {
    const { planned } = await project().plan(STATE, { ...CONFIG, ...change });
    const restarts = ['b', 'c', 'a'].map((slot) => ({ step: `restart ${slot}`, voters: 3, tolerance: 0 }));
    expect(planned).toMatchObject({ membership_plan: restarts });
  });

  test('stops, and names the recovery, if the machines of most voters are gone', async () => {
    const { plan, dir } = project();
    const { store, driver } = openEnvironment(dir, 'lab');
    const lastServers = THREE.map((id) => ({ id, address: id, voter: true, healthy: true }));
    await new OpStateStore(store).write({ ...NO_OP_STATE, lastServers });
    vi.spyOn(Object.getPrototypeOf(driver), 'state').mockImplementation(async (id) =>
      id === THREE[0] ? 'running' : 'gone',
    );
    onTestFinished(() => void vi.restoreAllMocks());
    const { planned, diagnostics } = await plan({ ...STATE, converged: false, down: ['b', 'c'] }, CONFIG);
    expect(planned).toMatchObject({ membership_plan: [{ step: 'stop', voters: 3, tolerance: 0, shortfall: 1 }] });
    expect(diagnostics).toMatchObject([{ detail: expect.stringContaining('recover quorum lab') }]);
  });

  test('has no steps if only deletion protection changed', async () => {
    const { planned } = await project().plan({ ...STATE, deletion_protection: true }, CONFIG);
    expect(planned).toMatchObject({ membership_plan: [] });
  });

  const toOpenBao = { ...CONFIG, engine: { name: 'openbao', version: '2.7.2' } };

  test('tries a move to OpenBao on a copy before any node joins, and names the only way back', async () => {
    const members = Object.fromEntries(
      Object.entries(CONFIG['members'] as Record<string, Values>).map(([slot, member]) => [
        slot,
        { ...member, machine_id: UNKNOWN, address: UNKNOWN, image: `sha256:${'b'.repeat(64)}`, version: '2.7.2' },
      ]),
    );
    const { planned, diagnostics } = await project().plan(STATE, { ...toOpenBao, members });
    expect(diagnostics).toEqual([]);
    const steps = stepsOf(planned);
    const tried = steps.indexOf('try openbao 2.7.2 on a copy of the snapshot');
    expect(steps.indexOf('take and verify the pre-upgrade snapshot')).toBe(tried - 1);
    expect(steps.findIndex((step) => step.startsWith('join'))).toBeGreaterThan(tried);
    expect(JSON.stringify(planned)).toContain('the leader, only the snapshot can undo the upgrade');
  });

  test('refuses a move to OpenBao if it cannot serve existing mounts, and names them', async () => {
    const { diagnostics } = await project().plan({ ...STATE, plugins: ['ldap (auth/ldap/)', 'aws (aws/)'] }, toOpenBao);
    expect(diagnostics).toMatchObject([
      { severity: 'ERROR', summary: expect.stringMatching(/QRT-PLUGIN-MISSING.*ldap \(auth\/ldap\/\), aws \(aws\/\)/) },
    ]);
  });

  test('refuses an image that loses or changes a plugin of the catalogue, until that is deregistered', async () => {
    const ours = { type: 'database', name: 'ours', version: 'v1.0.0', command: 'ours', sha256: 'a'.repeat(64) };
    const refusals = async (plugins: readonly string[], image_plugins: unknown) => {
      const prior = { ...STATE, image_plugins: [ours], plugins };
      const { diagnostics } = await project().plan(prior, { ...CONFIG, image_plugins });
      return diagnostics.map(({ detail }) => detail);
    };
    const registered = ['database ours v1.0.0 (in the catalogue)'];
    const fix = [expect.stringContaining('vault plugin deregister -version=v1.0.0 database ours')];
    expect(await refusals(registered, null)).toEqual(fix);
    expect(await refusals(registered, [{ ...ours, sha256: 'b'.repeat(64) }])).toEqual(fix);
    expect(await refusals(registered, [{ ...ours, version: 'v2.0.0', command: 'next' }, ours])).toEqual([]);
    expect(await refusals([], null)).toEqual([]);
  });

  describe('of an OpenBao cluster', () => {
    const openBao = (standby_reads: boolean | null) => ({ ...toOpenBao, standby_reads });
    const summaries = async (before: boolean | null, after: boolean | null) => {
      const { diagnostics } = await project().plan({ ...STATE, ...openBao(before) }, openBao(after));
      return diagnostics.map(({ summary }) => summary);
    };

    test('says when reads move to the leader, and when standbys get them', async () => {
      expect(await summaries(true, false)).toEqual(['the leader of lab will answer all reads of clients']);
      expect(await summaries(false, true)).toEqual(['standbys of lab will answer reads themselves']);
      expect(await summaries(true, true)).toEqual([]);
      expect(await summaries(false, null)).toEqual([]);
    });
  });

  const toVaultTwo = { ...CONFIG, engine: { name: 'vault', version: '2.0.4' } };
  const TWICE = { app: 'path "kv/*" {\n  capabilities = ["read"]\n  capabilities = ["list"]\n}' };
  const EXECUTABLE = ['old/ (mode 0755)'];

  test('refuses Vault 2 before any machine is made if it would refuse a policy or an audit device, and names them', async () => {
    const prior = { ...STATE, policies: TWICE, executable_audit: EXECUTABLE };
    const { diagnostics } = await project().plan(prior, { ...toVaultTwo, policies: TWICE });
    expect(diagnostics).toMatchObject([
      {
        severity: 'ERROR',
        summary: expect.stringMatching(
          /QRT-ENGINE-STRICTER: vault 2\.0\.4 .*policy app sets capabilities twice; .*audit device old\/ \(mode 0755\)/,
        ),
      },
    ]);
  });

  test('allows Vault 2 with a stack that corrects the policy in the same deploy', async () => {
    const { diagnostics } = await project().plan({ ...STATE, policies: TWICE }, toVaultTwo);
    expect(diagnostics).toEqual([]);
  });

  test('lets a cluster that has such a device go on to the next patch release, as before', async () => {
    const next = { ...CONFIG, engine: { name: 'vault', version: '1.21.2' } };
    expect((await project().plan({ ...STATE, executable_audit: EXECUTABLE }, next)).diagnostics).toEqual([]);
  });

  test('leaves other policies to the trial when the engine becomes stricter, and warns if that is skipped', async () => {
    const prior = { ...STATE, engine: { name: 'vault', version: '1.19.0' } };
    expect((await project().plan(prior, CONFIG)).diagnostics).toEqual([]);
    const skipped = { ...CONFIG, allow_unknown_version_pair: true };
    expect((await project().plan(prior, skipped)).diagnostics).toMatchObject([
      { severity: 'WARNING', detail: expect.stringContaining('quorate rehearse') },
    ]);
  });

  test('names the share holders of a new cluster, with their fingerprints', async () => {
    const { planned, diagnostics } = await project().plan(null, { ...CONFIG, custody: PEOPLE });
    expect(diagnostics).toEqual([]);
    const { membership_plan: steps } = planned as { membership_plan: { step: string; reason: string }[] };
    expect(steps.filter(({ reason }) => reason.includes('shares go to')).map(({ step }) => step)).toEqual([
      'initialize a',
    ]);
    expect(steps.find(({ step }) => step === 'initialize a')?.reason).toMatch(
      /its shares go to .+ \([0-9a-f]{40}\), .+ \([0-9a-f]{40}\), of whom 2 are needed$/,
    );
  });

  test('warns that other share holders in the stack do not get shares by it', async () => {
    const prior = { ...STATE, custody: PEOPLE };
    expect((await project().plan(prior, { ...CONFIG, custody: PEOPLE })).diagnostics).toEqual([]);
    const custody = { ...PEOPLE, recipients: PEOPLE.recipients.toReversed() };
    expect((await project().plan(prior, { ...CONFIG, custody })).diagnostics).toMatchObject([
      { severity: 'WARNING', detail: expect.stringContaining('quorate keys rekey lab') },
    ]);
  });

  test('has no change if a policy or a key of a share holder has other line ends only', async () => {
    const withEnds = (end: string) => ({
      policies: { app: `path "kv/*" {${end}}` },
      custody: { ...PEOPLE, recipients: PEOPLE.recipients.map((key) => key.replaceAll('\n', end)) },
    });
    const prior = { ...STATE, ...withEnds('\r\n') };
    const { planned, diagnostics } = await project().plan(prior, { ...CONFIG, ...withEnds('\n') });
    expect(planned).toEqual(prior);
    expect(diagnostics).toEqual([]);
  });

  test('never replaces the cluster, whatever changed', async () => {
    const changes: Values[] = [{ name: 'other' }, { balancer_address: null }, { environment: 'other' }];
    for (const change of changes) {
      expect((await project().plan(STATE, { ...CONFIG, ...change })).requires_replace).toEqual([]);
    }
  });
});

describe('a cluster that cannot be observed', () => {
  test('is kept in state as it was, with a warning', async () => {
    const { state, diagnostics } = await project().read(STATE);
    expect(state).toEqual(STATE);
    expect(diagnostics).toMatchObject([{ severity: 'WARNING', summary: 'the cluster of lab could not be observed' }]);
  });
});

describe('a protected cluster', () => {
  test('is not deleted, and the message names the setting', async () => {
    const prior = { ...STATE, deletion_protection: true };
    const { state, diagnostics } = await project().apply(prior, null);
    expect(state).toEqual(prior);
    expect(diagnostics).toMatchObject([{ severity: 'ERROR', summary: expect.stringContaining('QRT-PROTECTED') }]);
    expect(JSON.stringify(diagnostics)).toContain('deletionProtection: false');
  });
});
