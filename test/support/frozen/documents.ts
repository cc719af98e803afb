// How the product reads each kind of document in a frozen store, and what it has to find there.
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { expect } from 'vitest';
import { findPeerSeal, OpStateStore, readPause, readRestoreRecord, readSpec } from '../../../src/cluster/index.js';
import { readDeclared } from '../../../src/cluster/settings/reconcile.js';
import { deployedBy, deployedWith } from '../../../src/cluster/spec/spec-store.js';
import {
  findMasterKey,
  operatorIdentity,
  readKeyPair,
  readMasterShares,
  SealedStore,
  staticSealKeys,
} from '../../../src/custody/index.js';
import { machineRecord, readRecord } from '../../../src/drivers/machine-record.js';
import { imagesInUse } from '../../../src/environment/images-used.js';
import type { Environment } from '../../../src/environment/index.js';
import { readPlanningAccess } from '../../../src/environment/planning-access.js';
import { currentShares, readRecords } from '../../../src/operations/backup/records.js';
import { readRollover } from '../../../src/operations/certificates/rollover.js';
import { plantedCanary } from '../../../src/operations/drills/restore.js';
import { allDrills } from '../../../src/operations/drills/restore-record.js';
import { readLastDeploy } from '../../../src/operations/heal/last-deploy.js';
import { readLastCheck } from '../../../src/operations/health/last-check.js';
import { createKits } from '../../../src/operations/kits/create.js';
import { RoutineMemory } from '../../../src/operations/routine/memory.js';
import { renderReport, rolloutReportSchema } from '../../../src/rollout-report/index.js';
import { readDocument, readHistory, readIdentity, readJournal } from '../../../src/state/index.js';
import { readLease } from '../../../src/state/lease.js';
import { type Frozen, HOLDERS, SECRET, THRESHOLD } from './releases.js';

interface DocumentKind {
  readonly keys: RegExp;
  /** @param key one that matches */
  readonly check: (environment: Environment, frozen: Frozen, key: string) => Promise<void>;
}

/** A kind whose reader has to return every stored value as it was written. */
function unchanged(keys: RegExp, read: (environment: Environment, name: string) => Promise<unknown>): DocumentKind {
  const check: DocumentKind['check'] = async (environment, frozen, key) => {
    expect(await read(environment, path.basename(key))).toMatchObject(frozen.raw(key));
  };
  return { keys, check };
}

async function deployed(environment: Environment) {
  const spec = await readSpec(environment.store);
  const shares = spec && (await currentShares(environment, spec));
  if (!spec || !shares) throw new Error(`${environment.name} has no initialized cluster`);
  return { spec, shares };
}

/** The one value that is changed on reading: some releases stored a lost quorum as a tolerance below zero. */
function withoutNegativeTolerance(document: object): object {
  const raise = (field: string, value: unknown) =>
    field.endsWith('tolerance') && typeof value === 'number' ? Math.max(0, value) : value;
  return JSON.parse(JSON.stringify(document), raise);
}

const clusterSpec: DocumentKind['check'] = async ({ store }, frozen, key) => {
  const { engine, seal, custody } = frozen.release;
  const read = await readSpec(store);
  expect(read).toMatchObject({
    environment: frozen.environment,
    engine,
    seal: { type: seal },
    custody: { type: custody, shares: HOLDERS.length, threshold: THRESHOLD },
    policies: { reader: expect.stringContaining(SECRET.mount) },
    auth_methods: { approle: { type: 'approle' } },
  });
  // Other readers return how it was deployed.
  const { tool, policy_revision, deployed_by, ...declared } = frozen.raw(key);
  expect(read).toMatchObject(declared);
  expect(await deployedWith(store)).toBe(tool ?? 'terraform');
  expect((await deployedBy(store)) ?? null).toEqual(deployed_by ?? null);
};

const custody: DocumentKind['check'] = async ({ store }, frozen, key) => {
  const entry = await new SealedStore(store, 'vault').read();
  expect(entry).toMatchObject(frozen.raw(key));
  if (entry?.state !== 'confirmed') throw new Error(`custody is ${entry?.state}`);
  const otherGenerations = entry.pending ? [entry.pending] : entry.former;
  expect([entry, ...otherGenerations].map(({ messages }) => messages.length)).toEqual([3, 3]);
};

const journal: DocumentKind['check'] = async ({ store }, frozen) => {
  const keys = frozen.keys.filter((key) => key.startsWith('journal/'));
  const written = keys.map((key) => ({ key, entry: withoutNegativeTolerance(frozen.raw(key)) }));
  expect(await readJournal(store)).toMatchObject(written);
  const operations = await readHistory(store);
  const kinds = operations.map(([first]) => first?.kind);
  expect(kinds).toEqual(expect.arrayContaining(['deploy', 'keys-rekey', 'snapshot', 'restore', 'drill-restore']));
  // The first release recorded its steps only as text.
  const steps = operations.flat().map(({ what }) => what?.type);
  expect(steps).toEqual(expect.arrayContaining(['initialize', 'join', 'remove', 'take-safety-snapshot']));
};

const report: DocumentKind['check'] = async ({ store }, frozen, key) => {
  const read = await readDocument(store, key, rolloutReportSchema);
  expect(read).toMatchObject(withoutNegativeTolerance(frozen.raw(key)));
  expect(read).toMatchObject({ failure: null, replaced: 1 });
  expect(read && renderReport(read)).toContain(frozen.environment);
};

const reportPage: DocumentKind['check'] = async ({ store }, frozen, key) => {
  expect(Buffer.from((await store.get(key))?.body ?? []).toString()).toContain(frozen.environment);
};

const authorities: DocumentKind['check'] = async ({ signer }, frozen, key) => {
  const { server, client } = await signer.authorities();
  // The old and the new ones of a rollover.
  expect([...server, ...client].map((pem) => new X509Certificate(pem).ca)).toEqual([true, true, true, true]);
  for (const pem of [...server, ...client]) expect(JSON.stringify(frozen.raw(key))).toContain(JSON.stringify(pem));
};

const backupRecords: DocumentKind['check'] = async (environment, frozen) => {
  const { spec, shares } = await deployed(environment);
  const { taken } = JSON.parse(readFileSync(frozen.snapshot.replace(/snap$/, 'json'), 'utf8'));
  const verifiedOnCluster = frozen.release.custody === 'pgp' ? { who: 'root@workstation' } : null;
  expect(await readRecords(environment, spec, shares)).toMatchObject({
    isExported: true,
    pulled: { when: taken },
    verifiedOnCluster,
  });
};

const kitKey: DocumentKind['check'] = async (environment) => {
  const created = await createKits(environment, (await deployed(environment)).spec);
  expect(created?.kits).toHaveLength(HOLDERS.length);
};

const masterKey: DocumentKind['check'] = async ({ working }, _, key) => {
  const fingerprint = key.slice('working/keys/peers-'.length);
  expect((await findMasterKey(working, fingerprint))?.fingerprint).toBe(fingerprint);
};

const staticKey: DocumentKind['check'] = async ({ working }, frozen, key) => {
  const { keys } = frozen.raw(key);
  expect(await staticSealKeys(working, keys[0].id)).toEqual(keys);
};

const lastDeploy: DocumentKind['check'] = async (environment) => {
  const { files } = await readLastDeploy(environment);
  expect(JSON.parse(files['cdk.tf.json'] ?? '').resource).toHaveProperty('quorate_cluster');
};

const routine: DocumentKind['check'] = async ({ store }, frozen, key) => {
  const notes: string[] = [];
  const memory = new RoutineMemory(store, (line) => notes.push(line));
  await memory.load();
  const { open, unsent, failed } = frozen.raw(key);
  expect(notes).toEqual([]);
  expect(memory).toMatchObject({ open, unsent, failed });
};

const canary: DocumentKind['check'] = async ({ store }, frozen, key) => {
  expect(await plantedCanary(store, frozen.clusterId)).toEqual(frozen.raw(key));
};

const drill: DocumentKind['check'] = async ({ store }, frozen, key) => {
  const drills = await allDrills(store);
  expect(drills).toMatchObject([frozen.raw(key)]);
  expect(drills[0]?.mounts).toContain(`${SECRET.mount}/`);
};

const images: DocumentKind['check'] = async (environment, frozen, key) => {
  const used = await imagesInUse(environment.paths.root, () => environment);
  expect([...used.keys()]).toEqual(expect.arrayContaining(frozen.raw(key)));
};

const machine: DocumentKind['check'] = async (_, frozen, key) => {
  const kind = { of: 'machine', schema: machineRecord, code: 'QRT-MACHINE-RECORD' } as const;
  expect(await readRecord(path.join(frozen.store, key), kind)).toMatchObject(frozen.raw(key));
};

const manifest: DocumentKind['check'] = async ({ snapshots }, frozen, key) => {
  const read = await snapshots.find(path.basename(key, '.json'));
  expect(read).toMatchObject(frozen.raw(key));
  expect(read).toMatchObject({ cluster_id: frozen.clusterId, engine: frozen.release.engine });
};

/** The checks of these kinds read all their documents at once. */
export const READ_TOGETHER = /^(journal|history\/backup)\//;

export const DOCUMENT_KINDS: readonly DocumentKind[] = [
  unchanged(/^cluster\/declared$/, ({ store }) => readDeclared(store)),
  unchanged(/^cluster\/facts$/, ({ store }) => new OpStateStore(store).read()),
  unchanged(/^cluster\/last-check$/, ({ store }) => readLastCheck(store)),
  unchanged(/^cluster\/pause$/, ({ store }) => readPause(store)),
  unchanged(/^cluster\/peer-seal$/, ({ store }) => findPeerSeal(store)),
  unchanged(/^cluster\/rollover$/, ({ store }) => readRollover(store)),
  { keys: /^cluster\/routine$/, check: routine },
  { keys: /^cluster\/spec$/, check: clusterSpec },
  unchanged(/^custody\/peers\//, ({ store }, fingerprint) => readMasterShares(store, fingerprint)),
  { keys: /^custody\/sealed\/vault\/entry$/, check: custody },
  { keys: /^drills\/canary$/, check: canary },
  { keys: /^drills\/restore\//, check: drill },
  { keys: /^history\/backup\//, check: backupRecords },
  unchanged(/^history\/restores\//, ({ store }, snapshot) => readRestoreRecord(store, snapshot)),
  unchanged(/^identity$/, ({ store }) => readIdentity(store)),
  { keys: /^images\.json$/, check: images },
  { keys: /^journal\//, check: journal },
  unchanged(/^lock$/, async ({ store }) => (await readLease(store))?.record),
  { keys: /^machines\/[^/]+\/machine\.json$/, check: machine },
  { keys: /^reports\/.*\.html$/, check: reportPage },
  { keys: /^reports\/.*\.json$/, check: report },
  unchanged(/^review\/access$/, ({ store }) => readPlanningAccess(store)),
  { keys: /^snapshots\/.*\.json$/, check: manifest },
  { keys: /^working\/authorities$/, check: authorities },
  // `operatorIdentityFor` would replace them when they expire.
  unchanged(/^working\/identities\//, ({ working }, role) => working.read(`identities/${role}`, operatorIdentity)),
  { keys: /^working\/keys\/kits$/, check: kitKey },
  unchanged(/^working\/keys\/lab$/, ({ working }) => readKeyPair(working, 'lab')),
  { keys: /^working\/keys\/peers-/, check: masterKey },
  { keys: /^working\/keys\/seal$/, check: staticKey },
  { keys: /^working\/last-deploy$/, check: lastDeploy },
];
