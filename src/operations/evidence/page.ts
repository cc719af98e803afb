import { escaped, figureList, htmlPage, tag } from '../../rollout-report/index.js';
import { duration } from '../../schema/index.js';
import type { DrillDeed, Evidence, JournalOp, Loss } from './evidence.js';

/**
 * The evidence as one self-contained page.
 *
 * @param fingerprint - SHA-256 of the CA by which its signature is known
 */
export function evidencePage(evidence: Evidence, fingerprint: string): string {
  const { environment, year, collected, collector } = evidence;
  const title = `Evidence of ${environment}, ${year}`;
  return htmlPage(title, [
    tag('h1', {}, escaped(title)),
    tag('p', { class: 'meta' }, escaped(`Collected ${clock(collected)} by ${collector}. All times are UTC.`)),
    figures(evidence),
    section('Missing', evidence.missing, list(evidence.missing)),
    section('Deploys', evidence.deploys, operations(evidence.deploys)),
    section('Ceremonies with key shares', evidence.ceremonies, operations(evidence.ceremonies)),
    section('Restore drills', evidence.restore_drills, drills(evidence.restore_drills)),
    section('Certificates and keys renewed', evidence.renewals, operations(evidence.renewals)),
    section('Machines lost', evidence.losses, losses(evidence.losses)),
    section('Other operations', evidence.others, operations(evidence.others)),
    tag('h2', {}, 'Signature'),
    tag(
      'p',
      { class: 'meta' },
      `${escaped("This page is signed by the operator of the environment. The CA that issued the operator's certificate has this SHA-256 fingerprint:")}<br><code>${escaped(fingerprint)}</code>`,
    ),
  ]);
}

/** What a page says of itself: its first lines, as {@link evidencePage} writes them. Undefined for any other page. */
export function statementIn(
  page: string,
): Pick<Evidence, 'environment' | 'year' | 'collected' | 'collector'> | undefined {
  const [, environment, year] = /<h1>Evidence of ([a-z][a-z0-9-]*), (\d{4})<\/h1>/.exec(page) ?? [];
  const [, day, time, who] = /<p class="meta">Collected (\S+) (\S+) by (.*?)\. All times are UTC\./.exec(page) ?? [];
  if (environment === undefined || who === undefined) return undefined;
  const collector = who.replace(/&#(\d+);/g, (_, code: string) => String.fromCodePoint(Number(code)));
  return { environment, year: Number(year), collected: `${day}T${time}:00.000Z`, collector };
}

function figures({ deploys, ceremonies, restore_drills, renewals, losses: lost }: Evidence): string {
  const unapproved = deploys.filter(({ approved }) => approved === null).length;
  const longest = Math.max(0, ...lost.map(({ lasted_ms }) => lasted_ms ?? 0));
  return figureList([
    ['deploys', String(deploys.length), false],
    ['without approval', String(unapproved), unapproved > 0],
    ['ceremonies', String(ceremonies.length), false],
    ['restore drills', String(restore_drills.length), restore_drills.length === 0],
    ['renewals', String(renewals.length), false],
    ['machines lost', String(lost.length), false],
    ...(longest > 0 ? [['longest loss', duration(longest), false] as const] : []),
  ]);
}

function section(name: string, entries: readonly unknown[], content: string): string {
  const head = tag('h2', {}, `${escaped(name)} ${tag('span', { class: 'faint' }, String(entries.length))}`);
  return head + (entries.length === 0 ? tag('p', { class: 'meta' }, 'None on record.') : content);
}

function list(texts: readonly string[]): string {
  const items = texts.map((text) => tag('li', {}, escaped(text).replace(/`([^`]+)`/g, '<code>$1</code>')));
  return tag('ul', {}, items.join(''));
}

/** Columns of every operation; one more follows. */
const NAMES = ['Began', 'Operation', 'By', 'Approved by', 'Outcome'];

function operations(all: readonly JournalOp[]): string {
  return table(
    [...NAMES, 'Steps'],
    all.map((operation) => ({
      bad: operation.outcome === 'failed',
      cells: cellsOf(operation, operation.steps.join('; ')),
    })),
  );
}

function drills(all: readonly DrillDeed[]): string {
  return table(
    [...NAMES, 'Found in the copy'],
    all.map((drill) => {
      const { found } = drill;
      const result =
        found === null
          ? 'nothing on record'
          : `all of ${found.snapshot}: ${found.mounts.length} mounts, ${found.policies} policies, entries up to ${found.applied_index}`;
      return { bad: drill.outcome === 'failed', cells: cellsOf(drill, result) };
    }),
  );
}

function cellsOf(record: JournalOp, last: string): readonly string[] {
  const { began, ended, operation, who, approved, outcome, failure } = record;
  const took = ended === null ? '' : ` after ${duration(Date.parse(ended) - Date.parse(began))}`;
  const ending = failure === null ? `${outcome}${took}` : `${outcome}${took}: ${failure}`;
  return [clock(began), operation, who, approved ?? 'none on record', ending, last];
}

function losses(all: readonly Loss[]): string {
  return table(
    ['Machine', 'Seen lost', 'Recovered', 'Lasted'],
    all.map(({ machine, lost, whole, lasted_ms }) => ({
      bad: whole === null,
      cells: [
        machine,
        clock(lost),
        whole === null ? 'not yet' : clock(whole),
        lasted_ms === null ? '' : duration(lasted_ms),
      ],
    })),
  );
}

interface Row {
  readonly bad: boolean;
  readonly cells: readonly string[];
}

function table(names: readonly string[], rows: readonly Row[]): string {
  const head = tag('tr', { class: 'head' }, names.map((name) => tag('th', {}, escaped(name))).join(''));
  const body = rows.map(({ bad, cells }) => {
    // A narrow screen shows one value below the other, each with its name.
    const named = cells.map((cell, index) => tag('td', { 'data-name': names[index] ?? '' }, escaped(cell)));
    return tag('tr', bad ? { class: 'failed' } : {}, named.join(''));
  });
  return tag('table', { class: 'records' }, head + body.join(''));
}

/** A time as people read it, to the minute. */
function clock(when: string): string {
  return new Date(when).toISOString().slice(0, 16).replace('T', ' ');
}
