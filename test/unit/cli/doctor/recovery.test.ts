import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';
import { Readable } from 'node:stream';
import { expect, onTestFinished, test, vi } from 'vitest';
import { doctorCommand } from '../../../../src/cli/doctor.js';
import { keysCommand } from '../../../../src/cli/keys.js';
import { snapshotCommand } from '../../../../src/cli/snapshot.js';
import { statusCommand } from '../../../../src/cli/status.js';
import type { ClusterSpec } from '../../../../src/cluster/index.js';
import { createPersonalKey, ensureKeyPair, readPersonalKey } from '../../../../src/custody/index.js';
import { recordClusterCheck, recordPull, recordSnapshotCheck } from '../../../../src/operations/backup/records.js';
import { readRecovery } from '../../../../src/operations/backup/recovery.js';
import type { DoctorReport } from '../../../../src/operations/health/doctor.js';
import { type StatusReport, snapshotStorage } from '../../../../src/schema/index.js';
import { call } from '../../../support/cli/called.js';
import { deployedProject } from '../../../support/cli/project.js';
import { HOURLY, initialize, sharesFor } from '../../../support/cli/recoverable.js';
import { spec as exampleSpec } from '../../../support/cluster/spec/example.js';
import { archiveOf } from '../../../support/snapshots/archive.js';
import { ORIGIN } from '../../../support/snapshots/kept.js';
import { temporaryDir } from '../../../support/state/temporary-dir.js';

const TEAM = ['a1', 'b2', 'c3'];
/** A storage whose only entry says that it has the initial shares. */
const CONFIG = '{"type":"shamir","nonce":""}';
const sized = (text: string) => String.fromCharCode(text.length) + text;
const STORAGE = sized(`\n${sized('core/seal-config')}\x12${sized(CONFIG)}`);

async function project(holders = TEAM, change: Partial<ClusterSpec> = {}) {
  const { dir, environment } = await deployedProject();
  const { spec, sealed } = await initialize(environment, holders, change);
  const recovery = () => readRecovery(environment, spec, undefined, { HOME: dir });
  const risks = async () => (await recovery())?.risks.map(({ id }) => id);
  const snapshot = async (cluster_id = ORIGIN.cluster_id, index = 42) => {
    const archive = Readable.from([await archiveOf(index, STORAGE)]);
    const manifest = await environment.snapshots.keep(archive, { ...ORIGIN, cluster_id });
    return { manifest, path: environment.snapshots.archiveOf(manifest.id), seal: 'shamir', fingerprint: null } as const;
  };
  return { dir, environment, spec, sealed, recovery, risks, snapshot };
}

test('a sole operator is told what each loss would mean, by warnings only, and status reminds them in one line', async () => {
  const env = { HOME: await temporaryDir() };
  const { fingerprint } = await readPersonalKey((await createPersonalKey(env, 'me')).file);
  const { dir } = await project([fingerprint]);
  vi.stubEnv('HOME', env.HOME);
  vi.stubEnv('XDG_CONFIG_HOME', undefined);
  onTestFinished(() => void vi.unstubAllEnvs());
  const { checks, recovery }: DoctorReport = JSON.parse((await call(doctorCommand, dir, ['test', '--json'])).stdout);
  const findings = checks.filter(({ check }) => /^(if|recovery)/.test(check));
  expect(findings.map(({ result, check, message }) => `${result} ${check}: ${message}`)).toEqual([
    expect.stringMatching(/^warn if computer lost: .*the store and the private key/),
    expect.stringMatching(/^warn if store lost: the shares are lost with it/),
    expect.stringMatching(/^warn if servers lost: the scheduled snapshots are lost/),
    'warn recovery risk: no snapshot copy outside the cluster',
    'warn recovery risk: store only on this workstation',
    'warn recovery risk: only one share holder',
    'warn recovery risk: shares not exported',
    'warn recovery risk: no backup verified',
  ]);
  const { stdout } = await call(statusCommand, dir, ['test']);
  expect(stdout).toMatch(/^recovery risks: no snapshot copy outside the cluster, store only .*doctor test`$/m);
  expect(JSON.parse((await call(statusCommand, dir, ['test', '--json'])).stdout).recovery.risks).toEqual(
    recovery?.risks,
  );
});

test('each fix closes its risk, and a rekey opens those of the shares again', async () => {
  const { dir, environment, spec, sealed, risks, snapshot } = await project();
  const file = await snapshot();
  await call(keysCommand, dir, ['export', 'test', '--to', await temporaryDir()]);
  expect(await risks()).toEqual(['no-snapshot-copy', 'local-store', 'backup-not-verified']);
  await call(snapshotCommand, dir, ['pull', 'test', 'latest', '--to', await temporaryDir()]);
  expect(await risks()).toEqual(['local-store', 'backup-not-verified']);
  await expect(recordSnapshotCheck(environment, spec, await snapshot('other', 43))).rejects.toThrow('another cluster');
  await recordSnapshotCheck(environment, spec, file);
  expect(await risks()).toEqual(['local-store']);

  await sealed.apply({ event: 'rekey', set: sharesFor(TEAM, 'second') });
  await sealed.apply({ event: 'rekey-proven' });
  await expect(recordSnapshotCheck(environment, spec, file)).rejects.toThrow('other shares');
  expect(await risks()).toEqual(['local-store', 'shares-not-exported', 'backup-not-verified']);
});

test('git ignores a snapshot that is pulled into a new directory of the project, but not into an existing one', async () => {
  const { dir, snapshot } = await project();
  const { id } = (await snapshot()).manifest;
  mkdirSync(`${dir}/existing`);
  for (const to of ['new', 'existing'])
    expect(await call(snapshotCommand, dir, ['pull', 'test', id, '--to', to])).toMatchObject({ exitCode: 0 });
  const git = (...args: string[]) => execFileSync('git', args, { cwd: dir, encoding: 'utf8', stdio: 'pipe' });
  git('init');
  expect(git('ls-files', '--others', '--exclude-standard', '*.snap')).toBe(`existing/${id}.snap\n`);
});

test.each([[['a1', 'b2']], [['a1', 'a1', 'b2']]])(
  'a majority of the holders %j depends on one person',
  async (holders) => {
    expect(await (await project(holders)).risks()).toContain('single-holder');
  },
);

test('only a recent pull counts as a copy, and pulling an older snapshot does not undo it', async () => {
  const { environment, recovery, risks, snapshot } = await project();
  const { manifest } = await snapshot();
  const old = { ...manifest, taken: '2020-01-02T00:00:00.000Z' };
  await recordPull(environment, old);
  expect((await recovery())?.risks[0]?.message).toBe('no snapshot copy outside the cluster since 2020-01-02');
  for (const one of [manifest, old]) await recordPull(environment, one);
  expect(await risks()).not.toContain('no-snapshot-copy');
});

test('copyTo counts only while it works, and not on a server of the cluster', async () => {
  const bucket = {
    bucket: 'copies',
    region: 'r',
    endpoint: 'https://s3.test',
    kms_key_id: null,
    credentials_file: null,
  };
  const { environment, spec } = await project(TEAM, {
    snapshots: { ...HOURLY, storage: snapshotStorage.parse(bucket) },
  });
  const state = { newest: 'now', size: 1, duration_ms: 1, failure: null, uncopied: 0, copy_failure: null };
  const first = async (change: object, host = 'one.test') => {
    const nodes = [{ host, address: '127.0.0.2:8210' }] as StatusReport['nodes'];
    return (await readRecovery(environment, spec, { nodes, snapshots: { ...state, ...change } }))?.risks[0];
  };
  expect(await first({})).toMatchObject({ id: 'local-store' });
  expect(await first({ newest: null })).toMatchObject({ id: 'no-snapshot-copy' });
  expect(await first({ copy_failure: { at: 'now', reason: 'denied' } })).toMatchObject({ id: 'no-snapshot-copy' });
  expect((await first({}, 's3.test'))?.fix).toContain('a server of the cluster');
});

test('with a key service, the cluster verifies the shares and a pull the checksums', async () => {
  const { environment, spec, risks, snapshot } = await project(TEAM, { seal: exampleSpec([]).seal });
  await recordClusterCheck(environment, spec);
  expect(await risks()).toContain('backup-not-verified');
  await recordPull(environment, (await snapshot()).manifest);
  expect(await risks()).not.toContain('backup-not-verified');
});

test("a lab's custody is a risk on servers, and a lab has none", async () => {
  const { environment } = await deployedProject();
  const { fingerprint } = await ensureKeyPair(environment.working, 'lab');
  const { spec } = await initialize(environment, [fingerprint], { snapshots: null });
  expect((await readRecovery(environment, spec))?.risks.map(({ id }) => id)).toContain('lab-custody');
  await environment.moveSite(null);
  expect(await readRecovery(environment, spec)).toEqual({ scenarios: [], risks: [] });
});

test('an adopted cluster, whose shares only the holders have, is reported as having no kits until a rekey', async () => {
  const custody = { type: 'pgp' as const, shares: 3, threshold: 2, recipients: [] };
  const { environment, sealed, risks } = await project(TEAM, { custody });
  const adopted = { ...(await sealed.read()), recipients: [], messages: [] };
  await environment.store.put('custody/sealed/vault/entry', Buffer.from(JSON.stringify(adopted)));
  expect(await risks()).toContain('no-kit');
  await sealed.apply({ event: 'rekey', set: sharesFor(TEAM, 'second') });
  await sealed.apply({ event: 'rekey-proven' });
  expect(await risks()).not.toContain('no-kit');
});

test.each([
  [true, /holders restore a backup under another seal with their kits \(not verified\)/],
  [false, /all data and backups are lost/],
])('with recovery_records: %s, the loss of a seal key has its own answer', async (recovery_records, outcome) => {
  const { seal, custody } = exampleSpec([]);
  const people = { custody: { ...custody, type: 'pgp' as const }, recovery_records };
  const lostKey = async (type: 'awskms' | 'peers') => {
    const { recovery } = await project(TEAM, { ...people, seal: { ...seal, type } });
    return (await recovery())?.scenarios.find(({ lost }) => lost === 'key');
  };
  expect(await lostKey('awskms')).toMatchObject({ at_risk: true, outcome: expect.stringMatching(outcome) });
  expect(await lostKey('peers')).toBeUndefined();
});
