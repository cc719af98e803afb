import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { SUITES } from '../../runner/long/shards.js';

const isThere = (name: string) => ['', '.ts', '.test.ts'].some((suffix) => existsSync(`test/${name}${suffix}`));
const repeated = SUITES.map(({ file }) => file);

test.each(['docs/testing.md', 'docs/architecture.md', 'CONTRIBUTING.md'])('every test that %s names exists', (page) => {
  const named = readFileSync(page, 'utf8').matchAll(
    /`(?:test\/)?((?:unit|integration|e2e|long|support|runner)\/[\w./-]*)`/g,
  );
  const names = Array.from(named, ([, name = '']) => name);
  expect(names.length).toBeGreaterThan(0);
  expect(names.filter((name) => !isThere(name))).toEqual([]);
});

test('every suite that a shard repeats exists', () => {
  expect(repeated.filter((file) => !existsSync(file))).toEqual([]);
});

test('every suite with cases for the long tier is repeated by a shard', () => {
  const suites = readdirSync('test', { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.test.ts'));
  const withCases = suites.filter((name) => /^import \{ EVERYTHING \}/m.test(readFileSync(`test/${name}`, 'utf8')));
  expect(withCases.length).toBeGreaterThan(0);
  expect(withCases.filter((name) => !repeated.includes(`test/${name}`))).toEqual([]);
});
