import { expect, test } from 'vitest';
import { codes, create, reviewSynthetic, update } from '../../../support/review/review.js';

const READS = 'path "secret/data/shop/*" { capabilities = ["read"] }';
const ARN = 'arn:aws:iam::123456789012:role/shop';
const policy = (text = READS) => ({ name: 'application-shop', policy: text });
const role = (more = {}) =>
  create('vault_aws_auth_backend_role.aws_shop', {
    ...{ backend: 'aws', role: 'shop', auth_type: 'iam', bound_iam_principal_arns: [ARN] },
    ...{ token_policies: ['application-shop'], token_ttl: 3600, token_max_ttl: 3600 },
    ...more,
  });
const reviewOf = (text: string, more = {}) => reviewSynthetic([create('vault_policy.shop', policy(text)), role(more)]);
const unsummarized = ({ changes }: ReturnType<typeof reviewOf>) =>
  changes.filter(({ summarized }) => !summarized).map(({ type }) => type);

test('a new application is one sentence that needs approval', () => {
  const review = reviewOf(READS);
  expect(review.findings.map(({ title }) => title)).toEqual([`shop may now read shop/*, from role ${ARN}`]);
  expect([review.decision, unsummarized(review)]).toEqual(['approval', []]);
});

test('a long lifetime is in the sentence', () => {
  expect(reviewOf(READS, { token_max_ttl: 30 * 86_400 }).findings[0]?.title).toMatch(/for up to 30d$/);
});

test.each([
  { token_policies: ['application-shop', 'admin'] },
  { token_period: 60 },
  { token_max_ttl: 0 },
  { role_tag: 'a' },
])('a role with %j is shown in full, with its own finding', (more) => {
  const review = reviewOf(READS, more);
  expect(unsummarized(review)).toEqual(['vault_aws_auth_backend_role']);
  expect(review.findings.map(({ address }) => address)).toContain('vault_aws_auth_backend_role.aws_shop');
});

test('an AppRole without a secret ID keeps its finding', () => {
  const values = { backend: 'approle', role_name: 'shop', token_policies: ['application-shop'], token_max_ttl: 3600 };
  const open = create('vault_approle_auth_backend_role.shop', { ...values, bind_secret_id: false });
  expect(codes(reviewSynthetic([create('vault_policy.shop', policy()), open]))).toContain('QRV-IAM-BROADENED');
});

test('a wildcard in the role keeps its finding', () => {
  expect(codes(reviewOf(READS, { bound_iam_principal_arns: ['*'] }))).toContain('QRV-IAM-WILDCARD');
});

test.each([
  `${READS}\npath "sys/policies/acl/*" { capabilities = ["update"] }`,
  'path "auth/approle/role/data/*" { capabilities = ["create","update","patch"] }',
  'path "secret/data/shop/*" { capabilities = ["read","delete"] }',
])('a policy that only has the name of an application gets no sentence: %s', (text) => {
  const review = reviewOf(text);
  expect(JSON.stringify(review.findings)).not.toContain('may now');
  expect(unsummarized(review)).toHaveLength(2);
});

test('a policy that also loses a path keeps that finding', () => {
  const moved = update('vault_policy.shop', policy(), policy(READS.replace('shop', 'store')));
  const review = reviewSynthetic([moved, role()]);
  expect(review.findings.map(({ title }) => title)).toContain(`shop may now read store/*, from role ${ARN}`);
  expect(codes(review)).toContain('QRV-ACCESS-NARROWED');
});
