import fc from 'fast-check';
import { expect, test } from 'vitest';
import type { AnyCheck, Observations } from '../../../../src/operations/health/check.js';
import { problemsOf } from '../../../../src/operations/health/explain.js';
import { CLUSTER, type Finding, node, type Problem, unknown } from '../../../../src/operations/health/finding.js';
import { CHECKS } from '../../../../src/operations/health/list.js';
import { runChecks } from '../../../../src/operations/health/run.js';

const problem = (code: string, more: Partial<Problem> = {}): Problem => ({
  code,
  severity: 'error',
  subject: CLUSTER,
  message: '',
  fix: `fix ${code}`,
  ...more,
});

/** Each finding comes from a check of its own. */
const reported = (...findings: Finding[]) =>
  problemsOf(findings.map((finding, index) => ({ name: `${index}`, findings: [finding] })));

test.each<[string, Finding[], string[]]>([
  [
    'the worst problem is first',
    [problem('a', { severity: 'notice' }), problem('b'), problem('c', { severity: 'critical' })],
    ['c', 'b', 'a'],
  ],
  [
    'a cause precedes a worse symptom',
    [problem('a', { severity: 'critical' }), problem('b', { explains: ['a'] })],
    ['b', 'a < b'],
  ],
  ['a symptom can name its cause', [problem('a', { explainedBy: ['b'] }), problem('b')], ['b', 'a < b']],
  [
    'a chain leads to its root',
    [problem('a'), problem('b', { explains: ['a'] }), problem('c', { explains: ['b'] })],
    ['c', 'b < c', 'a < c'],
  ],
  [
    'a node explains nothing on another node',
    [problem('a', { subject: node('1') }), problem('b', { subject: node('2'), explains: ['a'] })],
    ['b', 'a'],
  ],
  [
    'a cause of everything leaves advice alone',
    [problem('a'), problem('b', { severity: 'warning' }), problem('c', { explains: 'all' })],
    ['c', 'b', 'a < c'],
  ],
  ['a misreading is left out', [problem('a'), problem('b'), problem('c', { disproves: ['a'] })], ['b', 'c']],
  ['an earlier error replaces a general one', [problem('a'), problem('b', { explainedBy: 'any' })], ['a']],
  ['a later error does not', [problem('b', { explainedBy: 'any' }), problem('a')], ['b', 'a']],
  ['a check that stays unknown is a problem', [unknown('briefly'), unknown('for long', 'Look.')], ['QRT-UNCHECKED']],
  ['an error explains why a check is unknown', [unknown('for long', 'Look.'), problem('a')], ['a']],
])('%s', (_, findings, expected) => {
  const shown = reported(...findings).map(({ code, explained_by }) =>
    explained_by ? `${code} < ${explained_by}` : code,
  );
  expect(shown).toEqual(expected);
});

test('however problems name each other, every symptom has the fix of a cause that is reported before it', () => {
  const codes = fc.subarray(['a', 'b', 'c', 'd']);
  const relations = fc.array(fc.record({ explains: codes, explainedBy: codes }), { maxLength: 4 });
  const property = fc.property(relations, (all) => {
    const found = reported(...all.map((relation, index) => problem('abcd'.charAt(index), relation)));
    expect(found).toHaveLength(all.length);
    for (const [index, { explained_by, fix }] of found.entries()) {
      if (explained_by === undefined) continue;
      const cause = found.slice(0, index).find(({ code }) => code === explained_by);
      expect([cause?.fix, cause?.explained_by]).toEqual([fix, undefined]);
    }
  });
  fc.assert(property, { seed: 1 });
});

test('a check that throws is unknown, and one whose observation was not made does not run', async () => {
  const run = () => Promise.reject(new Error('no answer'));
  const checks: AnyCheck[] = [
    { name: 'made', observes: 'cluster', run },
    { name: 'not made', observes: 'store', run },
  ];
  const results = await runChecks({ cluster: {} } as Observations, checks);
  expect(results).toMatchObject([{ name: 'made', hasFailed: true }]);
  expect(problemsOf(results)).toMatchObject([{ check: 'made', code: 'QRT-UNCHECKED' }]);
});

test('the checks of a deployed environment have distinct names', () => {
  const names = CHECKS.filter(({ observes }) => observes !== 'project').map(({ name }) => name);
  expect(names).toEqual([...new Set(names)]);
});
