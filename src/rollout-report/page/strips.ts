import type { StepType } from '../../schema/index.js';
import { type MembershipMoment, type NodeMoment, quorumOf } from '../membership.js';
import { isReturn } from '../rollout-report.js';
import type { ReportedCanary, ReportedStep, RolloutReport } from '../schema.js';
import { seconds } from '../summary-line.js';
import { escaped, type Frame, hint, label, type Strip, tag } from './frame.js';

/** Height of a row of bars. */
const ROW = 20;
const LEAST_WIDTH = 3;
/** Steps of one type share a row. These rows have other names than their type. */
const ROWS: Partial<Record<string, string>> = {
  hold: 'delay promotions',
  release: 'let them become voters',
  'step-down': 'move leadership',
  intend: 'record the intent',
  reset: 'wipe',
} satisfies Partial<Record<StepType, string>>;

/** A bar for every step, one row for every kind of step. */
export function stepStrip(steps: readonly ReportedStep[], frame: Frame): Strip {
  const rows = [...new Set(steps.map(rowOf))];
  const names = rows.map((row, index) => label(frame.left - 12, index * ROW + 14, row, { 'text-anchor': 'end' }));
  const bars = steps.map((step) => bar(step, rows.indexOf(rowOf(step)) * ROW, frame));
  return { height: rows.length * ROW, markup: names.join('') + bars.join('') };
}

function rowOf(reported: ReportedStep): string {
  const type = reported.what?.type;
  return type === undefined ? reported.step : (ROWS[type] ?? type.replaceAll('-', ' '));
}

function bar(step: ReportedStep, top: number, frame: Frame): string {
  const x = frame.x(step.from);
  const width = Math.max(LEAST_WIDTH, frame.x(step.to) - x);
  const text = [step.step, seconds(step.to - step.from), step.reason, step.result].filter(Boolean).join(' · ');
  return tag('rect', { x, y: top + 4, width, height: ROW - 8, rx: 2, class: `step ${step.state}` }, hint(text));
}

interface Stretch {
  readonly style: string;
  readonly from: number;
  to: number;
}

/** A row for every node: when it was no member, a non-voter, a voter, the leader. Nodes that leave come first. */
export function nodeStrip(report: RolloutReport, frame: Frame): Strip {
  const ids = nodesOf(report);
  const rows = ids.map((id, index) => tag('g', { transform: `translate(0 ${index * ROW})` }, row(id, report, frame)));
  return { height: ids.length * ROW, markup: rows.join('') };
}

function nodesOf({ before, after, membership }: RolloutReport): string[] {
  const seen = membership.flatMap(({ nodes }) => nodes.map(({ id }) => id));
  const isAfter = (id: string) => after.nodes.includes(id);
  const old = before.nodes.filter((id) => !isAfter(id));
  const others = seen.filter((id) => !old.includes(id) && !isAfter(id));
  return [...new Set([...old, ...others, ...after.nodes])];
}

function row(id: string, report: RolloutReport, frame: Frame): string {
  const version = report.membership.flatMap(({ nodes }) => nodes).findLast((node) => node.id === id && node.version);
  const small = version?.version ? tag('tspan', { class: 'faint', dx: 6 }, escaped(version.version)) : '';
  const name = tag('text', { x: frame.left - 12, y: 14, 'text-anchor': 'end' }, escaped(id) + small);
  const bars = stretches(id, report).map(({ style, from, to }) => {
    const x = frame.x(from);
    const width = Math.max(1, frame.x(to) - x);
    return tag('rect', { x, y: 4, width, height: ROW - 8, class: `node ${style}` }, hint(`${id}: ${style}`));
  });
  return name + bars.join('');
}

function stretches(id: string, { membership, to }: RolloutReport): Stretch[] {
  const found: Stretch[] = [];
  membership.forEach((moment, index) => {
    const style = styleOf(moment, id);
    const end = membership[index + 1]?.at ?? to;
    const last = found.at(-1);
    if (last?.style === style && last.to === moment.at) last.to = end;
    else if (style !== 'absent') found.push({ style, from: moment.at, to: end });
  });
  return found;
}

function styleOf({ leader, nodes }: MembershipMoment, id: string): string {
  const node = nodes.find((one) => one.id === id);
  if (!node) return 'absent';
  if (id === leader) return 'leader';
  if (node.member === 'outside') return node.member;
  if (!node.told) return `${node.member} unheard`;
  return node.live ? node.member : dead(node);
}

const dead = ({ member }: NodeMoment): string => `${member} dead`;

/** What the colors mean. */
export function nodeLegend(frame: Frame): string {
  const polls = ['leader', 'voter', 'non-voter', 'outside', 'dead'];
  return polls
    .map((style, index) => {
      const x = frame.left + index * 110;
      const name = { outside: 'no member', dead: 'member, down' }[style] ?? style;
      return tag('rect', { x, y: 6, width: 14, height: 10, class: `node ${style}` }) + label(x + 20, 15, name);
    })
    .join('');
}

const UNIT = 14;
const LINES = ['voters', 'quorum', 'tolerance'] as const;

/** Voters, quorum and tolerance as lines that step where they changed. */
export function quorumStrip({ membership, to }: RolloutReport, frame: Frame): Strip {
  const moments = membership.map((moment) => ({ at: moment.at, ...quorumOf(moment) }));
  const highest = Math.max(1, ...moments.map(({ voters }) => voters));
  const y = (value: number) => (highest - value) * UNIT + 6;
  const grid = Array.from({ length: highest + 1 }, (_, index) => index).map(
    (value) =>
      tag('line', { x1: frame.left, x2: frame.right, y1: y(value), y2: y(value), class: 'grid' }) +
      label(frame.left - 12, y(value) + 4, String(value), { 'text-anchor': 'end', class: 'faint' }),
  );
  const lines = LINES.map((name) => {
    const path = moments.map((moment, index) => {
      const end = moments[index + 1]?.at ?? to;
      return `${index === 0 ? 'M' : 'L'}${frame.x(moment.at).toFixed(1)} ${y(moment[name])}H${frame.x(end).toFixed(1)}`;
    });
    return tag('path', { d: path.join(''), class: `line ${name}` }, hint(name));
  });
  return { height: highest * UNIT + 12, markup: [...grid, ...lines].join('') };
}

export function quorumLegend(frame: Frame): string {
  return LINES.map((name, index) => {
    const x = frame.left + index * 110;
    return tag('line', { x1: x, x2: x + 16, y1: 11, y2: 11, class: `line ${name}` }) + label(x + 22, 15, name);
  }).join('');
}

interface SafetyBar {
  readonly name: string;
  readonly style: string;
  readonly from: number;
  readonly to: number;
  readonly text: string;
}

/** How an upgrade could be undone at each time, and when an unplanned election was a risk; null for anything else. */
export function safetyStrip(report: RolloutReport, frame: Frame): Strip | null {
  const stretches = stretchesOf(report);
  if (stretches.length === 0) return null;
  const rows = stretches.map(({ name, style, from, to, text }, index) => {
    const x = frame.x(from);
    const bar = { x, y: 4, width: Math.max(2, frame.x(to) - x), height: ROW - 8, rx: 2, class: `safety ${style}` };
    const inner = label(frame.left - 12, 14, name, { 'text-anchor': 'end' }) + tag('rect', bar, hint(text));
    return tag('g', { transform: `translate(0 ${index * ROW})` }, inner);
  });
  return { height: stretches.length * ROW, markup: rows.join('') };
}

function stretchesOf({ from, to, risk_window: risk, no_return: point, before, after }: RolloutReport): SafetyBar[] {
  if (before.version === null || before.version === after.version || isReturn({ before, after })) return [];
  const back = { name: 'rollback possible', style: 'back', from, to: point ?? to };
  const found: SafetyBar[] = [{ ...back, text: 'the old version is the leader: a failed gate rolls back by itself' }];
  if (risk) {
    const text = `${seconds(risk.to - risk.from)} in which an unplanned election could have made the new version the leader`;
    found.push({ name: 'risk window', style: 'risk', ...risk, text });
  }
  if (point !== null) {
    const text = 'the new version has been the leader: finish the upgrade, or restore the snapshot taken before';
    found.push({ name: 'restore needed', style: 'restore', from: point, to, text });
  }
  return found;
}

const CANARY_HEIGHT = 130;
const DECADES_MS = [1, 10, 100, 1_000, 10_000];

/** Every write as a dot, its latency on a logarithmic scale; those that failed as crosses. */
export function canaryStrip({ samples }: ReportedCanary, frame: Frame): Strip {
  const top = DECADES_MS.findIndex((ms) => samples.every((sample) => sample.ms <= ms));
  const decades = DECADES_MS.slice(0, top === -1 ? DECADES_MS.length : Math.max(3, top + 1));
  const highest = Math.log10(decades.at(-1) ?? 1);
  const y = (ms: number) =>
    CANARY_HEIGHT - (Math.min(Math.max(Math.log10(Math.max(ms, 0.1)), 0), highest) / highest) * CANARY_HEIGHT;
  const grid = decades.map(
    (ms) =>
      tag('line', { x1: frame.left, x2: frame.right, y1: y(ms), y2: y(ms), class: 'grid' }) +
      label(frame.left - 12, y(ms) + 4, ms < 1_000 ? `${ms} ms` : `${ms / 1_000} s`, {
        'text-anchor': 'end',
        class: 'faint',
      }),
  );
  // One path for all dots, because a long rollout has tens of thousands of them.
  const good = samples.filter(({ ok }) => ok).map(({ at, ms }) => `M${frame.x(at).toFixed(1)} ${y(ms).toFixed(1)}h0`);
  const bad = samples
    .filter(({ ok }) => !ok)
    .map(({ at, ms, error, number }) => cross(frame.x(at), y(ms), `write ${number}: ${error ?? 'failed'}`));
  const markup = [...grid, tag('path', { d: good.join(''), class: 'dots' }), ...bad];
  return { height: CANARY_HEIGHT, markup: markup.join('') };
}

const cross = (x: number, y: number, text: string): string =>
  tag('path', { d: `M${(x - 3).toFixed(1)} ${(y - 3).toFixed(1)}l6 6m0 -6l-6 6`, class: 'cross' }, hint(text));
