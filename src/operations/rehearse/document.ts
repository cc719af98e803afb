import { counted } from '../../lib/index.js';
import { escaped, htmlPage, tag } from '../../rollout-report/index.js';
import { type Paint, visible } from '../../schema/index.js';

/** An item of a list: what it is about, and lines on it. Text between backticks is code. */
export type Item = readonly [head: string, ...lines: string[]];

export interface Section {
  readonly title: string;
  readonly items: readonly Item[];
  readonly style?: 'failure' | 'numbered' | 'folded';
}

/** A report, before it gets a format. */
export interface Document {
  readonly headline: string;
  readonly verdict: 'works' | 'breaks' | 'unknown';
  readonly summary: string;
  readonly columns: readonly string[];
  readonly rows: readonly { readonly cells: string[]; readonly isBad: boolean }[];
  readonly sections: readonly Section[];
  readonly footer: string;
}

/** The report for a terminal. It only counts the items of folded sections. @param table lays out a table */
export function asText(
  report: Document,
  paint: Paint,
  table: (header: string[], rows: string[][]) => string[],
): string {
  const sections = filled(report).flatMap(({ title, items, style }) => [
    '',
    paint('bold', title),
    ...(style === 'folded'
      ? [`  ${counted(items.length, 'entry', 'entries')}: --out FILE writes them into a page, Markdown or JSON.`]
      : items.flatMap(([head, ...lines], index) => [
          `  ${style === 'numbered' ? `${index + 1}. ` : ''}${head}`,
          ...lines.map((line) => `    ${line}`),
        ])),
  ]);
  const colour = ({ works: 'green', breaks: 'red', unknown: 'yellow' } as const)[report.verdict];
  return [
    report.summary,
    '',
    ...table(
      [...report.columns],
      report.rows.map(({ cells }) => cells),
    ),
    ...sections,
    '',
    paint(colour, `${report.headline}.`),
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
export function asMarkdown(report: Document): string {
  const text = (line: string) =>
    inline(
      line,
      (part) => part.replace(/[\\`*_[\]<>|~&!]/g, '\\$&'),
      (part) => `\`${part}\``,
    );
  const row = (cells: readonly string[]) => `| ${cells.join(' | ')} |`;
  const sections = filled(report).flatMap(({ title, items, style }) => [
    `## ${title}`,
    items
      .map(([head, ...lines], index) =>
        style === 'numbered'
          ? `${index + 1}. ${text(head)}`
          : [`- **${text(head)}**`, ...lines.map(text)].join('\\\n  '),
      )
      .join('\n'),
  ]);
  const table = [report.columns, report.columns.map(() => '---'), ...report.rows.map(({ cells }) => cells)]
    .map(row)
    .join('\n');
  return `${[`# ${text(report.headline)}`, text(report.summary), table, ...sections, report.footer].join('\n\n')}\n`;
}

const STYLE = `main { max-width: 860px; } li { margin: 8px 0; overflow-wrap: anywhere; } ul { padding: 0; list-style: none; }
h1 { border-left: 6px solid var(--gold); padding-left: 12px; } h1.works { border-color: var(--green); } h1.breaks { border-color: var(--red); }
table { margin-top: 20px; } .failure { white-space: normal; } footer { margin-top: 34px; }`;

/** The report as one self-contained page. */
export function asPage(report: Document): string {
  const text = (line: string) => inline(line, escaped, (part) => tag('code', {}, escaped(part)));
  const row = (name: string, cells: readonly string[], isBad = false) =>
    tag('tr', isBad ? { class: 'failed' } : {}, cells.map((cell) => tag(name, {}, escaped(cell))).join(''));
  const sections = filled(report).map(({ title, items, style }) => {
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
  return htmlPage(report.headline, [
    tag('style', {}, STYLE),
    tag('h1', { class: report.verdict }, escaped(report.headline)),
    tag('p', { class: 'meta' }, escaped(report.summary)),
    tag(
      'table',
      {},
      row('th', report.columns) + report.rows.map(({ cells, isBad }) => row('td', cells, isBad)).join(''),
    ),
    ...sections,
    tag('footer', { class: 'meta' }, escaped(report.footer)),
  ]);
}

function filled({ sections }: Document): Section[] {
  return sections.filter(({ items }) => items.length > 0);
}
