import { stripVTControlCharacters } from 'node:util';

/** Spaces, and then a word. A command in backticks counts as one word, so that it can be copied. */
const WORD = /( *)((?:`[^`]*`|[^ ])+)/g;

/**
 * Breaks long lines between words, where a terminal would break inside them. Continued lines keep their indentation.
 *
 * @param columns width of the terminal; undefined or 0 leaves the text as it is
 */
export function wrap(text: string, columns: number | undefined): string {
  return columns ? text.replace(/.+/g, (line) => wrapLine(line, columns)) : text;
}

function wrapLine(line: string, columns: number): string {
  const indent = ' '.repeat(Math.min(stripVTControlCharacters(line).search(/[^ ]|$/), Math.floor(columns / 2)));
  let used = 0;
  return line.trimEnd().replace(WORD, (whole, spaces: string, word: string) => {
    const { length } = stripVTControlCharacters(word);
    const fits = used === 0 || used + spaces.length + length <= columns;
    used = (fits ? used + spaces.length : indent.length) + length;
    return fits ? whole : `\n${indent}${word}`;
  });
}
