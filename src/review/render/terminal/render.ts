import { type Colour, describeTolerance, type Paint, paintFor, spareVoters } from '../../../schema/index.js';
import { listed, type SafeText } from '../../mask/safe-text.js';
import { type Decision, engineChange, type Finding, type Review, type Severity } from '../../model.js';
import { projectsOf } from '../../projects/join.js';
import { isRefused } from '../../verdict/failed-plan.js';
import { withSubject } from '../../verdict/headline.js';
import { foldChanges, withoutComputed } from '../fold.js';
import { type FindingGroup, findingGroups } from '../groups.js';
import { needsTimeline, type Overview, overviewsOf, splitFindings } from '../overview.js';
import { phasesOf } from '../phases.js';
import { votesText } from '../votes.js';
import { assumptionOf, changesTitle, DECISIONS, isHeavy, SEVERITIES } from '../words.js';
import { changeBlock, changeLine, foldedBlocks, outputBlock, summarizedBlocks } from './changes.js';

/** What a terminal report depends on besides the review. */
export interface TerminalOptions {
  /** @default false */
  readonly colour?: boolean;
  /** Nothing that changes is folded away. @default false */
  readonly details?: boolean;
  /** Like `details`, with attributes that do not change and the reason of every step. @default false */
  readonly verbose?: boolean;
  /** Commands that apply what was reviewed. @default not shown */
  readonly next?: readonly SafeText[] | undefined;
}

const COLOURS: Readonly<Record<Decision | Severity, Colour>> = {
  nothing: 'green',
  changes: 'green',
  approval: 'yellow',
  unclear: 'magenta',
  blocked: 'red',
  note: 'cyan',
};

/** In lines. A longer report repeats its overview above the prompt. */
const SCREEN = 50;

/**
 * The review for a terminal. It begins with the verdict, the overview and the findings, and ends with the verdict again,
 * right above the prompt. Of several projects, the gravest comes last.
 */
export function renderTerminal(review: Review, options: TerminalOptions = {}): string {
  const paint = paintFor(options.colour ?? false, {});
  const projects = projectsOf(review);
  const blocks =
    projects === undefined
      ? bodyOf(review, paint, options)
      : projects
          .toReversed()
          .flatMap(({ name, review: own }) => [projectLine(name, own, paint), ...bodyOf(own, paint, options)]);
  const all = [
    [heading(review, paint), assumptionOf(review) ?? []].flat().join('\n'),
    ...blocks,
    verdict(review, paint, options.next ?? []),
  ];
  return `${all.filter((block) => block !== '').join('\n\n')}\n`;
}

function projectLine(name: string, { decision, headline, plan }: Review, paint: Paint): string {
  if (plan.base !== undefined)
    return `${paint('bold', `Stack ${name}`)}: ${paint(COLOURS[decision], DECISIONS[decision])}`;
  return `${paint('bold', `Project ${name}`)}: ${paint(COLOURS[decision], DECISIONS[decision])} ${paint('dim', `— ${headline}`)}`;
}

function bodyOf(review: Review, paint: Paint, { verbose = false, details = false }: TerminalOptions): string[] {
  const overviews = overviewsOf(review).map((overview) => overviewBlock(overview, paint));
  const isWhole = verbose || details;
  const isBrief = !isWhole && (overviews.length > 0 || isRefused(review.findings));
  const { caused, notes } = splitFindings(review.findings, isBrief);
  const findings = (title: string, list: readonly Finding[]) =>
    section(
      paint('bold', title),
      findingGroups(list).map((group) => findingBlock(group, paint, isWhole)),
    );
  const changes = isWhole
    ? review.changes.map((change) => changeBlock(change, paint, verbose))
    : (isBrief ? foldedBlocks : summarizedBlocks)(review.changes, paint);
  const isFolded =
    isBrief || (!isWhole && review.changes.some((one) => one.summarized || withoutComputed(one) !== one));
  const hint = isFolded ? paint('dim', ' (--details shows every attribute and step)') : '';
  const rest = [
    section(`${paint('bold', changesTitle(review))}${hint}`, changes),
    ...otherSections(review, paint, isBrief),
    isBrief && !needsTimeline(review) ? '' : quorum(review, paint, verbose),
    findings('Notes', notes),
  ];
  const isLong = rest.filter(Boolean).join('\n\n').split('\n').length > SCREEN;
  return [
    ...overviews,
    findings('Findings', caused),
    ...rest,
    ...(isLong ? [...overviews, reminder(caused, paint)] : []),
  ];
}

function overviewBlock({ title, rows }: Overview, paint: Paint): string {
  const width = Math.max(...rows.map(({ label }) => label.length));
  const lines = rows.flatMap(({ label, lines: texts }) =>
    texts.map((text, index) => `  ${paint('dim', (index === 0 ? label : '').padEnd(width))}  ${text}`),
  );
  return section(paint('bold', title), lines);
}

/** The titles of the open findings. */
function reminder(findings: readonly Finding[], paint: Paint): string {
  const lines = findingGroups(findings.filter((finding) => isHeavy([finding]))).map(
    ({ finding, addresses }) =>
      `  ${paint(COLOURS[finding.severity], SEVERITIES[finding.severity])}: ${addresses.length > 1 ? finding.title : withSubject(finding)}`,
  );
  return section(paint('bold', 'Open findings, explained at the top'), lines);
}

function otherSections(review: Review, paint: Paint, isBrief: boolean): string[] {
  // That a resource has vanished is never routine.
  const drift = review.drift.flatMap((change) =>
    isBrief && change.kind === 'update' ? foldChanges([change]).shown : [change],
  );
  // Quorate's own variables only make sure that the stack runs under `quorate exec`.
  const checks = review.checks.filter(
    ({ address, status }) => status !== 'pass' || !address.startsWith('var.quorate_'),
  );
  const pending = review.outputs.filter(
    ({ attributes }) => isBrief && attributes.length > 0 && attributes.every(({ unknown }) => unknown),
  );
  return [
    section(
      paint('bold', 'Changed outside of Terraform'),
      drift.map((change) => changeBlock(change, paint, false)),
    ),
    section(
      paint('bold', 'Deferred'),
      review.deferred.map(({ change, reason }) => `${changeLine(change, paint)} (${reason})`),
    ),
    section(
      paint('bold', 'Actions'),
      review.actions.map(({ address, type }) => `  ${address} ${paint('dim', type)}`),
    ),
    section(paint('bold', 'Outputs'), [
      ...review.outputs.filter((output) => !pending.includes(output)).map((output) => outputBlock(output, paint)),
      ...(pending.length === 0 ? [] : [`  known after apply: ${pending.map(({ name }) => name).join(', ')}`]),
    ]),
    section(
      paint('bold', 'Checks'),
      checks.map(
        ({ address, status, problems }) =>
          `  ${status} ${address}${problems.map((problem) => `: ${problem}`).join('')}`,
      ),
    ),
  ];
}

function heading({ environment, plan, decision }: Review, paint: Paint): string {
  const made =
    plan.tool_version === null
      ? ''
      : paint('dim', ` (${plan.tool === 'unknown' ? 'plan' : plan.tool} ${plan.tool_version})`);
  return `${paint('bold', environment === null ? 'Review' : `Review of ${environment}`)}${made}: ${paint(COLOURS[decision], DECISIONS[decision])}`;
}

function section(title: string, blocks: readonly string[]): string {
  return blocks.length === 0 ? '' : `${title}\n${blocks.join('\n')}`;
}

function quorum({ quorum: verdicts }: Review, paint: Paint, verbose: boolean): string {
  const touched = verdicts.filter(({ verdict: kind }) => kind !== 'untouched');
  const blocks = touched.flatMap(({ cluster, headline, engine, moments }) => {
    const change = engineChange(engine);
    const versions = change === null ? '' : paint('dim', ` (${change})`);
    // The changes already list every step of the membership plan, so this shows only its phases.
    const shown = verbose ? moments : phasesOf(moments);
    const wide = Math.max(0, ...shown.map((moment) => votesText(moment).length));
    const rows = shown.map((moment, index) => {
      const { what, quorum: needed, tolerance } = moment;
      const figures = `voters ${votesText(moment).padEnd(wide)}  quorum ${needed ?? '?'}  tolerance ${describeTolerance(moment)}`;
      const colour = tolerance === null || tolerance > 0 ? 'dim' : spareVoters(moment) === 0 ? 'yellow' : 'red';
      return `    ${String(index + 1).padStart(2)}  ${paint(colour, figures)}  ${what}`;
    });
    return [`  ${paint('bold', cluster)}: ${headline}${versions}`, ...rows];
  });
  return section(paint('bold', 'Quorum'), blocks);
}

const MOST_ADDRESSES = 5;

function findingBlock({ finding, addresses }: FindingGroup, paint: Paint, verbose: boolean): string {
  const { severity, code, title, detail, cure, acknowledged } = finding;
  const colour = acknowledged === null ? COLOURS[severity] : 'dim';
  const what = addresses.length > 1 ? title : withSubject(finding);
  const lines = [`  ${paint(colour, `${SEVERITIES[severity]} ${code}`)} ${what}`];
  if (addresses.length > 1) lines.push(`      ${listed(addresses, verbose ? addresses.length : MOST_ADDRESSES)}`);
  if (detail !== null) lines.push(paint('dim', `      ${detail}`));
  if (cure !== null) lines.push(`      ${cure}`);
  if (acknowledged !== null)
    lines.push(paint('dim', `      acknowledged until ${acknowledged.expires}: ${acknowledged.reason}`));
  return lines.join('\n');
}

function verdict(review: Review, paint: Paint, next: readonly string[]): string {
  // A failed check, for example, needs approval although nothing changes.
  const hasChanges = review.decision === 'approval' && review.changes.length > 0;
  const label = hasChanges ? 'changes need approval' : DECISIONS[review.decision];
  const word = paint(COLOURS[review.decision], paint('bold', label.toUpperCase()));
  const when = review.decision === 'changes' ? 'next:' : 'once it is approved:';
  const commands = next.map((command) => `\n${paint('dim', when)} ${command}`).join('');
  return `${word}  ${review.headline}\n${paint('dim', `fingerprint ${review.fingerprint} · exit code ${review.exit_code}`)}${commands}`;
}
