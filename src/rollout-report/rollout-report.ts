import { isDeepStrictEqual } from 'node:util';
import semver from 'semver';
import { isOfType } from '../schema/index.js';
import { type JournalEntry, WHOLE } from '../state/index.js';
import { gapOf, type Sample } from './canary/sample.js';
import { leadersOf, type MembershipMoment, timeWithoutTolerance } from './membership.js';
import type { Release, ReportedCanary, ReportedStep, ReportedWindow, RolloutReport } from './schema.js';
import { longestUnheard, lowestTolerance, type MembershipSighting, withSilenceJudged } from './silence.js';

/** What was recorded of an operation while it ran. */
export interface RolloutRecord {
  readonly environment: string;
  readonly cluster: string;
  readonly operation: string;
  /** Entries of this operation, oldest first. */
  readonly entries: readonly JournalEntry[];
  readonly membership: readonly MembershipSighting[];
  readonly before: Release;
  readonly after: Release;
  /** Milliseconds since the epoch. */
  readonly ended: number;
  readonly failure: string | null;
  readonly canary: CanaryRecord | null;
  /** @default no client has kept its connections */
  readonly keptCanary?: CanaryRecord | undefined;
}

/** The report of an operation. Pure: the same record always gives the same report. */
export function rolloutReport(record: RolloutRecord): RolloutReport {
  const { environment, cluster, operation, before, after, ended, failure, canary, keptCanary } = record;
  const samples = [canary, keptCanary].flatMap((one) => one?.samples ?? []);
  const membership = withSilenceJudged(record.membership);
  const entries = record.entries.filter((entry) => entry.operation === operation);
  const began = entries[0] ? Date.parse(entries[0].when) : (membership[0]?.at ?? ended);
  const kind = kindOf(before, after, membership[0]);
  const forward = kind === 'upgrade' && !isReturn({ before, after });
  const steps = stepsOf(entries, ended);
  return {
    schema: 1,
    environment,
    cluster,
    operation,
    kind,
    failure,
    from: began,
    to: Math.max(began, ended),
    before,
    after,
    replaced: leaving(before, after).length,
    leaders: leadersOf(membership),
    lowest_tolerance: lowestTolerance(membership, ended),
    no_tolerance_ms: timeWithoutTolerance(membership, ended),
    unheard_ms: longestUnheard(membership, ended),
    risk_window: forward ? riskWindow(steps, ended) : null,
    no_return: forward ? noReturn(membership, after) : null,
    steps,
    membership,
    canary: canary && reportCanary(canary),
    ...(keptCanary && { kept_canary: reportCanary(keptCanary) }),
    ...(samples.length > 0 && { requests: requestsOf(samples) }),
  };
}

function requestsOf(samples: readonly Sample[]): NonNullable<RolloutReport['requests']> {
  return {
    total: samples.length,
    failed: samples.filter(({ ok }) => !ok).length,
    slowest_ms: Math.round(samples.reduce((most, { ms }) => Math.max(most, ms), 0)),
  };
}

function kindOf(before: Release, after: Release, first: MembershipMoment | undefined): RolloutReport['kind'] {
  if (before.version !== null && before.version !== after.version) return 'upgrade';
  const gone = leaving(before, after);
  const coming = leaving(after, before);
  // No cluster has an even number of nodes, unless an interrupted repair has already removed the lost one.
  if (gone.length === 0 && coming.length === 1) return 'repair';
  if (gone.length === 0 || coming.length === 0) return 'scale';
  const live = new Set(first?.nodes.filter((node) => node.live).map(({ id }) => id));
  return first !== undefined && gone.every((id) => !live.has(id)) ? 'repair' : 'rollout';
}

const leaving = (from: Release, to: Release): string[] => from.nodes.filter((id) => !to.nodes.includes(id));

/** Pairs the entries for the beginning and the end of each step. A step without an end lasts until the record ends. */
function stepsOf(entries: readonly JournalEntry[], end: number): ReportedStep[] {
  const steps: ReportedStep[] = [];
  for (const entry of entries) {
    if (entry.step === WHOLE) continue;
    if (entry.state === 'started') steps.push(begun(entry, end));
    else finish(steps, entry);
  }
  return steps;
}

function begun(entry: JournalEntry, end: number): ReportedStep {
  const { step, what = null, reason = null, voters = null, quorum = null, tolerance = null } = entry;
  const from = Date.parse(entry.when);
  return {
    step,
    what,
    reason,
    state: 'unfinished',
    from,
    to: Math.max(from, end),
    voters,
    quorum,
    tolerance,
    result: null,
  };
}

function finish(steps: ReportedStep[], entry: JournalEntry): void {
  const { step, what, state, when } = entry;
  const isSame = (one: ReportedStep) => (what ? isDeepStrictEqual(one.what, what) : one.step === step);
  const index = steps.findIndex((one) => one.state === 'unfinished' && isSame(one));
  const found = steps[index];
  if (!found || state === 'started') return;
  steps[index] = { ...found, state, to: Date.parse(when), result: entry.result ?? null };
}

/**
 * The time from the first join until the new nodes become voters as planned. If an engine has no durable non-voters, an
 * unplanned election in this time can make a node of the new version the leader. Null when no node joined, or when all
 * joined as durable non-voters.
 */
function riskWindow(steps: readonly ReportedStep[], ended: number): ReportedWindow | null {
  const first = steps.find(({ what }) => isOfType(what, 'join') && what?.['nonVoter'] === false);
  if (!first) return null;
  const votes = steps.find(({ what, state }) => isOfType(what, 'release') && state === 'done');
  return { from: first.from, to: votes?.to ?? ended };
}

/** When a node of the new version was first seen as leader: after that, only a restore leads back. Null if none was. */
function noReturn(moments: readonly MembershipMoment[], after: Release): number | null {
  const first = moments.find(({ leader, nodes }) => {
    const version = nodes.find(({ id }) => id === leader)?.version ?? null;
    return version !== null && version === after.version;
  });
  return first?.at ?? null;
}

/** Settings and samples of a canary. */
export interface CanaryRecord {
  readonly policy: string;
  readonly connection: 'fresh' | 'kept';
  readonly samples: readonly Sample[];
  readonly problem: string | null;
}

/**
 * Milliseconds by which another client that writes every 50 ms may see a longer gap: the canary's own pause, one of theirs
 * before and after the outage, and the time that a write usually takes.
 */
function marginOf(samples: readonly Sample[]): number {
  const durations = samples.flatMap(({ ok, ms }) => (ok ? [ms] : [])).sort((a, b) => a - b);
  return 3 * 50 + (durations[durations.length >> 1] ?? 0);
}

/** The figures of a canary's samples. */
export function reportCanary({ policy, connection, samples, problem }: CanaryRecord): ReportedCanary {
  const gap = gapOf(samples);
  const proven = (verdict: Sample['proof']) => samples.filter(({ proof }) => proof === verdict).length;
  const acknowledged = samples.filter(({ ok }) => ok).length;
  return {
    policy,
    connection,
    interval_ms: samples.length === 0 ? null : spread(samples.map(({ pause }) => pause)),
    problem,
    writes: samples.length,
    acknowledged,
    failed: gap?.failed ?? 0,
    lost: proven('lost'),
    unproven: acknowledged - proven('lost') - proven('kept'),
    gap: gap && { ms: gap.gapMs + marginOf(samples), from: gap.from, to: gap.to },
    samples: [...samples],
  };
}

function spread(values: readonly number[]): { readonly least: number; readonly most: number } {
  return { least: Math.min(...values), most: Math.max(...values) };
}

/** Whether the operation returned to an older version. An operator has accepted the data loss, which is permanent. */
export function isReturn({ before, after }: Pick<RolloutReport, 'before' | 'after'>): boolean {
  if (before.version === null || after.version === null) return false;
  return semver.lt(after.version, before.version);
}
