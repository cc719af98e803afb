import { expect, test } from 'vitest';
import { codes, create, reviewSynthetic, update } from '../../../support/review/review.js';

test.each([
  ['secretsmanager:GetSecretValue', '*', true],
  ['secretsmanager:Get*', 'arn:aws:secretsmanager:eu-west-1:123456789012:secret:*', true],
  ['ssm:GetParameter', 'arn:aws:ssm:*:*:parameter/*', true],
  ['s3:DeleteObject', 'arn:aws:s3:::*/*', true],
  ['s3:*', 'arn:aws:s3:::*', true],
  ['s3:DeleteObject', 'arn:aws:s3:::own/*', false],
  ['secretsmanager:GetSecretValue', 'arn:aws:secretsmanager:*:*:secret:app/*', false],
  ['logs:PutLogEvents', '*', false],
])('a new role with %s on %s needs approval: %s', (Action, Resource, isReported) => {
  const policy = JSON.stringify({ Statement: [{ Effect: 'Allow', Action, Resource }] });
  const review = reviewSynthetic([
    create('aws_iam_role.a', { name: 'a' }),
    create('aws_iam_role_policy.a', { role: 'a', policy }),
  ]);
  expect(codes(review)).toEqual(isReported ? ['QRV-IAM-WILDCARD'] : []);
});

test.each([
  [create('aws_eip.attached', { network_interface: 'eni-1' }, { unknown: { instance: true } }), true],
  [create('aws_eip_association.attached', { network_interface_id: 'eni-1' }), true],
  [update('aws_eip.moved', { instance: 'i-1' }, { instance: 'i-2' }), true],
  [update('aws_eip.tagged', { instance: 'i-1' }, { instance: 'i-1', tags: { a: 'b' } }), false],
  [create('aws_eip.nat', {}, { unknown: { instance: true, network_interface: true } }), false],
])('an Elastic IP needs approval if something that exists gets it (%#)', (change, isReported) => {
  expect(codes(reviewSynthetic([change]))).toEqual(isReported ? ['QRV-PUBLIC-ADDRESS'] : []);
});
