import { describe, expect, it } from 'vitest';
import { refusalOf } from '../../../../src/review/fingerprint/refusal.js';
import { toReview } from '../../../../src/review/render/json.js';
import { blueGreen } from '../../../support/review/clusters.js';
import { destroy, reviewReal, reviewSynthetic, update } from '../../../support/review/review.js';

const CHANGES = [update('aws_lb.a', { a: 1 }, { a: 2 })];
const approved = reviewSynthetic(CHANGES);

describe('applying what was approved', () => {
  it('is allowed when the plan does the same and has no new findings', () => {
    expect(refusalOf(approved, reviewSynthetic(CHANGES))).toBeNull();
  });

  it('is refused when the plan does anything else, with the difference', () => {
    const planned = reviewSynthetic([update('aws_lb.a', { a: 1 }, { a: 3 }), update('aws_lb.b', { a: 1 }, { a: 2 })]);
    expect(refusalOf(approved, planned)).toEqual([
      'the plan is not the one that was approved',
      '  planned now and not approved:',
      '    change aws_lb.b',
      '  planned differently:',
      '    change aws_lb.a',
    ]);
  });

  it('is refused when the approved file was edited', () => {
    const forged = { ...approved, fingerprint: reviewSynthetic(blueGreen()).fingerprint };
    expect(refusalOf(forged, approved)?.join('\n')).toContain('its fingerprint does not belong to its changes');
  });

  describe('with masked values', () => {
    const plan = (password: string, approvalKey?: string) =>
      reviewSynthetic(
        [update('aws_db_instance.a', { password: 'old' }, { password }, { afterSensitive: { password: true } })],
        { approvalKey },
      );
    const KEY = 'a key that only those have who may approve';

    it('is allowed when they are the approved ones', () => {
      expect(refusalOf(plan('first-secret', KEY), plan('first-secret', KEY))).toBeNull();
    });

    it('is refused when one of them differs, and the error names the object but never the value', () => {
      const refusal = refusalOf(plan('first-secret', KEY), plan('other-secret', KEY))?.join('\n');
      expect(refusal).toContain('planned with another value, which is masked:\n    change aws_db_instance.a');
      expect(refusal).not.toContain('-secret');
    });

    it.each([
      ['the approved review was made without the key', undefined, KEY, 'was made without the approval key'],
      ['there is no key here', KEY, undefined, 'without the approval key nobody can tell'],
      ['neither had the key', undefined, undefined, 'without the approval key nobody can tell'],
      ['the keys differ', KEY, `${KEY}2`, 'another approval key'],
    ])('is refused when %s', (_name, before, now, message) => {
      expect(refusalOf(plan('first-secret', before), plan('first-secret', now))?.[0]).toContain(message);
    });

    it('is still compared after an empty digest was added, which keeps the fingerprint', () => {
      const review = plan('first-secret', KEY);
      const edited = toReview({ ...review, approval: { ...review.approval, configuration: '' } });
      expect(refusalOf(edited, plan('other-secret', KEY), '')?.join()).toContain('planned with another value');
    });

    it('needs no key for an object that is only destroyed', () => {
      const gone = reviewSynthetic([destroy('aws_db_instance.a', { password: 'old-secret' })]);
      expect(refusalOf(gone, gone)).toBeNull();
    });
  });

  it('needs a new approval after one that holds nothing to compare, or under other rules', () => {
    const { approval, ...rest } = approved;
    const empty = toReview(rest);
    expect(refusalOf(empty, approved)?.join(' ')).toMatch(/holds nothing.*review the plan again/);
    const others = { ...approved, approval: { rules: '1-0', key: null, masked: [] } };
    expect(refusalOf(others, approved)?.join(' ')).toContain(
      `version 1-0 of the rules, and this is version ${approval?.rules}`,
    );
  });

  it('is refused when planning fails now, whatever was approved', () => {
    const errored = reviewReal('errored');
    expect(refusalOf(errored, errored)?.[0]).toContain('planning failed');
  });

  it('is refused while the plan is blocked, also when somebody approved exactly that', () => {
    const blocked = reviewSynthetic(blueGreen({ createBeforeDestroy: false }));
    expect(refusalOf(blocked, blocked)?.[0]).toContain('the plan is blocked: ');
  });

  it.each([
    ['the state was not refreshed', reviewSynthetic(CHANGES, { refreshed: false }), 'QRV-PLAN-STALE'],
    [
      'a check fails',
      reviewSynthetic(
        CHANGES,
        {},
        { checks: [{ address: { to_display: 'check.size' }, status: 'fail', instances: [] }] },
      ),
      'QRV-CHECK-FAILED check.size: a check does not hold',
    ],
  ])('is refused when %s only now, although the changes are the same', (_name, planned, line) => {
    expect(planned.fingerprint).toBe(approved.fingerprint);
    expect(refusalOf(approved, planned)?.join('\n')).toContain(line);
    // If the approved review already had the finding, somebody has decided on it.
    expect(refusalOf(planned, planned)).toBeNull();
  });
});
