import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { affecting, changedSince, headOf, USED_BY } from '../../runner/long/changes.js';
import { outcomeOf, type Result, readResults, recordResult } from '../../runner/long/results.js';
import { runWithin, secondsOfRun } from '../../runner/long/schedule.js';
import { LIGHT, SUITES, type Suite } from '../../runner/long/shards.js';
import { renderStatus, type SuiteStatus, shardsOf, staleSuites, statusOf } from '../../runner/long/status.js';
import { temporaryDir } from '../../support/state/temporary-dir.js';

const suite = (name: string) => SUITES.find((one) => one.name === name) as Suite;
const passOn = (day: number, seconds = 60) => ({ commit: `c${day}`, seconds, at: `2027-01-0${day}T00:00:00Z` });
const status = (name: string, more: Partial<SuiteStatus> = {}): SuiteStatus => ({
  ...suite('aws/aws'),
  name: `aws/${name}`,
  state: 'passed',
  pass: passOn(1),
  ...more,
});

test('every suite has a name and an id of its own', () => {
  for (const key of ['name', 'id'] as const) expect(new Set(SUITES.map((one) => one[key])).size).toBe(SUITES.length);
});

test('every file that is listed as light belongs to a light suite', () => {
  const files = SUITES.filter(({ load }) => load === 'light').map(({ file }) => file);
  expect(new Set(files)).toEqual(new Set(LIGHT.map((path) => `test/${path}.test.ts`)));
});

test.each([
  ['shares/ceremony', 'lab'],
  ['repairs/scale', 'normal'],
  ['openbao-repairs/repairs-outage', 'normal'],
  ['hosts/firewalls', 'normal'],
  ['aws/aws', 'normal'],
  ['zero-errors/servers', 'exclusive'],
])('the load of %s is %s', (name, load) => expect(suite(name).load).toBe(load));

describe('results', () => {
  test.each([
    [3, 0, 0, 'passed'],
    [3, 0, 1, 'skipped'],
    [0, 0, 0, 'skipped'],
    [3, 1, 1, 'failed'],
  ])('a run with %d passed, %d failed and %d skipped tests counts as %s', (passed, failed, skipped, outcome) => {
    expect(outcomeOf({ passed, failed, skipped })).toBe(outcome);
  });

  test('the file has one line for each existing suite, and a failure keeps the last pass', async () => {
    const file = join(await temporaryDir(), 'results.json');
    recordResult(file, ['deleted'], 'deleted', 'passed', passOn(1));
    for (const day of [1, 2]) recordResult(file, ['a', 'b'], 'a', 'passed', passOn(day));
    recordResult(file, ['a', 'b'], 'a', 'failed', passOn(3));
    recordResult(file, ['a', 'b'], 'b', 'skipped', passOn(3));
    expect(readResults(file)).toEqual({ a: { outcome: 'failed', pass: passOn(2) }, b: { outcome: 'skipped' } });
    expect(readFileSync(file, 'utf8').trim().split('\n')).toHaveLength(4);
  });

  test('a damaged file is not overwritten', async () => {
    const file = join(await temporaryDir(), 'results.json');
    writeFileSync(file, '<<<<<<< HEAD');
    expect(() => recordResult(file, ['a'], 'a', 'passed', passOn(1))).toThrow('merge conflict');
    expect(readFileSync(file, 'utf8')).toBe('<<<<<<< HEAD');
  });
});

describe('changes', () => {
  const NAMES = ['aws-guides/aws-plan', 'crashes/servers', 'manual/guides'];

  test.each([
    ['src/cluster/plan/decide.ts', NAMES],
    ['src/a-new-directory/index.ts', NAMES],
    ['package-lock.json', NAMES],
    ['src/constructs/aws/nat.ts', ['aws-guides/aws-plan']],
    ['docs/guides/restore.md', ['aws-guides/aws-plan', 'manual/guides']],
    ['test/long/manual/guides.test.ts', ['manual/guides']],
    ['test/support/crash/a-program.mjs', ['crashes/servers']],
    ['test/long/results.json', []],
    ['CHANGELOG.md', []],
  ])('%s affects %j', (path, affected) => {
    expect(NAMES.filter((name) => affecting(suite(name), [path]).length > 0)).toEqual(affected);
  });

  test('a changed setting affects only the suites that have settings', () => {
    const isAffected = (name: string) => affecting(suite(name), ['test/runner/long/settings.ts']).length > 0;
    expect(['crashes/smoke', 'kits/bucket'].map(isAffected)).toEqual([true, false]);
  });

  test('the table names only shards that exist', () => {
    const names = USED_BY.flatMap(([, shards]) => shards.split(' ')).filter(Boolean);
    expect(SUITES.map(({ shard }) => shard)).toEqual(expect.arrayContaining(names));
  });

  test('committed, renamed, uncommitted and untracked files count', async () => {
    const cwd = await temporaryDir();
    const env = { PATH: process.env['PATH'], HOME: cwd };
    const commit = 'git add --all; git -c user.name=test -c user.email=test@example.com commit -qm change';
    const sh = (script: string) => execFileSync('sh', ['-ec', script], { cwd, env });
    sh(`git init -q; for name in same old edited; do echo $name > $name; done; ${commit}`);
    const first = headOf(cwd) ?? '';
    expect(changedSince(cwd, first)).toEqual([]);
    sh(`mv old new; ${commit}; echo more >> edited; touch 'ä b'`);
    expect(changedSince(cwd, first)).toEqual(['edited', 'new', 'old', 'ä b']);
    expect(changedSince(cwd, 'deadbeef')).toBeUndefined();
  });
});

describe('the status', () => {
  const passed: Result = { outcome: 'passed', pass: passOn(1) };

  test.each([
    ['passed', passed, ['CHANGELOG.md']],
    ['stale', passed, ['src/index.ts']],
    ['stale', passed, undefined],
    ['skipped', { ...passed, outcome: 'skipped' }, []],
    ['not run', undefined, []],
  ] as const)('of a suite is %s with the result %j and the changes %j', (state, result, changed) => {
    expect(statusOf(suite('aws/aws'), result, () => changed).state).toBe(state);
  });

  test('of a shard has its oldest pass, its worst state, and the time that a run takes', () => {
    const suites = [
      status('a', { pass: passOn(3, 600) }),
      status('b', { pass: passOn(2, 900), state: 'failed' }),
      status('c', { pass: passOn(4, 1_200), state: 'stale' }),
      status('d', { pass: passOn(4, 1_200), load: 'exclusive' }),
      status('e', { pass: passOn(4, 1_300), load: 'light' }),
    ];
    expect(renderStatus(suites)).toMatch(/^aws +45 min \(over 40 min\) +c2 +failed: b$/m);
  });

  test('of a shard has no commit until every suite has passed', () => {
    const suites = [status('a'), status('b', { state: 'not run', pass: undefined })];
    expect(shardsOf(suites)).toMatchObject([{ state: 'not run', commit: null, seconds: null }]);
  });

  test('orders suites by how long they are unverified, and known failures last', () => {
    const suites = [
      status('failed', { state: 'failed' }),
      status('current'),
      status('recent', { state: 'stale', pass: passOn(3) }),
      status('old', { state: 'stale', pass: passOn(2) }),
      status('never', { state: 'not run', pass: undefined }),
    ];
    expect(staleSuites(suites).map(({ name }) => name)).toEqual(['aws/never', 'aws/old', 'aws/recent', 'aws/failed']);
  });
});

test('runs keep their budget, share the cores as they may, run each suite once, and take the calculated time', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const budget = 100;
  const kinds = fc.array(
    fc.tuple(fc.integer({ min: 1, max: budget }), fc.constantFrom('exclusive', 'normal', 'lab', 'light')),
  );
  let most = 0;
  const property = fc.asyncProperty(kinds, async (given) => {
    const suites = given.map(([seconds, load], at) => status(`${at}`, { pass: passOn(1, seconds), load }));
    const [running, done] = [new Set<SuiteStatus>(), [] as string[]];
    const run = async (one: SuiteStatus) => {
      most = Math.max(most, running.add(one).size);
      if ([...running].some(({ load }) => load === 'exclusive')) expect(running.size).toBe(1);
      const loads = [...running].map(({ load }) => load).filter((load) => load !== 'light');
      if (loads.length > 2) expect(loads.filter((load) => load === 'normal').length).toBeLessThanOrEqual(1);
      await new Promise((resolve) => setTimeout(resolve, (one.pass?.seconds ?? 0) * 1_000));
      running.delete(one);
      done.push(one.name);
    };
    for (let left = suites; left.length > 0; ) {
      const [end, before] = [Date.now() + budget * 1_000, left.length];
      [left] = await Promise.all([runWithin(left, () => (end - Date.now()) / 1_000, run), vi.runAllTimersAsync()]);
      expect(Date.now()).toBeLessThanOrEqual(end);
      expect(left.length).toBeLessThan(before);
    }
    expect(done.sort()).toEqual(suites.map(({ name }) => name).sort());

    const start = Date.now();
    await Promise.all([runWithin(suites, () => Infinity, run), vi.runAllTimersAsync()]);
    expect((Date.now() - start) / 1_000).toBe(secondsOfRun(suites));
  });
  await fc.assert(property, { seed: 1, numRuns: 50 });
  expect(most).toBe(3);
});

test('no worker waits for an exclusive suite that has stopped fitting the budget', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const exclusive = status('exclusive', { pass: passOn(1, 95), load: 'exclusive' });
  const normal = (name: string, seconds: number) => status(name, { pass: passOn(1, seconds) });
  const end = Date.now() + 100_000;
  const run = ({ pass }: SuiteStatus) => new Promise<void>((done) => setTimeout(done, (pass?.seconds ?? 0) * 1_000));
  const suites = [normal('slow', 90), normal('quick', 10), exclusive, normal('later', 80)];
  const [left] = await Promise.all([runWithin(suites, () => (end - Date.now()) / 1_000, run), vi.runAllTimersAsync()]);
  expect(left).toEqual([exclusive]);
});
