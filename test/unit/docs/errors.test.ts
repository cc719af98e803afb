import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));
const CODE = /QRT-[A-Z]+(?:-[A-Z]+)*/g;

/** Every code that the sources and the set-up scripts can print. */
function codesInSources(): Set<string> {
  const files = ['src', 'scripts', 'bin'].flatMap((dir) =>
    readdirSync(path.join(ROOT, dir), { recursive: true, encoding: 'utf8' })
      .filter((name) => /\.(ts|mjs)$/.test(name))
      .map((name) => path.join(ROOT, dir, name)),
  );
  return new Set(files.flatMap((file) => readFileSync(file, 'utf8').match(CODE) ?? []));
}

/** Rows of docs/reference/errors.md: code, meaning, fix. */
function rows(): { code: string; meaning: string; fix: string }[] {
  const lines = readFileSync(path.join(ROOT, 'docs/reference/errors.md'), 'utf8').split('\n');
  return lines
    .filter((line) => line.startsWith('| `QRT-'))
    .map((line) => {
      const [, code = '', meaning = '', fix = ''] = line.split(/(?<!\\)\|/).map((cell) => cell.trim());
      return { code: code.replaceAll('`', ''), meaning, fix };
    });
}

describe('docs/reference/errors.md', () => {
  const documented = rows().map(({ code }) => code);

  test('has a row for every code that the sources know', () => {
    expect([...codesInSources()].filter((code) => !documented.includes(code)).toSorted()).toEqual([]);
  });

  test('has no row for a code that is gone', () => {
    const known = codesInSources();
    expect(documented.filter((code) => !known.has(code))).toEqual([]);
  });

  test('lists each code once', () => {
    expect(documented.filter((code, index) => documented.indexOf(code) !== index)).toEqual([]);
  });

  test('says of each what it means and what to do', () => {
    const empty = rows().filter(({ meaning, fix }) => meaning.length < 10 || fix.length < 5);
    expect(empty.map(({ code }) => code)).toEqual([]);
  });
});
