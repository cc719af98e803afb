import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { releaseName } from '../../engine/index.js';
import { Baseline, Isolation, NotServing, temporaryPaths } from '../../sandbox/index.js';
import { duration, hasCode, QuorateError, reasonOf } from '../../schema/index.js';
import { assertSameSeal, ForeignCopy, type OpenRequest } from './foreign-copy.js';
import { newestSnapshot } from './newest-snapshot.js';
import { type Coverage, coverageOf, type RehearsalReport, snapshotInfo, type Untried } from './report.js';
import { unrecordedRelease } from './route.js';
import { type ForeignSnapshot, inspectSnapshot } from './snapshot.js';

/** What can be verified of a snapshot. Each stage needs the one before. */
export const STAGES = ['archive', 'restore', 'unseal', 'data'] as const;
export type Stage = (typeof STAGES)[number];

/** Which backup to check. */
export interface BackupRequest extends OpenRequest {
  /** A file, a directory, or the URL of a bucket. */
  readonly source: string;
  readonly maxAgeMs: number;
}

/** What the check of a backup found. It holds no secret. `docs/guides/rehearse.md` describes it. */
export interface BackupReport extends Coverage {
  readonly schema: 1;
  /** ISO 8601. */
  readonly when: string;
  /** `passes` says nothing about the stages that were not verified. */
  readonly verdict: 'passes' | 'fails';
  /** Path or URL of the snapshot; if there is none, of where it was looked for. */
  readonly source: string;
  /** Null if it cannot be read. */
  readonly snapshot: RehearsalReport['snapshot'] | null;
  /** Null unless it was unsealed. */
  readonly cluster: RehearsalReport['cluster'] | null;
  readonly release: string | null;
  readonly verified: readonly Stage[];
  /** Why the next stage was not tried; null if all were, or one failed. */
  readonly unverified: string | null;
  readonly problems: readonly { readonly reason: string; readonly cure: string }[];
  readonly untried: readonly Untried[];
  /** Null if no engine ran. */
  readonly fence: RehearsalReport['fence'] | null;
}

type Draft = { -readonly [Field in keyof BackupReport]: BackupReport[Field] };

const NO_ENGINE = ['QRT-ENGINE-OFFLINE', 'QRT-ENGINE-NOT-FOUND', 'QRT-ENGINE-UNKNOWN', 'QRT-PLATFORM'] as const;
const TAKE_ANOTHER = 'Take another snapshot from the active node, and check that one. Do not rely on this one.';
/** Kinds of checks whose internal server error means that stored data cannot be read. */
const STORED: readonly string[] = ['secret', 'ciphertext', 'policy', 'identity', 'certificate'];

/**
 * Verifies the newest snapshot of any cluster as far as the given keys allow. Without a key, that is its archive and
 * that an engine restores it.
 *
 * @throws QuorateError when the check cannot be made. A missing, old or damaged snapshot is no error, but in the report.
 */
export async function checkBackup(request: BackupRequest): Promise<BackupReport> {
  const { settings, source, signal } = request;
  const report: Draft = {
    schema: 1,
    when: new Date().toISOString(),
    verdict: 'passes',
    source: source,
    snapshot: null,
    cluster: null,
    release: null,
    verified: [],
    unverified: null,
    problems: [],
    tried: {},
    coverage: { tried: 0, total: 0 },
    samples: [],
    untried: [],
    fence: null,
  };
  const isolation = await (async () => Isolation.open(await temporaryPaths(), settings.endpoints, settings))().catch(
    (error: unknown) => (hasCode(error, 'QRT-FENCE') ? error : Promise.reject(error)),
  );
  const dir = isolation instanceof Isolation ? isolation.paths.dir : await mkdtemp(join(tmpdir(), 'quorate-backup-'));
  try {
    const { file, name } = await newestSnapshot(source, dir, request);
    report.source = name;
    request.progress(`reading ${name}`);
    const snapshot = await inspectSnapshot(file, signal);
    judgeArchive(report, snapshot, request.maxAgeMs);
    if (snapshot.missing.length === 0) await restore(report, snapshot, isolation, request);
  } catch (error) {
    signal.throwIfAborted();
    if (!hasCode(error, 'QRT-SNAPSHOT-BROKEN', 'QRT-SNAPSHOT-UNKNOWN')) throw error;
    report.problems = [...report.problems, { reason: reasonOf(error), cure: error.fix }];
  } finally {
    await (isolation instanceof Isolation ? isolation.close() : rm(dir, { recursive: true, force: true }));
  }
  return { ...report, verdict: report.problems.length > 0 ? 'fails' : 'passes' };
}

function judgeArchive(report: Draft, snapshot: ForeignSnapshot, maxAgeMs: number): void {
  const age = Date.now() - Date.parse(snapshot.taken);
  const old = {
    reason: `the newest snapshot is ${duration(age)} old, and may be ${duration(maxAgeMs)}`,
    cure: 'Check the job that takes the snapshots, or allow a greater age with --max-age.',
  };
  report.snapshot = snapshotInfo(snapshot);
  report.release = snapshot.release && releaseName(snapshot.release);
  report.problems = [
    ...(age > maxAgeMs ? [old] : []),
    ...snapshot.missing.map((what) => ({ reason: `${what} is missing from the snapshot`, cure: TAKE_ANOTHER })),
  ];
  if (snapshot.missing.length === 0) report.verified = ['archive'];
}

async function restore(
  report: Draft,
  snapshot: ForeignSnapshot,
  isolation: Isolation | QuorateError,
  request: BackupRequest,
) {
  const isAuto = snapshot.seal.type !== 'shamir';
  if (request.settings.traits) assertSameSeal(snapshot, request.settings);
  const shares = request.token && isAuto ? [] : await request.shares(snapshot.seal);
  const hasKey = isAuto ? request.settings.seal !== 'shamir' : shares.length > 0;
  // Whoever gives a key expects it to be used.
  const without = (error: unknown) => {
    if (hasKey || !hasCode(error, 'QRT-FENCE', ...NO_ENGINE)) throw error;
    report.unverified = `${reasonOf(error)}. ${error.fix}`;
  };
  if (!(isolation instanceof Isolation)) return without(isolation);
  const copy = await ForeignCopy.in(isolation, snapshot, { ...request, shares: async () => shares });
  try {
    const program = await copy.program(snapshot.release ?? unrecordedRelease(request.programs)).catch(without);
    if (!program) return;
    report.fence = copy.fence;
    if (!hasKey) {
      await copy.restore(program);
      report.verified = ['archive', 'restore'];
      report.unverified = isAuto
        ? `no key was given. Add --config FILE with the stanza of the seal ${snapshot.seal.type}.`
        : 'no key was given. From time to time, have the share holders run this with `--shares -`.';
      return;
    }
    await copy.open(program);
    report.cluster = await copy.cluster();
    report.verified = ['archive', 'restore', 'unseal'];
    if (copy.hasToken) await checkData(report, copy, releaseName(program.release), request);
    else report.unverified = 'no token was given. Set VAULT_TOKEN to one that is older than the snapshot.';
  } catch (error) {
    const cause = error instanceof QuorateError && error.cause instanceof NotServing ? error.cause : error;
    // An empty engine that does not start, or cannot use the seal, says nothing about the backup.
    if (!(cause instanceof NotServing) || !copy.hasData) throw error;
    const cure = `${isAuto && hasKey ? 'Check that --config specifies the key of this cluster. ' : ''}${TAKE_ANOTHER}`;
    report.problems = [...report.problems, { reason: `the engine does not open it: ${cause.reason}`, cure }];
  } finally {
    await copy.close();
  }
}

async function checkData(report: Draft, copy: ForeignCopy, release: string, { progress, signal }: BackupRequest) {
  progress('checking the restored data');
  const baseline = await Baseline.record(copy.engine, [], signal, copy.scope);
  copy.assertTokenLasted();
  const untried = [...copy.untried, ...baseline.untried(release)];
  const internal = baseline.failing.filter(({ isInternal }) => isInternal);
  const isDamaged = ({ kind, subject }: Untried) =>
    internal.some((check) => check.subject === subject && (check.isEssential || check.kind === kind));
  const damaged = untried.filter((one) => STORED.includes(one.kind) && isDamaged(one));
  Object.assign(report, coverageOf(baseline, untried));
  report.untried = untried.filter((one) => !damaged.includes(one));
  report.problems = [
    ...report.problems,
    ...damaged.map(({ subject, reason }) => ({ reason: `\`${subject}\`: ${reason}`, cure: TAKE_ANOTHER })),
  ];
  if (damaged.length > 0) return;
  if (baseline.inventory.unseen.length === 0) report.verified = STAGES;
  else report.unverified = 'the token may not list everything. Give it the lists under "Not tried".';
}
