import { cut } from '../../value/show.js';

/** Longest foreign text that is shown in one place of a comment. */
const LONGEST = 400;

/** Characters that Markdown or GitHub could interpret. They are written as HTML entities. */
const SPECIAL = /[^\p{L}\p{N}_ .,:;/?%→·…—⏎-]|(?<![\p{L}\p{N}])_|_(?![\p{L}\p{N}])/gu;

/**
 * Foreign text as inline code, safe in tables, lists and paragraphs.
 *
 * Inside code GitHub makes no links, mentions or issue references. Texts with backticks or pipes are written as HTML,
 * where entities keep a pipe from ending the table cell.
 */
export function code(text: string): string {
  const line = oneLine(text);
  if (line === '') return '`""`';
  if (!/[`|]/.test(line)) return `\`${line}\``;
  return `<code>${escaped(line)}</code>`;
}

/** Text of mixed origin as plain words: no formatting, no links, no mentions, no issue references. */
export function prose(text: string): string {
  return escaped(oneLine(text)).replace(/^(\s*)([-+]|\d+[.)])/, (_all, space: string, start: string) => {
    return `${space}${[...start].map(entity).join('')}`;
  });
}

/** Foreign text as code inside a line of HTML, where Markdown is not read. */
export function htmlCode(text: string): string {
  return `<code>${html(oneLine(text))}</code>`;
}

/** Text of mixed origin inside a line of HTML. */
export function htmlProse(text: string): string {
  return unlinked(html(oneLine(text)));
}

/** A fenced block; the fence is longer than any run of backticks inside. */
export function fence(lines: readonly string[], language: string): string[] {
  const body = lines.map((line) => line.replaceAll('\n', '⏎'));
  const longest = Math.max(2, ...body.map(longestRun));
  const marks = '`'.repeat(longest + 1);
  return [`${marks}${language}`, ...body, marks];
}

function longestRun(line: string): number {
  let longest = 0;
  for (const [run] of line.matchAll(/`+/g)) longest = Math.max(longest, run.length);
  return longest;
}

function oneLine(text: string): string {
  return cut(text, LONGEST).replace(/\r?\n/g, '⏎').replaceAll('\t', ' ');
}

function html(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;').replaceAll('"', '&quot;');
}

function escaped(line: string): string {
  return unlinked(line).replace(SPECIAL, (found) => (found === BREAK ? found : entity(found)));
}

/** A zero-width space. It keeps the characters around it from being read together. */
const BREAK = '\u200b';

/** Breaks up mentions, references and URLs, of which GitHub makes links even after it has parsed the Markdown. */
function unlinked(text: string): string {
  return text
    .replace(/@(?=\S)/g, `@${BREAK}`)
    .replace(/#(?=\d)/g, `#${BREAK}`)
    .replace(/\bGH-(?=\d)/gi, (found) => found + BREAK)
    .replaceAll('://', `:${BREAK}//`)
    .replace(/www\./gi, (found) => `${found.slice(0, 3)}${BREAK}.`);
}

function entity(character: string): string {
  return `&#${character.codePointAt(0)};`;
}

/** The short form of a commit. It is written as plain text, so that GitHub makes a link of it. */
export function shortCommit(commit: string): string {
  return commit.slice(0, 10);
}
