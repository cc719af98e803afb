// A project's own .gitignore may predate Quorate, so every directory with keys gets one.
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { join, sep } from 'node:path';
import { hasCode } from '../protocol/index.js';

/** Adds the missing patterns to the `.gitignore` of an existing directory. */
export function ignoreInGit(directory: string, patterns: readonly string[]): void {
  const file = join(directory, '.gitignore');
  // Read as Git reads it: patterns in UTF-16 have no effect.
  const text = existsSync(file) ? readFileSync(file, 'utf8') : '';
  const lines = text.split(/\r?\n/);
  const missing = patterns.filter((pattern) => !lines.includes(pattern));
  if (missing.length === 0) return;
  const lineBreak = lines.at(-1) === '' ? '' : '\n';
  appendFileSync(file, `${lineBreak}# Quorate: keys must not be committed.\n${missing.join('\n')}\n`);
}

/** Makes Git ignore the `.quorate` that contains this path. Does nothing if that is missing or cannot be written. */
export function ignoreDotQuorate(path: string): void {
  const parts = path.split(sep);
  const depth = parts.lastIndexOf('.quorate') + 1;
  try {
    if (depth > 0) ignoreInGit(parts.slice(0, depth).join(sep), ['*']);
  } catch (error) {
    if (!hasCode(error, 'ENOENT', 'ENOTDIR', 'EACCES', 'EPERM', 'EROFS', 'ENOSPC', 'EDQUOT')) throw error;
  }
}
