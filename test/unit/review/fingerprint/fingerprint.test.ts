import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { canonicalChanges, fingerprintOf } from '../../../../src/review/fingerprint/canonical.js';
import { comparePlans, isApproved } from '../../../../src/review/fingerprint/refusal.js';
import type { Review } from '../../../../src/review/model.js';
import { parsePlan } from '../../../../src/review/plan/parse.js';
import { renderJson } from '../../../../src/review/render/json.js';
import { reviewPlan } from '../../../../src/review/review.js';
import { blueGreen } from '../../../support/review/clusters.js';
import { CASES } from '../../../support/review/fixtures/cases.js';
import type { SyntheticChange } from '../../../support/review/plans.js';
import { NOW, reviewReal, reviewSynthetic, update } from '../../../support/review/review.js';
import { parseReview } from '../../../support/review/review-json.js';

const KEY = 'a key that only those have who may approve';

const fingerprint = (changes: readonly SyntheticChange[], rest: Record<string, unknown> = {}) =>
  reviewSynthetic(changes, {}, rest).fingerprint;

describe('the fingerprint of a plan', () => {
  const plan = blueGreen();

  it('does not depend on order, no-ops, time or irrelevant drift', () => {
    const same = fingerprint(plan, { timestamp: '2026-01-01T00:00:00Z' });
    expect(fingerprint([...plan].reverse(), { timestamp: '2030-01-01T00:00:00Z' })).toBe(same);
    expect(fingerprint(plan.filter(({ actions }) => actions[0] !== 'no-op'))).toBe(same);
    const drift = {
      resource_drift: [
        { address: 'a.b', type: 'a', change: { actions: ['update'], before: { x: 1 }, after: { x: 2 } } },
      ],
      relevant_attributes: [],
    };
    expect(fingerprint(plan, drift)).toBe(same);
  });

  it('does not depend on values that contain the time of the plan', () => {
    const at = (time: string) =>
      fingerprint([update('a.b', { t: 'x' }, { t: `planned ${time}` })], { timestamp: time });
    expect(at('2026-01-01T00:00:00Z')).toBe(at('2026-02-02T00:00:00Z'));
  });

  it.each<[string, (one: SyntheticChange) => SyntheticChange]>([
    ['the order of a replacement', (one) => ({ ...one, actions: [...one.actions].reverse() })],
    ['a value', (one) => ({ ...one, after: { ...(one.after as object), zone: 'elsewhere' } })],
    ['an address', (one) => ({ ...one, address: one.address.replace('"a"', '"z"') })],
    ['what is unknown', (one) => ({ ...one, unknown: {} })],
  ])('depends on %s', (_name, edit) => {
    const edited = plan.map((one) => (one.address === 'quorate_machine.vault_machine["a"]' ? edit(one) : one));
    expect(fingerprint(edited)).not.toBe(fingerprint(plan));
  });

  it('depends on the end of a value that is too long to be shown, and on the last of many attributes', () => {
    const long = (end: string) => fingerprint([update('a.b', { t: 'x' }, { t: `${'y'.repeat(5_000)}${end}` })]);
    expect(long('1')).not.toBe(long('2'));
    const many = (end: string) =>
      fingerprint([
        update(
          'a.b',
          {},
          Object.fromEntries(Array.from({ length: 900 }, (_, index) => [`k${index}`, index === 899 ? end : 'v'])),
        ),
      ]);
    expect(many('1')).not.toBe(many('2'));
    const document = (end: string) =>
      fingerprint([update('a.b', { user_data: 'a\nb\nc' }, { user_data: `${'line\n'.repeat(2_000)}${end}` })]);
    expect(document('1')).not.toBe(document('2'));
  });

  it('depends on no secret, so that nobody can try secrets against it', () => {
    const secret = (value: string) =>
      fingerprint([
        update('a.b', { p: 'old-secret' }, { p: value }, { beforeSensitive: { p: true }, afterSensitive: { p: true } }),
      ]);
    expect(secret('first-secret')).toBe(secret('other-secret'));
  });

  it('depends on secrets if there is an approval key, and begins alike with and without the key', () => {
    const secret = (value: string, approvalKey?: string) =>
      reviewSynthetic([update('a.b', { p: 'old' }, { p: value }, { afterSensitive: { p: true } })], { approvalKey })
        .fingerprint;
    const [first, other] = [secret('first-secret', KEY), secret('other-secret', KEY)];
    expect(first).not.toBe(other);
    expect(first).toBe(secret('first-secret', KEY));
    expect(first).not.toBe(secret('first-secret', `${KEY}2`));
    for (const one of [first, other]) expect(one.startsWith(`${secret('first-secret')}-`)).toBe(true);
  });

  it.each([
    ['integers', '9007199254740993', '9007199254740992'],
    ['long integers', '12345678901234567890', '12345678901234567891'],
    ['fractions', '0.12345678901234567890', '0.12345678901234567891'],
    ['numbers beyond the range of a double', '1e400', '1e401'],
  ])('depends on every digit of a number: %s', (_name, one, other) => {
    const of = (number: string) => {
      const plan = `{"format_version":"1.2","resource_changes":[{"address":"a.b","type":"a","change":{"actions":["update"],"before":{"n":1},"after":{"n":${number},"inner":"{\\"n\\":${number}}"}}}]}`;
      return reviewPlan(parsePlan(plan), { now: NOW });
    };
    expect(of(one).fingerprint).not.toBe(of(other).fingerprint);
    expect(JSON.stringify(of(one).changes)).toContain(`"after":"${one}"`);
  });

  it('does not depend on the sentences that explain a change', () => {
    const review = reviewSynthetic(plan);
    const reworded = JSON.parse(JSON.stringify(review), (key, value: unknown) =>
      ['summary', 'lines', 'reason', 'headline'].includes(key) ? null : value,
    ) as Review;
    expect(fingerprintOf(canonicalChanges(reworded), review.approval)).toBe(review.fingerprint);
  });

  it.each(CASES.filter(({ tool }) => tool !== 'opentofu').map(({ name }) => name))(
    'survives writing and reading the review: %s',
    (name) => {
      const review = reviewReal(name);
      const read = parseReview([...renderJson(review)].join(''));
      expect(read).toEqual(review);
      expect(isApproved(read, review)).toBe(true);
    },
  );
});

describe('comparing what was approved with what would be applied', () => {
  const approved = reviewSynthetic(blueGreen());

  it('names what is new, missing and different', () => {
    const planned = reviewSynthetic([
      ...blueGreen()
        .filter(({ address }) => address !== 'quorate_image.vault_image')
        .map((one) => (one.address.endsWith('machine["b"]') ? { ...one, actions: ['delete', 'create'] } : one)),
      update('aws_lb.new', { a: 1 }, { a: 2 }),
    ]);
    expect(isApproved(approved, planned)).toBe(false);
    expect(comparePlans(approved, planned)).toEqual({
      added: ['change aws_lb.new'],
      missing: ['change quorate_image.vault_image'],
      changed: ['change quorate_machine.vault_machine["b"]'],
      masked: [],
    });
  });

  it('does not accept an approved file whose changes were edited', () => {
    const forged = { ...approved, changes: approved.changes.slice(1) };
    expect(isApproved(forged, approved)).toBe(false);
  });

  it('never approves for another environment', () => {
    expect(isApproved(approved, reviewSynthetic(blueGreen(), { environment: 'prod' }))).toBe(false);
  });

  it('finds a difference exactly when the fingerprints differ', () => {
    const some = fc
      .array(fc.record({ name: fc.constantFrom('a', 'b', 'c'), value: fc.integer({ min: 0, max: 2 }) }), {
        maxLength: 4,
      })
      .map((list) =>
        [...new Map(list.map(({ name, value }) => [name, value]))].map(([name, value]) =>
          update(`x.${name}`, { v: 'old' }, { v: value }),
        ),
      );
    fc.assert(
      fc.property(some, some, (one, two) => {
        const [a, b] = [reviewSynthetic(one), reviewSynthetic(two)];
        const { added, missing, changed } = comparePlans(a, b);
        expect(added.length + missing.length + changed.length === 0).toBe(a.fingerprint === b.fingerprint);
      }),
    );
  });
});
