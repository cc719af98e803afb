// What the recorded results say about the sources as they are now.
import { table } from '../../../src/cli/render/table.js';
import { duration } from '../../../src/schema/seconds.js';
import { affecting } from './changes.js';
import type { Pass, Result } from './results.js';
import { secondsOfRun } from './schedule.js';
import type { Suite } from './shards.js';

/** From worst to best. `stale` has passed, before a change that can affect it. */
const STATES = ['failed', 'skipped', 'not run', 'stale', 'passed'] as const;

export const SHARD_LIMIT_SECONDS = 40 * 60;
const TIER_LIMIT_SECONDS = 8 * 3_600;

export interface SuiteStatus extends Suite {
  readonly state: (typeof STATES)[number];
  readonly pass: Pass | undefined;
}

/** @param changedSince returns the files that differ from a commit, or undefined for an unknown commit */
export function statusOf(
  suite: Suite,
  result: Result | undefined,
  changedSince: (commit: string) => readonly string[] | undefined,
): SuiteStatus {
  if (result === undefined) return { ...suite, state: 'not run', pass: undefined };
  const { outcome, pass } = result;
  if (outcome !== 'passed') return { ...suite, state: outcome, pass };
  const changed = pass && changedSince(pass.commit);
  const isCurrent = changed !== undefined && affecting(suite, changed).length === 0;
  return { ...suite, state: isCurrent ? 'passed' : 'stale', pass };
}

/**
 * The suites that need a run, the longest unverified first. Those that have already failed or skipped come last:
 * otherwise they would use up the budget of every run, and the others would never start.
 */
export function staleSuites(suites: readonly SuiteStatus[]): SuiteStatus[] {
  const rank = ({ state }: SuiteStatus) => Number(state === 'failed' || state === 'skipped');
  return suites.filter(({ state }) => state !== 'passed').sort((a, b) => rank(a) - rank(b) || byLastPass(a, b));
}

/** The slowest first, so that none runs alone at the end. One without a duration counts as slow. */
export function slowestFirst(suites: readonly SuiteStatus[]): SuiteStatus[] {
  const secondsOf = ({ pass }: SuiteStatus) => pass?.seconds ?? SHARD_LIMIT_SECONDS;
  const rank = ({ load }: SuiteStatus) => Number(load !== 'exclusive');
  return suites.toSorted((a, b) => rank(a) - rank(b) || secondsOf(b) - secondsOf(a));
}

/** A shard has the state of its worst suite, and the commit of the suite that passed longest ago. */
export function shardsOf(all: readonly SuiteStatus[]) {
  return [...new Set(all.map(({ shard }) => shard))].map((name) => {
    const suites = all.filter(({ shard }) => shard === name);
    const oldest = suites.toSorted(byLastPass)[0]?.pass;
    return {
      name,
      state: STATES.find((state) => suites.some((suite) => suite.state === state)) ?? 'not run',
      commit: oldest?.commit ?? null,
      seconds: oldest ? elapsedSeconds(suites) : null,
      suites: suites.map(({ name, id, state, pass }) => ({ name, id, state, pass: pass ?? null })),
    };
  });
}

/** The table of shards, and their total duration. */
export function renderStatus(all: readonly SuiteStatus[]): string {
  const rows = shardsOf(all).map(({ name, state, commit, seconds, suites }) => {
    const worst = suites.filter((suite) => suite.state === state).map((suite) => suite.name.split('/')[1]);
    const time = seconds === null ? '-' : againstLimit(seconds, SHARD_LIMIT_SECONDS);
    return [name, time, commit ?? '-', worst.length === suites.length ? state : `${state}: ${worst.join(', ')}`];
  });
  const current = all.filter(({ state }) => state === 'passed');
  const measured = all.filter(({ pass }) => pass);
  const total = againstLimit(elapsedSeconds(measured), TIER_LIMIT_SECONDS);
  return [
    ...table(['shard', 'duration', 'last passed', 'now'], rows, (_, text) => text),
    '',
    `${current.length} of ${all.length} suites have passed on these sources. The ${measured.length} with a duration take ${total}.`,
  ].join('\n');
}

function byLastPass(a: SuiteStatus, b: SuiteStatus): number {
  return (a.pass?.at ?? '').localeCompare(b.pass?.at ?? '');
}

function elapsedSeconds(suites: readonly SuiteStatus[]): number {
  return secondsOfRun(slowestFirst(suites));
}

function againstLimit(seconds: number, limit: number): string {
  return `${duration(seconds * 1_000)}${seconds > limit ? ` (over ${duration(limit * 1_000)})` : ''}`;
}
