import { existsSync, readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { anchorsOf } from './anchors.js';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));

const pages = ['README.md', 'CONTRIBUTING.md', 'CHANGELOG.md', ...markdownIn('docs'), ...markdownIn('examples')];

function markdownIn(dir: string): string[] {
  const names = readdirSync(path.join(ROOT, dir), { recursive: true, encoding: 'utf8' });
  return names.filter((name) => name.endsWith('.md')).map((name) => path.join(dir, name));
}

/** What a page links to and shows: Markdown, and the few pictures that are HTML. */
function linksOf(text: string): string[] {
  const prose = text.replaceAll(/^```.*?^```/gms, '').replaceAll(/`[^`\n]*`/g, '');
  return Array.from(
    prose.matchAll(/\]\(([^()\s]+)\)|(?:src|srcset)="([^"]+)"/g),
    ([, link, source]) => link ?? source ?? '',
  );
}

function isBroken(page: string, link: string): boolean {
  if (/^[a-z]+:/.test(link)) return false;
  const [file = '', anchor] = link.split('#');
  const target = file === '' ? path.join(ROOT, page) : path.resolve(ROOT, path.dirname(page), file);
  if (!existsSync(target)) return true;
  return anchor !== undefined && !anchorsOf(readFileSync(target, 'utf8')).has(anchor);
}

test.each(pages)('%s: every link leads to a file and a heading that are there', (page) => {
  const text = readFileSync(path.join(ROOT, page), 'utf8');
  const broken = linksOf(text).filter((link) => isBroken(page, link));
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

/** The pages that code cites, relative to `docs`: by their path, below `GUIDES`, or as the `guide` of a generated stack. */
function citationsOf(code: string): string[] {
  const paths = code.replaceAll(/(?:\$\{GUIDES\}|\}\/guides)\/|\bguide: '/g, 'docs/guides/');
  return paths.match(/(?<=\bdocs\/)[\w/-]+\.md(?:#[\w-]+)?/g) ?? [];
}

const isMissing = (citation: string) => isBroken('docs/architecture.md', citation);

test('every page and heading that messages, alerts, templates and stacks cite exists', () => {
  const cited = ['src', 'templates', 'stacks', 'examples', 'scripts', 'docs/examples']
    .flatMap((directory) => readdirSync(path.join(ROOT, directory), { recursive: true, withFileTypes: true }))
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => path.relative(ROOT, path.join(parentPath, name)))
    .filter((file) => !file.includes('node_modules'))
    .flatMap((file) => citationsOf(readFileSync(path.join(ROOT, file), 'utf8')).map((page) => ({ file, page })));
  expect(cited.length).toBeGreaterThan(40);
  expect(cited.filter(({ page }) => isMissing(page))).toEqual([]);
});

test.each(['see node_modules/quorate/docs/guides/', `(\${GUIDES}/`, `(\${manualDirOf(cwd)}/guides/`, "guide: '"])(
  'a missing page or heading is detected after %s',
  (prefix) => {
    const code = ['gone.md', 'restore.md#gone', 'restore.md#snapshots'].map((page) => `${prefix}${page}.`).join('\n');
    expect(citationsOf(code).map(isMissing)).toEqual([true, true, false]);
  },
);
