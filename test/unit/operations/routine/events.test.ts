import fc from 'fast-check';
import { expect, test } from 'vitest';
import { track } from '../../../../src/operations/routine/events.js';

/** The events of checks that are one millisecond apart. A check is the codes that it sees; with `?` it is incomplete. */
function eventsOf(checks: readonly string[], graceMs: number): string[] {
  let open: ReturnType<typeof track>['open'] = [];
  return checks.flatMap((check, now) => {
    const sightings = [...check.replace('?', '')].map((code) => ({ code, message: `at ${now}`, fix: '', graceMs }));
    const tracked = track(open, sightings, !check.includes('?'), now);
    open = tracked.open;
    return tracked.events.map(({ event, code }) => `${now} ${event} ${code}`);
  });
}

test.each([
  ['a problem that passes is not reported', ['a', 'a', '', 'a', ''], []],
  [
    'one that lasts is reported once, whatever its text',
    ['a', 'aa', 'a', 'a', '', ''],
    ['2 problem a', '4 resolved a'],
  ],
  ['an incomplete check ends nothing', ['a', 'a', 'a', '?', 'a', '?', ''], ['2 problem a', '6 resolved a']],
])('%s', (_, checks, expected) => {
  expect(eventsOf(checks, 2)).toEqual(expected);
});

test('beginnings and ends alternate, and a lasting problem is never missed', () => {
  const check = fc.subarray(['a', 'b', '?']).map((parts) => parts.join(''));
  const property = fc.property(fc.array(check, { maxLength: 40 }), fc.nat(3), (checks, grace) => {
    const events = eventsOf([...checks, ...Array(grace + 1).fill('a'), ''], grace);
    expect(events.filter((event) => event.endsWith(' a')).join('')).toMatch(/^(\d+ problem a\d+ resolved a)+$/);
  });
  fc.assert(property, { seed: 1 });
});
