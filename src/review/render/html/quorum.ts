import { describeTolerance, spareVoters } from '../../../schema/index.js';
import { engineChange, type Moment, type QuorumVerdict } from '../../model.js';
import { phasesOf } from '../phases.js';
import { votesOf } from '../votes.js';
import { text } from './escape.js';

const WIDTH = 1000;
const HEIGHT = 150;
const LEFT = 26;
const RIGHT = 84;
const TOP = 12;
const BOTTOM = 26;

interface Known {
  readonly live: number;
  readonly quorum: number;
}

const WORDS: Readonly<Record<QuorumVerdict['verdict'], string>> = {
  kept: 'quorum kept',
  bootstrap: 'new cluster',
  untouched: 'untouched',
  unclear: 'cannot tell',
  blocked: 'blocked',
  destroyed: 'destroyed',
};

/** The quorum verdict of each cluster, moment by moment. */
export function quorumSection(verdicts: readonly QuorumVerdict[]): string {
  if (verdicts.length === 0) return '';
  const clusters = verdicts.map(cluster).join('');
  return `<section><h2 id="quorum">Quorum</h2><div class="card">${clusters}</div></section>`;
}

function pillOf({ verdict, leaderless }: QuorumVerdict): string {
  if (verdict === 'kept' && leaderless) return '<span class="pill unclear">no leader</span>';
  return `<span class="pill ${verdict}">${WORDS[verdict]}</span>`;
}

function cluster(verdict: QuorumVerdict): string {
  const versions = engineChange(verdict.engine);
  const engine = versions === null ? '' : ` · ${text(versions)}`;
  const header =
    `<header>${pillOf(verdict)}<strong>${text(verdict.headline)}</strong></header>` +
    `<p class="sub"><span class="mono">${text(verdict.cluster)}</span>${engine}</p>`;
  if (verdict.moments.length === 0) return `<div class="cluster">${header}</div>`;
  const phases = phasesOf(verdict.moments);
  const steps =
    phases.length === verdict.moments.length
      ? ''
      : `<details class="steps"><summary>All ${verdict.moments.length} steps, with their reasons</summary>${table(verdict.moments)}</details>`;
  return (
    `<div class="cluster">${header}${chartOf(verdict.moments)}${table(phases)}` +
    `<p class="key">Filled votes are needed for quorum, open ones may fail, dashed ones are gone while they still count.</p>${steps}</div>`
  );
}

function table(moments: readonly Moment[]): string {
  return (
    '<table class="moments"><thead><tr><th class="n">#</th><th>What happens</th><th>Voters</th><th class="q">Quorum</th>' +
    `<th>Tolerance</th></tr></thead><tbody>${moments.map(row).join('')}</tbody></table>`
  );
}

function row(moment: Moment, index: number): string {
  const { what, quorum, tolerance } = moment;
  const low = tolerance === null ? '' : spareVoters(moment) < 0 ? ' lost' : tolerance === 0 ? ' low' : '';
  return (
    `<tr><td class="n">${index + 1}</td><td>${text(what)}</td><td>${votes(moment)}</td>` +
    `<td class="q">${quorum ?? '?'}</td><td><span class="tol${low}">${describeTolerance(moment)}</span></td></tr>`
  );
}

const CLASSES = { needed: '', spare: ' class="spare"', lost: ' class="lost"' } as const;

function votes(moment: Moment): string {
  const drawn = votesOf(moment);
  if (drawn === null) return text(moment.voters ?? '?');
  return `<span class="votes">${drawn.map((vote) => `<i${CLASSES[vote]}></i>`).join('')}&nbsp;${moment.voters}</span>`;
}

/**
 * Chart of live voters and quorum over the steps of the apply, as SVG. Empty when the plan does not give the figures of
 * every step, or they never change. The space between the two lines shows how many voters may fail.
 */
export function chartOf(moments: readonly Moment[]): string {
  const known = moments.map(knownOf);
  if (known.length < 2 || !known.every((one) => one !== null)) return '';
  if (known.every(({ live, quorum }) => live === known[0]?.live && quorum === known[0]?.quorum)) return '';
  const top = Math.max(...known.map(({ live, quorum }) => Math.max(live, quorum)), 1);
  const x = (index: number) => round(LEFT + ((WIDTH - LEFT - RIGHT) * index) / known.length);
  const y = (votes: number) => round(HEIGHT - BOTTOM - ((HEIGHT - TOP - BOTTOM) * votes) / top);
  const stairs = (of: (one: Known) => number) =>
    known.map((one, index) => `${x(index)} ${y(of(one))} ${x(index + 1)} ${y(of(one))}`);
  const live = stairs((one) => one.live);
  const quorum = stairs((one) => one.quorum);
  const room = `M${live.join('L')}L${[...quorum].reverse().map(turned).join('L')}Z`;
  const lost = known
    .map((one, index) => (one.live < one.quorum ? bar(x(index), x(index + 1), y(one.quorum), y(one.live)) : ''))
    .join('');
  const last = known.at(-1) ?? { live: 0, quorum: 0 };
  const ticks = Array.from({ length: top + 1 }, (_, votes) => votes).filter((votes) => top <= 8 || votes % 2 === 0);
  const lines = ticks.map(
    (votes) =>
      `<path class="tick" d="M${LEFT} ${y(votes)}H${WIDTH - RIGHT}"/><text x="${LEFT - 8}" y="${y(votes) + 4}" text-anchor="end">${votes}</text>`,
  );
  // Keep the two labels at the right end from overlapping.
  const apart = Math.abs(y(last.live) - y(last.quorum)) < 15 ? 9 : 0;
  return (
    `<svg class="chart" viewBox="0 0 ${WIDTH} ${HEIGHT}" role="img" aria-label="Live voters and quorum, step by step">` +
    `${lines.join('')}<path class="room" d="${room}"/>${lost}` +
    `<path class="quorum" d="M${quorum.join('L')}"/><path class="live" d="M${live.join('L')}"/>` +
    `<text class="live" x="${WIDTH - RIGHT + 8}" y="${y(last.live) + 4 - apart}">live voters</text>` +
    `<text class="quorum" x="${WIDTH - RIGHT + 8}" y="${y(last.quorum) + 4 + apart}">quorum</text>` +
    `<text x="${LEFT}" y="${HEIGHT - 6}">before the apply</text>` +
    `<text x="${WIDTH - RIGHT}" y="${HEIGHT - 6}" text-anchor="end">after step ${known.length}</text></svg>`
  );
}

function knownOf(moment: Moment): Known | null {
  const { quorum, tolerance } = moment;
  return quorum === null || tolerance === null ? null : { live: Math.max(0, quorum + spareVoters(moment)), quorum };
}

/** One step of a line, drawn from right to left. */
function turned(step: string): string {
  const [x1, y1, x2, y2] = step.split(' ');
  return `${x2} ${y2} ${x1} ${y1}`;
}

function bar(from: number, to: number, top: number, bottom: number): string {
  return `<path class="lost" d="M${from} ${top}H${to}V${bottom}H${from}Z"/>`;
}

function round(value: number): number {
  return Math.round(value * 10) / 10;
}
