import fc from 'fast-check';
import { expect, test } from 'vitest';
import { type OpenProblem, type Topic, topicOf, track } from '../../../../src/operations/routine/events.js';

const ERROR = { severity: 'error' as const, subjects: [] };

/**
 * The events of checks that are one millisecond apart. A check is the codes that it finds, in capitals if something
 * else explains them. With `?` it is unknown.
 */
function eventsOf(checks: readonly string[], graceMs: number, name = 'status'): string[] {
  let open: OpenProblem[] = [];
  return checks.flatMap((codes, at) => {
    const problems = [...codes].map((code) => ({
      code: code.toLowerCase(),
      ...ERROR,
      message: `at ${at}`,
      fix: '',
      graceMs: /[A-Z]/.test(code) ? null : graceMs,
    }));
    const check: Topic = codes === '?' ? { name, at, verdict: 'unknown', problems } : topicOf(name, at, problems);
    const tracked = track(open, [check], at);
    open = tracked.open;
    return tracked.events.map(({ event, code }) => `${at} ${event} ${code}`);
  });
}

test.each([
  ['a problem that passes is not reported', ['a', 'a', '', 'a', ''], []],
  [
    'one that lasts is reported once, whatever its text',
    ['a', 'aa', 'a', 'a', '', ''],
    ['2 problem a', '4 resolved a'],
  ],
  ['an unknown check ends nothing', ['a', 'a', 'a', '?', 'a', '?', ''], ['2 problem a', '6 resolved a']],
  ['an unknown check does not restart the grace period', ['a', '?', 'a'], ['2 problem a']],
  ['a check that stays unknown is a problem', ['?', '?', '?', '?', ''], ['2 problem ?', '4 resolved ?']],
  ['an explained problem does not begin', ['a', 'A', 'A', 'A', 'a', ''], []],
  ['an explained problem does not end', ['a', 'a', 'a', 'A', ''], ['2 problem a', '4 resolved a']],
])('%s', (_, checks, expected) => {
  expect(eventsOf(checks, 2)).toEqual(expected);
});

test('an incident has one beginning and one end, whatever its symptoms', () => {
  expect(eventsOf(['?', 'ab', 'bc', 'd', '?', 'e', ''], 2, 'outage')).toEqual(['2 problem b', '6 resolved b']);
});

test('a check that was not made ends nothing, and a stored time in the future delays nothing', () => {
  const known = { ...ERROR, code: 'a', message: '', fix: '', check: 'status', since: '2100-01-01T00:00:00.000Z' };
  expect(track([{ ...known, announced: true }], [topicOf('nodes', 0, [])], 0).events).toEqual([]);
  const check = topicOf('status', 0, [{ ...known, graceMs: 5 }]);
  expect(track([{ ...known, announced: false }], [check], 0).dueAt).toBe(5);
});

test('beginnings and ends alternate, and a lasting problem is never missed', () => {
  const check = fc.constantFrom('', '?', 'a', 'b', 'ab', 'A', 'Ab');
  const property = fc.property(fc.array(check, { maxLength: 40 }), fc.nat(3), (checks, grace) => {
    const events = eventsOf([...checks, ...Array(grace + 1).fill('a'), ''], grace);
    expect(events.filter((event) => event.endsWith(' a')).join('')).toMatch(/^(\d+ problem a\d+ resolved a)+$/);
  });
  fc.assert(property, { seed: 1 });
});
