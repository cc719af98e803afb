import { escaped, htmlPage, tag } from '../../rollout-report/index.js';
import type { CheckKind } from '../../sandbox/index.js';
import { type Paint, seconds, visible } from '../../schema/index.js';
import type { Note } from './notes.js';
import { isolationLine, type RehearsalReport } from './report.js';

/** An item of a list: what it is about, and lines on it. Text between backticks is code. */
type Item = readonly [head: string, ...lines: string[]];

interface Section {
  readonly title: string;
  readonly items: readonly Item[];
  readonly style?: 'failure' | 'numbered' | 'folded';
}

const COLUMNS = ['Release', 'Restart', 'Memory', 'Checks'];
const MOST_PATHS = 5;

const KINDS: Readonly<Record<CheckKind, readonly [one: string, many: string]>> = {
  mount: ['mount', 'mounts'],
  policy: ['policy', 'policies'],
  login: ['login', 'logins'],
  secret: ['secret', 'secrets'],
  ciphertext: ['transit key', 'transit keys'],
  certificate: ['CA', 'CAs'],
  database: ['database connection', 'database connections'],
  identity: ['list of identities', 'lists of identities'],
  audit: ['audit devices of', 'audit devices'],
};

function headline({ verdict, from, to, breaks, untried }: RehearsalReport): string {
  if (verdict === 'breaks')
    return `The upgrade from ${from} to ${to} breaks ${breaks.length} ${breaks.length === 1 ? 'thing' : 'things'}`;
  if (verdict === 'unknown')
    return `Cannot tell whether the upgrade from ${from} to ${to} works: mounts or policies were not tried`;
  if (from === to) return `The cluster runs ${to} already, and its snapshot opens`;
  return `The upgrade from ${from} to ${to} works${untried.some(({ kind }) => kind !== 'changelog') ? ', as far as it was tried' : ''}`;
}

function summary({ snapshot: { bytes, entries, nodes, seal }, tried, when }: RehearsalReport): string {
  const counts = Object.entries(KINDS).flatMap(([kind, [one, many]]) => {
    const count = tried[kind as CheckKind];
    return count ? `${count} ${count === 1 ? one : many}` : [];
  });
  const cluster = `${megabytes(bytes)} in ${entries} entries, ${nodes} ${nodes === 1 ? 'node' : 'nodes'}, seal ${seal.type}`;
  return `Rehearsed on ${when.slice(0, 10)} with a copy of ${cluster}. Tried: ${counts.join(', ') || 'nothing'}.`;
}

function megabytes(bytes: number): string {
  return `${Math.ceil(bytes / 1e6)} MB`;
}

/** The table of releases, and whether each row is bad. */
function rowsOf({ runs }: RehearsalReport): { readonly cells: string[]; readonly isBad: boolean }[] {
  return runs.map(({ release, restart_ms, memory_bytes, passed, failed }, index) => ({
    isBad: failed > 0 || restart_ms === null,
    cells: [
      index === 0 ? `${release} (now)` : release,
      ...(restart_ms === null
        ? ['does not become active', '', '']
        : [seconds(restart_ms), megabytes(memory_bytes), `${passed} passed${failed > 0 ? `, ${failed} failed` : ''}`]),
    ],
  }));
}

function sectionsOf({ breaks, untried, notes, changelog, steps }: RehearsalReport): Section[] {
  const named = (kind: string, subject: string) => `${KINDS[kind as CheckKind]?.[0] ?? kind} \`${subject}\``;
  const noted = ({ release, text, concerns }: Note): Item => {
    const more = concerns.length > MOST_PATHS ? ` and ${concerns.length - MOST_PATHS} more` : '';
    const paths = concerns.slice(0, MOST_PATHS).map((path) => `\`${path}\``);
    return [[release, ...paths].join(', ') + more, text];
  };
  const sections: Section[] = [
    {
      title: 'What breaks',
      style: 'failure',
      items: breaks.map(({ release, kind, subject, reason, cure }) => [
        kind === 'start' ? `${release} does not become active` : `${named(kind, subject)}, with ${release}`,
        ...reason.split('\n'),
        `Cure: ${cure}`,
      ]),
    },
    {
      title: 'Not tried',
      items: untried.map(({ kind, subject, reason }) => [named(kind, subject), ...reason.split('\n')]),
    },
    { title: 'What changes for clients and servers', items: notes.map(noted) },
    { title: 'Steps', style: 'numbered', items: steps.map((step) => [step]) },
    { title: "From the vendor's changelog, for the features in use", style: 'folded', items: changelog.map(noted) },
  ];
  return sections.filter(({ items }) => items.length > 0);
}

/** The report for a terminal. It only counts the changelog's entries. @param table lays out a table */
export function rehearsalText(
  report: RehearsalReport,
  paint: Paint,
  table: (header: string[], rows: string[][]) => string[],
): string {
  const sections = sectionsOf(report).flatMap(({ title, items, style }) => [
    '',
    paint('bold', title),
    ...(style === 'folded'
      ? [
          `  ${items.length} ${items.length === 1 ? 'entry' : 'entries'}: --out FILE writes them into a page, Markdown or JSON.`,
        ]
      : items.flatMap(([head, ...lines], index) => [
          `  ${style === 'numbered' ? `${index + 1}. ` : ''}${head}`,
          ...lines.map((line) => `    ${line}`),
        ])),
  ]);
  const colour = ({ works: 'green', breaks: 'red', unknown: 'yellow' } as const)[report.verdict];
  return [
    summary(report),
    '',
    ...table(
      COLUMNS,
      rowsOf(report).map(({ cells }) => cells),
    ),
    ...sections,
    '',
    paint(colour, `${headline(report)}.`),
  ].join('\n');
}

/** Writes the plain parts of a text with one function, and its code with another one. */
function inline(text: string, plain: (part: string) => string, code: (part: string) => string): string {
  return visible(text)
    .split(/`([^`]+)`/)
    .map((part, index) => (index % 2 === 0 ? plain(part) : code(part)))
    .join('');
}

/** The report as Markdown. Names and errors come from the cluster, so all markup in them is escaped. */
export function rehearsalMarkdown(report: RehearsalReport): string {
  const text = (line: string) =>
    inline(
      line,
      (part) => part.replace(/[\\`*_[\]<>|~&!]/g, '\\$&'),
      (part) => `\`${part}\``,
    );
  const row = (cells: readonly string[]) => `| ${cells.join(' | ')} |`;
  const sections = sectionsOf(report).flatMap(({ title, items, style }) => [
    `## ${title}`,
    items
      .map(([head, ...lines], index) =>
        style === 'numbered'
          ? `${index + 1}. ${text(head)}`
          : [`- **${text(head)}**`, ...lines.map(text)].join('\\\n  '),
      )
      .join('\n'),
  ]);
  const table = [COLUMNS, COLUMNS.map(() => '---'), ...rowsOf(report).map(({ cells }) => cells)].map(row).join('\n');
  return `${[`# ${headline(report)}`, summary(report), table, ...sections, isolationLine(report.fence)].join('\n\n')}\n`;
}

const STYLE = `main { max-width: 860px; } li { margin: 8px 0; overflow-wrap: anywhere; } ul { padding: 0; list-style: none; }
h1 { border-left: 6px solid var(--gold); padding-left: 12px; } h1.works { border-color: var(--green); } h1.breaks { border-color: var(--red); }
table { margin-top: 20px; } .failure { white-space: normal; } footer { margin-top: 34px; }`;

/** The report as one self-contained page. */
export function rehearsalPage(report: RehearsalReport): string {
  const text = (line: string) => inline(line, escaped, (part) => tag('code', {}, escaped(part)));
  const row = (name: string, cells: readonly string[], isBad = false) =>
    tag('tr', isBad ? { class: 'failed' } : {}, cells.map((cell) => tag(name, {}, escaped(cell))).join(''));
  const sections = sectionsOf(report).map(({ title, items, style }) => {
    const entries = items.map(([head, ...lines]) =>
      tag(
        'li',
        style === 'failure' ? { class: style } : {},
        [lines.length > 0 ? tag('strong', {}, text(head)) : text(head), ...lines.map(text)].join('<br>'),
      ),
    );
    const list = tag(style === 'numbered' ? 'ol' : 'ul', {}, entries.join(''));
    return style === 'folded'
      ? tag('details', {}, tag('summary', {}, escaped(`${title} (${items.length})`)) + list)
      : tag('h2', {}, escaped(title)) + list;
  });
  return htmlPage(headline(report), [
    tag('style', {}, STYLE),
    tag('h1', { class: report.verdict }, escaped(headline(report))),
    tag('p', { class: 'meta' }, escaped(summary(report))),
    tag(
      'table',
      {},
      row('th', COLUMNS) +
        rowsOf(report)
          .map(({ cells, isBad }) => row('td', cells, isBad))
          .join(''),
    ),
    ...sections,
    tag('footer', { class: 'meta' }, escaped(isolationLine(report.fence))),
  ]);
}
