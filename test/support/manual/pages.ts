import { readFileSync } from 'node:fs';
import path from 'node:path';
import { CHECKOUT } from '../package/project.js';

/** The blocks of code in this language on a page below `docs`, such as `guides/restore`. */
export function blocksOf(page: string, language: string): string[] {
  const text = readFileSync(path.join(CHECKOUT, 'docs', `${page}.md`), 'utf8');
  const blocks = [...text.matchAll(/^ *```(\w*)\n([\s\S]*?)^ *```/gm)];
  return blocks.flatMap(([, said, code = '']) => (said === language ? code : []));
}

/** The lines that a reader of a page types. Scripts, which begin with `#!`, are files. */
export function linesOf(page: string): string[] {
  const typed = blocksOf(page, 'sh').filter((block) => !block.startsWith('#!'));
  return typed.flatMap((block) => block.trim().split('\n')).map((line) => line.trim());
}
