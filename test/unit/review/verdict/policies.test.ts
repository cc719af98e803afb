import { describe, expect, it } from 'vitest';
import type { SyntheticChange } from '../../../support/review/plans.js';
import { create, reviewSynthetic, update } from '../../../support/review/review.js';

const policy = (Action: string | string[], Resource = '*', Condition?: object) =>
  JSON.stringify({ Statement: [{ Effect: 'Allow', Action, Resource, Condition }] });
const found = (change: SyntheticChange) =>
  reviewSynthetic([change]).findings.map(({ code, title }) => `${code} ${title}`);

const RIGHTS = 'QRV-IAM-WILDCARD policy gives the rights of any other role';

describe('a policy that lets its holder take the rights of others', () => {
  it.each<[string, SyntheticChange, string[]]>([
    [
      'passing any role',
      create('aws_iam_policy.a', { policy: policy(['ec2:RunInstances', 'iam:PassRole']) }),
      [RIGHTS],
    ],
    ['by a wildcard', create('aws_iam_role_policy.a', { role: 'new', policy: policy('iam:Pass*') }), [RIGHTS]],
    [
      'on every role',
      create('aws_iam_policy.a', { policy: policy('iam:PutRolePolicy', 'arn:aws:iam::1:role/*') }),
      [RIGHTS],
    ],
    [
      'in a policy that exists',
      update(
        'aws_iam_policy.a',
        { policy: policy('s3:GetObject') },
        { policy: policy(['s3:GetObject', 'iam:PassRole']) },
      ),
      [RIGHTS],
    ],
    ['not on one role', create('aws_iam_policy.a', { policy: policy('iam:PassRole', 'arn:aws:iam::1:role/web') }), []],
    [
      'not to one service',
      create('aws_iam_policy.a', {
        policy: policy('iam:PassRole', '*', { StringEquals: { 'iam:PassedToService': 'ecs-tasks.amazonaws.com' } }),
      }),
      [],
    ],
  ])('is a finding of its own: %s', (_name, change, expected) => {
    expect(found(change)).toEqual(expected);
  });
});

describe('a policy in a block', () => {
  const role = (...policies: string[]) => ({
    name: 'app',
    inline_policy: policies.map((text, index) => ({ name: `p${index}`, policy: text })),
  });

  it('is judged like one in an attribute', () => {
    expect(found(create('aws_iam_role.a', role(policy('*'))))).toEqual([
      'QRV-IAM-WILDCARD inline_policy allows everything of a service, or everything',
    ]);
    expect(found(create('aws_iam_role.a', role(policy('s3:ListAllMyBuckets'))))).toEqual([]);
    expect(
      found(update('aws_iam_role.a', role(policy('s3:GetObject')), role(policy('s3:GetObject'), policy('s3:*')))),
    ).toEqual(['QRV-IAM-WILDCARD inline_policy allows something new by a wildcard']);
  });

  it('is judged once when it changes', () => {
    expect(found(update('aws_iam_role.a', role(policy('s3:GetObject')), role(policy('s3:*'))))).toEqual([
      'QRV-IAM-WILDCARD inline_policy[0].policy allows something new by a wildcard',
    ]);
  });
});
