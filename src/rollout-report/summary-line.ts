import { counted } from '../lib/index.js';
import { seconds as inSeconds } from '../schema/index.js';
import { quorumOf } from './membership.js';
import { isReturn } from './rollout-report.js';
import type { RolloutReport } from './schema.js';
import { mostTimeWithoutTolerance, SILENCE_MS } from './silence.js';

/**
 * The report in one sentence.
 *
 * @example
 * upgraded vault 1.19.0 → 1.21.1: 0 of 320 requests failed, slowest 1.5 s, 3 machines replaced, write gap 0.86 s, …
 */
export function summaryLine(report: RolloutReport): string {
  const { failure } = report;
  const tolerance = lowestToleranceText(report);
  if (failure !== null) return `${headline(report)}: ${failure}`;
  const figures = [...requestsOf(report), ...replacedOf(report), ...measuredOf(report)];
  if (tolerance !== null) figures.push(`lowest tolerance ${tolerance}`);
  return figures.length === 0 ? done(report) : `${done(report)}: ${figures.join(', ')}`;
}

/** The lowest tolerance for people; null when no membership was recorded. */
export function lowestToleranceText({
  lowest_tolerance: lowest,
  no_tolerance_ms: duration,
  unheard_ms: unheard,
  membership,
  to,
}: RolloutReport): string | null {
  const silence = () =>
    `${wasUnobserved(membership, to, unheard) ? 'no voter was observed' : 'a voter did not answer'} for ${seconds(unheard)}`;
  if (lowest === null) return unheard > 0 ? `unknown (${silence()})` : null;
  if (membership.some((moment) => quorumOf(moment).isLost)) return '0 (no quorum)';
  if (unheard < SILENCE_MS) return duration ? `0 for ${seconds(duration)}` : String(lowest);
  if (duration === null) return `0 (${silence()})`;
  const most = mostTimeWithoutTolerance(membership, to);
  return `0 for ${seconds(duration)}${most > duration ? ` to ${seconds(most)}` : ''} (${silence()})`;
}

/** Whether the longest silence was one of all nodes, which may as well be a fault of the observer. */
function wasUnobserved(moments: RolloutReport['membership'], ended: number, longest: number): boolean {
  return moments.some(
    ({ at, nodes }, index) => nodes.every(({ told }) => !told) && (moments[index + 1]?.at ?? ended) - at >= longest,
  );
}

/** What was done, without figures and without the message of a failure. */
export function headline(report: RolloutReport): string {
  return report.failure === null ? done(report) : `${attempted(report)} did not finish`;
}

function done(report: RolloutReport): string {
  const { kind, before, after } = report;
  switch (kind) {
    case 'upgrade':
      return `${isReturn(report) ? 'returned' : 'upgraded'} ${change(report)}`;
    case 'rollout':
      return `renewed ${nameOf(after)}`;
    case 'repair':
      return `repaired ${nameOf(after)}`;
    case 'scale':
      return `scaled ${nameOf(after)} from ${before.nodes.length} to ${counted(after.nodes.length, 'node')}`;
  }
}

function attempted(report: RolloutReport): string {
  const { kind, after } = report;
  if (kind === 'upgrade') return `the ${isReturn(report) ? 'return' : 'upgrade'} of ${change(report)}`;
  const noun = { rollout: 'rollout', repair: 'repair', scale: 'scaling' }[kind];
  return `the ${noun} of ${nameOf(after)}`;
}

const change = ({ before, after }: RolloutReport): string =>
  `${before.engine} ${before.version ?? '?'} → ${after.version ?? '?'}`;

const nameOf = ({ engine, version }: RolloutReport['after']): string => (version ? `${engine} ${version}` : engine);

function requestsOf({ requests }: RolloutReport): string[] {
  if (requests === undefined) return [];
  const [failed, total] = [requests.failed, requests.total].map((number) => number.toLocaleString('en-US'));
  return [`${failed} of ${total} requests failed`, `slowest ${inSeconds(requests.slowest_ms, 1)}`];
}

function replacedOf({ kind, replaced }: RolloutReport): string[] {
  return kind === 'scale' ? [] : [`${counted(replaced, 'machine')} replaced`];
}

function measuredOf({ canary, kept_canary: kept }: RolloutReport): string[] {
  if (canary === null) return [];
  if (canary.gap === null) return ['write gap not measured'];
  const [lost, unproven] = [canary.lost + (kept?.lost ?? 0), canary.unproven + (kept?.unproven ?? 0)];
  const figures = [`write gap ${seconds(canary.gap.ms)}`, `${counted(lost, 'acknowledged write')} lost`];
  return unproven === 0 ? figures : [...figures, `${unproven} not verified`];
}

/** Milliseconds as seconds with two decimals. */
export const seconds = (ms: number): string => inSeconds(ms, 2);
