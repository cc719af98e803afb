import { expect, test } from 'vitest';
import { assertSparesSurvivors } from '../../../../src/cli/deploy/survivors.js';

const change = (type: string, ...actions: string[]) => ({
  address: `${type}.one`,
  type,
  change: { actions, before: actions.join() === 'create' ? null : {}, after: {} },
});
const check = (operator: string, type: string, actions: readonly string[]) => () =>
  assertSparesSurvivors({ resource_changes: [change('quorate_operator', operator), change(type, ...actions)] });

test.each([
  ['aws_instance', ['no-op']],
  ['aws_instance', ['create', 'delete']],
  ['aws_kms_key', ['delete', 'create']],
  ['aws_s3_bucket', ['delete']],
  ['aws_route53_record', ['delete']],
])('the first deploy of a restore is refused for an old %s with the actions %j', (type, actions) => {
  expect(check('create', type, actions)).toThrow(expect.objectContaining({ code: 'QRT-STILL-EXISTS' }));
  expect(check('create', type, actions)).toThrow(`${type}.one`);
});

test.each([
  ['aws_instance', ['create']],
  ['aws_kms_key', ['no-op']],
  ['aws_s3_bucket', ['update']],
  ['aws_kms_alias', ['delete', 'create']],
  ['aws_lb_target_group_attachment', ['delete']],
])('it may go on with %s and the actions %j', (type, actions) => {
  expect(check('create', type, actions)).not.toThrow();
});

test('a resumed deploy may replace its own machines, and still no key', () => {
  expect(check('no-op', 'aws_instance', ['create', 'delete'])).not.toThrow();
  expect(check('no-op', 'aws_kms_key', ['delete'])).toThrow('aws_kms_key.one');
});
