import { existsSync, readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { anchorsOf } from './anchors.js';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));

const pages = ['README.md', 'CONTRIBUTING.md', 'CHANGELOG.md', ...markdownIn('docs'), ...markdownIn('examples')];

function markdownIn(folder: string): string[] {
  const names = readdirSync(path.join(ROOT, folder), { recursive: true, encoding: 'utf8' });
  return names.filter((name) => name.endsWith('.md')).map((name) => path.join(folder, name));
}

/** What a page links to and shows: Markdown, and the few pictures that are HTML. */
function linksOf(text: string): string[] {
  const prose = text.replaceAll(/^```.*?^```/gms, '').replaceAll(/`[^`\n]*`/g, '');
  return Array.from(
    prose.matchAll(/\]\(([^()\s]+)\)|(?:src|srcset)="([^"]+)"/g),
    ([, link, source]) => link ?? source ?? '',
  );
}

test.each(pages)('%s: every link leads to a file and a heading that are there', (page) => {
  const text = readFileSync(path.join(ROOT, page), 'utf8');
  const broken = linksOf(text).filter((link) => {
    if (/^[a-z]+:/.test(link)) return false;
    const [file = '', anchor] = link.split('#');
    const target = file === '' ? path.join(ROOT, page) : path.resolve(ROOT, path.dirname(page), file);
    if (!existsSync(target)) return true;
    return anchor !== undefined && !anchorsOf(readFileSync(target, 'utf8')).has(anchor);
  });
  expect(broken).toEqual([]);
});

test('every page of the manual is linked from another one', () => {
  const linked = new Set(
    pages.flatMap((page) =>
      linksOf(readFileSync(path.join(ROOT, page), 'utf8'))
        .filter((link) => !/^[a-z]+:/.test(link))
        .map((link) => path.resolve(ROOT, path.dirname(page), link.split('#')[0] ?? '')),
    ),
  );
  expect(pages.filter((page) => page !== 'README.md' && !linked.has(path.join(ROOT, page)))).toEqual([]);
});
