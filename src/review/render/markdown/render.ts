import type { SafeText } from '../../mask/safe-text.js';
import type { Finding, Review } from '../../model.js';
import { type ProjectReview, projectsOf } from '../../projects/join.js';
import { isRefused } from '../../verdict/failed-plan.js';
import { summaryOf } from '../../verdict/headline.js';
import { isOwn } from '../fold.js';
import { type FindingGroup, findingGroups } from '../groups.js';
import { kindsOf } from '../modules.js';
import { needsTimeline, type Overview, overviewsOf, splitFindings } from '../overview.js';
import { assumptionOf, changesTitle, DECISIONS, isHeavy, SEVERITIES, SIGNS } from '../words.js';
import { addChanges } from './changes.js';
import { code, fence, htmlCode, htmlProse, prose, shortCommit } from './escape.js';
import { LEVELS, type Level } from './levels.js';
import { addOthers } from './others.js';
import { addQuorum } from './quorum.js';
import { COMMENT_LIMITS, type Limits, OverLimit, Sheet } from './sheet.js';

/** What a Markdown report depends on besides the review. */
export interface MarkdownOptions {
  /** @default a comment on GitHub */
  readonly limits?: Limits;
  /** URL of the whole report. @default not shown */
  readonly fullReport?: string | undefined;
  /** Full hash of the planned commit. @default not shown */
  readonly commit?: string | undefined;
  /** Commands that apply what was reviewed. @default not shown */
  readonly next?: readonly SafeText[] | undefined;
  /** First lines, such as a hidden marker. @default none */
  readonly preface?: readonly string[];
}

/**
 * The review as GitHub-flavoured Markdown, as detailed as the limits allow.
 *
 * If a level of detail does not fit, the next one is tried: nothing is ever cut in the middle of a block.
 */
export function renderMarkdown(review: Review, options: MarkdownOptions = {}): string {
  const limits = options.limits ?? COMMENT_LIMITS;
  for (const level of LEVELS) {
    const sheet = new Sheet(limits);
    try {
      write(sheet, review, level, options);
      return sheet.toString();
    } catch (error) {
      if (!(error instanceof OverLimit)) throw error;
    }
  }
  return `${(options.preface ?? []).join('\n')}\n${SIGNS[review.decision]} ${DECISIONS[review.decision]}\n`.trimStart();
}

function write(sheet: Sheet, review: Review, level: Level, options: MarkdownOptions): void {
  sheet.add(...(options.preface ?? []));
  addHeading(sheet, review, level);
  const projects = projectsOf(review);
  const isEmpty = review.decision === 'nothing' && review.findings.length === 0 && review.changes.length === 0;
  const assumption = assumptionOf(review);
  if (assumption !== null) sheet.add('', prose(assumption));
  if (projects !== undefined && assumption !== null) addStacks(sheet, projects, level);
  else if (projects !== undefined) addProjects(sheet, review, projects, level);
  else if (!isEmpty) addBody(sheet, review, level, true);
  if (options.next !== undefined && options.next.length > 0) addNext(sheet, review, options.next);
  addFooter(sheet, review, level, options);
}

function addBody(sheet: Sheet, review: Review, level: Level, withFindings: boolean): void {
  const overviews = level.changes === 'none' ? [] : overviewsOf(review);
  const isBrief = overviews.length > 0 || isRefused(review.findings);
  const { caused, notes } = splitFindings(withFindings ? review.findings : [], isBrief);
  for (const overview of overviews) addOverview(sheet, overview);
  addFindings(sheet, caused, level.findings);
  if (!isBrief || needsTimeline(review)) addQuorum(sheet, review.quorum, level.moments);
  if (isBrief) addFolded(sheet, review, level);
  else addChanges(sheet, changesTitle(review), review.changes, level);
  addOthers(sheet, review, level);
  addFindings(sheet, notes, level.findings, 'Notes');
}

function addOverview(sheet: Sheet, { title, rows }: Overview): void {
  sheet.add('', `**${prose(title)}**`, '');
  for (const { label, lines } of rows) {
    if (lines.length === 1) sheet.add(`- **${label}:** ${lines.map(prose).join('')}`);
    else sheet.add(`- **${label}:**`, ...lines.map((line) => `  - ${prose(line)}`));
  }
}

/** The resources of other providers, and then the timeline and Quorate's own resources, both collapsed. */
function addFolded(sheet: Sheet, review: Review, level: Level): void {
  const [own, foreign] = [review.changes.filter(isOwn), review.changes.filter((change) => !isOwn(change))];
  const title = changesTitle(review);
  addChanges(sheet, title, foreign, level);
  if (!needsTimeline(review) && review.quorum.some(({ moments }) => moments.length > 1)) {
    sheet.add('', '<details><summary>Voters and quorum, step by step</summary>');
    addQuorum(sheet, review.quorum, level.moments);
    sheet.add('', '</details>');
  }
  if (own.length === 0) return;
  sheet.add('', `<details><summary>Quorate's resources: ${htmlProse(kindsOf(own))}</summary>`);
  addChanges(sheet, title, own, level);
  sheet.add('', '</details>');
}

/** The stacks of one environment, each with its own first screen. */
function addStacks(sheet: Sheet, stacks: readonly ProjectReview[], level: Level): void {
  for (const { name, review } of stacks) {
    sheet.add('', `${SIGNS[review.decision]} Stack ${code(name)} · ${DECISIONS[review.decision]}`);
    addBody(sheet, review, level, true);
  }
}

/** The findings of all projects, then each project as one line, which opens to show its changes. */
function addProjects(sheet: Sheet, review: Review, projects: readonly ProjectReview[], level: Level): void {
  addFindings(sheet, review.findings, level.findings);
  sheet.add('', `#### Projects (${projects.length})`);
  const idle = projects.filter(({ review: own }) => own.decision === 'nothing' && own.changes.length === 0);
  for (const project of projects) {
    if (idle.includes(project)) continue;
    const { name, review: own } = project;
    // The findings above say already why something cannot simply be applied.
    const said = isHeavy(own.findings) ? summaryOf(own.counts) : own.headline;
    const what = `${SIGNS[own.decision]} ${htmlCode(name)} ${DECISIONS[own.decision]} — ${htmlProse(said)}`;
    if (level.changes === 'none') sheet.add('', what);
    else {
      sheet.add('', `<details><summary>${what}</summary>`);
      addBody(sheet, own, level, false);
      sheet.add('', '</details>');
    }
  }
  if (idle.length > 0)
    sheet.add('', `${SIGNS.nothing} nothing to do: ${idle.map(({ name }) => code(name)).join(', ')}`);
}

/** The commands that apply what was reviewed, to be copied. */
function addNext(sheet: Sheet, { decision }: Review, commands: readonly string[]): void {
  const when = decision === 'changes' ? 'To apply exactly this:' : 'Once it is approved, to apply exactly this:';
  sheet.add('', when, '', ...fence(commands, ''));
}

function addHeading(sheet: Sheet, review: Review, level: Level): void {
  const where = review.environment === null ? '' : ` · ${code(review.environment)}`;
  const { decision } = review;
  sheet.add(`### ${SIGNS[decision]} Quorate review${where} · ${DECISIONS[decision]}`);
  // With nothing to decide, the overview says all that the headline would.
  const hasOverview =
    (review.projects === undefined || review.plan.base !== undefined) &&
    level.changes !== 'none' &&
    overviewsOf(review).length > 0;
  if (decision !== 'changes' || !hasOverview) sheet.add('', `**${prose(review.headline)}**`);
}

function addFooter(sheet: Sheet, review: Review, level: Level, { fullReport, commit }: MarkdownOptions): void {
  if (level.missing !== null) {
    const where =
      fullReport === undefined
        ? 'run `quorate review` on the plan for the whole report'
        : `the whole report: <${url(fullReport)}>`;
    sheet.add('', `> [!NOTE]`, `> Left out to stay under the size limit: ${level.missing}; ${where}.`);
  } else if (fullReport !== undefined) sheet.add('', `Whole report: <${url(fullReport)}>`);
  const { tool, tool_version: version } = review.plan;
  const made = version === null ? '' : `${tool === 'unknown' ? 'plan' : tool} ${code(version)} · `;
  const same = review.counts.unchanged === 0 ? '' : `${review.counts.unchanged} unchanged · `;
  const of = commit === undefined ? '' : `commit ${shortCommit(commit)} · `;
  sheet.add(
    '',
    `<sub>${of}${made}${same}fingerprint ${code(review.fingerprint)} · exit code ${review.exit_code}</sub>`,
  );
}

/** A URL for use between angle brackets. Characters that could end the brackets early are percent-encoded. */
function url(text: string): string {
  return text.replace(/[\s<>\\`]/g, (found) => encodeURIComponent(found));
}

const MOST_ADDRESSES = 5;

/** Findings by severity, the gravest first; beyond the limit they are counted by code. A list fits on every screen. */
function addFindings(sheet: Sheet, findings: readonly Finding[], limit: number, title = 'Findings'): void {
  if (findings.length === 0) return;
  sheet.add('', `#### ${title}`);
  const groups = findingGroups(findings);
  let before = '';
  for (const group of groups.slice(0, limit)) {
    const heading = headingOf(group.finding);
    if (heading !== before) sheet.add('', heading, '');
    before = heading;
    sheet.add(itemOf(group));
  }
  const rest = new Map<string, number>();
  for (const { finding, addresses } of groups.slice(limit))
    rest.set(finding.code, (rest.get(finding.code) ?? 0) + Math.max(1, addresses.length));
  for (const [name, count] of rest) sheet.add(`- ${count} more ${code(name)}`);
}

function headingOf({ severity, acknowledged }: Finding): string {
  return acknowledged === null
    ? `${SIGNS[severity]} ${SEVERITIES[severity]}`
    : `☑️ ${SEVERITIES[severity]}, acknowledged`;
}

function itemOf({ finding, addresses }: FindingGroup): string {
  const { code: name, project, title, detail, cure, acknowledged } = finding;
  const lines = [`**${prose(title)}**`];
  if (detail !== null) lines.push(prose(detail));
  // Sentence by sentence, because a long text would be cut.
  if (cure !== null)
    lines.push(
      `*${cure
        .split(/(?<=\.) /)
        .map(prose)
        .join(' ')}*`,
    );
  if (acknowledged !== null) {
    const by = acknowledged.by === null ? '' : ` by ${prose(acknowledged.by)}`;
    lines.push(`acknowledged${by} until ${prose(acknowledged.expires)}: ${prose(acknowledged.reason)}`);
  }
  const some = addresses.slice(0, MOST_ADDRESSES).map((address) => code(address));
  const more = addresses.length > MOST_ADDRESSES ? [`${addresses.length - MOST_ADDRESSES} more`] : [];
  const of = project === undefined ? [] : [code(project)];
  lines.push([code(name), ...of, ...some, ...more].join(' · '));
  return `- ${lines.join('<br>')}`;
}
