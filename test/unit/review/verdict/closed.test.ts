import { describe, expect, it } from 'vitest';
import type { SyntheticChange } from '../../../support/review/plans.js';
import { codes, create, destroy, reviewSynthetic } from '../../../support/review/review.js';

const same = (address: string, values: unknown): SyntheticChange => ({
  address,
  actions: ['no-op'],
  before: values,
  after: values,
});
const everybody = JSON.stringify({
  Statement: [{ Effect: 'Allow', Principal: '*', Action: 's3:GetObject', Resource: 'arn:aws:s3:::b/*' }],
});
const BLOCK = {
  bucket: 'b',
  block_public_acls: true,
  block_public_policy: true,
  ignore_public_acls: true,
  restrict_public_buckets: true,
};

/** What opens a store, and what keeps it closed. */
const LOCKED: readonly [string, SyntheticChange, SyntheticChange][] = [
  [
    'an ACL',
    create('aws_s3_bucket_acl.a', { bucket: 'b', acl: 'public-read' }),
    same('aws_s3_bucket_public_access_block.a', BLOCK),
  ],
  [
    'a policy',
    create('aws_s3_bucket_policy.a', { bucket: 'b', policy: everybody }),
    create('aws_s3_bucket_public_access_block.a', BLOCK),
  ],
  [
    'a container',
    create('azurerm_storage_container.a', { storage_account_name: 'acc', container_access_type: 'blob' }),
    same('azurerm_storage_account.a', { name: 'acc', allow_nested_items_to_be_public: false }),
  ],
  [
    'a member',
    create('google_storage_bucket_iam_member.a', { bucket: 'b', role: 'roles/storage.admin', member: 'allUsers' }),
    same('google_storage_bucket.a', { name: 'b', public_access_prevention: 'enforced' }),
  ],
];

describe('a store that another setting keeps closed', () => {
  it.each(LOCKED)('is not called open: %s', (_name, opening, lock) => {
    expect(codes(reviewSynthetic([opening, lock]))).toEqual([]);
    expect(codes(reviewSynthetic([opening]))).toEqual(['QRV-PUBLIC-STORE']);
  });

  it('is one that the same key of for_each names', () => {
    const acl = (key: string): SyntheticChange => ({
      address: `aws_s3_bucket_acl.a["${key}"]`,
      actions: ['create'],
      after: { acl: 'public-read' },
      unknown: { bucket: true },
    });
    const block: SyntheticChange = {
      address: 'aws_s3_bucket_public_access_block.a["private"]',
      actions: ['create'],
      after: { ...BLOCK, bucket: undefined },
      unknown: { bucket: true },
    };
    const bucket = { references: ['aws_s3_bucket.a', 'each.key'] };
    const resources = ['aws_s3_bucket_acl.a', 'aws_s3_bucket_public_access_block.a'].map((address) => ({
      address,
      expressions: { bucket },
    }));
    const configuration = { root_module: { resources } };
    const found = reviewSynthetic([acl('private'), acl('site'), block], {}, { configuration }).findings;
    expect(found.map(({ address }) => address)).toEqual(['aws_s3_bucket_acl.a["site"]']);
  });

  it('is opened again when the lock goes, unless that was off already', () => {
    const off = Object.fromEntries(Object.keys(BLOCK).map((name) => [name, name === 'bucket' ? 'b' : false]));
    expect(codes(reviewSynthetic([destroy('aws_s3_bucket_public_access_block.a', off)]))).toEqual([]);
    expect(codes(reviewSynthetic([destroy('aws_s3_bucket_public_access_block.a', BLOCK)]))).toEqual([
      'QRV-PUBLIC-STORE',
    ]);
  });
});

describe('what watches or protects something', () => {
  it.each<[string, string, object]>([
    ['azurerm_management_lock', 'QRV-PROTECTION-OFF', { scope: 's', lock_level: 'CanNotDelete' }],
    ['azurerm_subnet_network_security_group_association', 'QRV-NET-WIDENED', { subnet_id: 's' }],
    ['vault_audit', 'QRV-AUDIT-OFF', { type: 'file' }],
    ['datadog_logs_archive', 'QRV-AUDIT-OFF', { name: 'a' }],
  ])('needs approval to go: %s', (type, code, before) => {
    expect(codes(reviewSynthetic([destroy(`${type}.a`, before)]))).toEqual([code]);
  });

  it.each<[string, object]>([
    ['aws_cloudtrail', { enable_logging: false }],
    ['google_logging_project_sink', { disabled: true }],
    ['azurerm_security_center_subscription_pricing', { tier: 'Free' }],
  ])('needs none when it did nothing: %s', (type, before) => {
    expect(codes(reviewSynthetic([destroy(`${type}.a`, before)]))).toEqual([]);
  });
});
