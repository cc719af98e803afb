import { describe, expect, it } from 'vitest';
import type { SyntheticChange } from '../../../support/review/plans.js';
import { codes, create, destroy, reviewSynthetic, update } from '../../../support/review/review.js';

const found = (changes: SyntheticChange | SyntheticChange[], rest = {}) =>
  codes(reviewSynthetic([changes].flat(), {}, rest));

describe('a safety net', () => {
  const backups = (settings: object) => ({ settings: [{ backup_configuration: [settings] }] });
  it.each([
    [
      'aws_dynamodb_table',
      { point_in_time_recovery: [{ enabled: true }] },
      { point_in_time_recovery: [{ enabled: false }] },
    ],
    [
      'aws_backup_plan',
      { rule: [{ lifecycle: [{ delete_after: 35 }] }] },
      { rule: [{ lifecycle: [{ delete_after: 7 }] }] },
    ],
    ['aws_efs_backup_policy', { backup_policy: [{ status: 'ENABLED' }] }, { backup_policy: [{ status: 'DISABLED' }] }],
    ['aws_elasticache_replication_group', { snapshot_retention_limit: 7 }, { snapshot_retention_limit: 0 }],
    [
      'azurerm_storage_account',
      { blob_properties: [{ delete_retention_policy: [{ days: 7 }] }] },
      { blob_properties: [{ delete_retention_policy: [] }] },
    ],
    ['google_storage_bucket', { versioning: [{ enabled: true }] }, { versioning: [{ enabled: false }] }],
    ['google_sql_database_instance', backups({ enabled: true }), backups({ enabled: false })],
    ['google_pubsub_topic', { message_retention_duration: '604800s' }, { message_retention_duration: '600s' }],
    ['vault_kv_secret_backend_v2', { max_versions: 20 }, { max_versions: 1 }],
  ])('of %s needs approval to be reduced, and none to be restored', (type, more, less) => {
    expect(found(update(`${type}.a`, more, less))).toEqual(['QRV-PROTECTION-OFF']);
    expect(found(update(`${type}.a`, less, more))).toEqual([]);
  });

  it('is not a tag, a maintenance window, or the order of rules', () => {
    expect(found(update('aws_instance.a', { tags: { backup: 'true' } }, { tags: {} }))).toEqual([]);
    const rules = [7, 35].map((days) => ({ start_window: days, lifecycle: [{ delete_after: days }] }));
    expect(found(update('aws_backup_plan.a', { rule: rules }, { rule: rules.toReversed() }))).toEqual([]);
  });

  it('may be removed with what it protects', () => {
    const versioning = destroy('aws_s3_bucket_versioning.a', { bucket: 'logs' });
    expect(found(versioning)).toEqual(['QRV-PROTECTION-OFF']);
    expect(found([versioning, destroy('aws_s3_bucket.a', { bucket: 'logs' })])).toEqual(['QRV-DATA-DESTROYED']);
  });

  it('shows that an object of an unlisted type has data', () => {
    expect(found(destroy('aws_elasticache_cluster.a', { snapshot_retention_limit: 7 }))).toEqual([
      'QRV-DATA-DESTROYED',
    ]);
    expect(found(destroy('aws_elasticache_cluster.a', { snapshot_retention_limit: 0 }))).toEqual([]);
  });
});

describe('a lifecycle rule', () => {
  const rule = (type: string, age: number) => ({ lifecycle_rule: [{ action: [{ type }], condition: [{ age }] }] });
  it('needs approval only if it deletes existing objects earlier', () => {
    const change = (before: object, after: object) => found(update('google_storage_bucket.a', before, after));
    expect(change(rule('Delete', 90), rule('Delete', 30))).toEqual(['QRV-DATA-DESTROYED']);
    expect(change(rule('Delete', 30), rule('Delete', 90))).toEqual([]);
    expect(change({}, rule('SetStorageClass', 30))).toEqual([]);
    const expiring = { bucket: 'new', rule: [{ status: 'Enabled', expiration: [{ days: 1 }] }] };
    const both = [
      create('aws_s3_bucket.a', { bucket: 'new' }),
      create('aws_s3_bucket_lifecycle_configuration.a', expiring),
    ];
    expect(found(both)).toEqual([]);
  });
});

describe('a guard', () => {
  it.each([
    ['aws_cloudfront_distribution', { web_acl_id: 'arn:acl' }, { web_acl_id: '' }],
    ['aws_iam_user', { permissions_boundary: 'arn:boundary' }, { permissions_boundary: null }],
    [
      'azurerm_application_gateway',
      { waf_configuration: [{ enabled: true }] },
      { waf_configuration: [{ enabled: false }] },
    ],
    [
      'azurerm_linux_web_app',
      { site_config: [{ ip_restriction: [{ ip_address: '10.0.0.0/8' }] }] },
      { site_config: [{ ip_restriction: [] }] },
    ],
    ['google_compute_backend_service', { security_policy: 'armor' }, { security_policy: null }],
    ['google_project_iam_member', { condition: [{ expression: 'request.time < x' }] }, { condition: [] }],
  ])('of %s needs approval to be detached', (type, guarded, bare) => {
    expect(found(update(`${type}.a`, guarded, bare))).toEqual(['QRV-GUARD-REMOVED']);
  });

  it('may be attached, or exchanged for a new one', () => {
    const acl = (before: string, more = {}) =>
      update('aws_cloudfront_distribution.a', { web_acl_id: before }, {}, more);
    expect(found([acl('', { after: { web_acl_id: 'arn:acl' } })])).toEqual([]);
    expect(found(acl('arn:acl', { unknown: { web_acl_id: true } }))).toEqual([]);
  });

  it.each(['aws_wafv2_web_acl_association', 'aws_organizations_policy_attachment', 'kubernetes_network_policy_v1'])(
    'needs approval to be destroyed: %s',
    (type) => expect(found(destroy(`${type}.a`, { id: 'a' }))).toEqual(['QRV-GUARD-REMOVED']),
  );
});

describe('a value that is unknown until the apply', () => {
  const from = (address: string, attribute: string, reference?: string) => {
    const expressions = reference === undefined ? {} : { [attribute]: { references: [reference] } };
    return { configuration: { root_module: { resources: [{ address, expressions }] } } };
  };
  const RULE = { from_port: 22, to_port: 22, ip_protocol: 'tcp' };
  it.each([
    ['aws_security_group.a', {}, 'ingress', 'local.rules', true],
    ['aws_security_group.a', {}, 'ingress', undefined, false],
    ['aws_security_group.a', {}, 'egress', 'local.rules', false],
    ['aws_vpc_security_group_ingress_rule.a', RULE, 'cidr_ipv4', 'data.http.office.body', true],
    ['aws_vpc_security_group_ingress_rule.a', RULE, 'cidr_ipv4', 'aws_vpc.own.cidr_block', false],
    ['aws_redshift_cluster.a', { encrypted: true }, 'publicly_accessible', 'data.external.flags.result', true],
    ['aws_redshift_cluster.a', { encrypted: true }, 'publicly_accessible', undefined, false],
  ])('in a new %s %j, %s from %s, is reported: %s', (address, after, attribute, reference, isReported) => {
    const change = create(address, after, { unknown: { [attribute]: true } });
    expect(found(change, from(address, attribute, reference)).includes('QRV-VALUE-UNKNOWN')).toBe(isReported);
  });

  it.each([
    ['aws_db_instance', 'backup_retention_period', 7, ['QRV-VALUE-UNKNOWN']],
    ['aws_dynamodb_table', 'point_in_time_recovery', [{ enabled: true }], ['QRV-VALUE-UNKNOWN']],
    ['aws_dynamodb_table', 'point_in_time_recovery', [{ enabled: false }], []],
    ['aws_backup_plan', 'version', 'ZjQ2', []],
  ])('may switch off a safety net: %s, %s was %j', (type, attribute, before, expected) => {
    expect(found(update(`${type}.a`, { [attribute]: before }, {}, { unknown: { [attribute]: true } }))).toEqual(
      expected,
    );
  });

  it('is reported in an update, where the cloud fills nothing in', () => {
    const change = update('aws_security_group.a', { ingress: [] }, {}, { unknown: { ingress: true } });
    expect(found(change)).toEqual(['QRV-VALUE-UNKNOWN']);
  });
});

it("reports only the permissions that a key vault's own access policies gain", () => {
  const vault = (...verbs: string[]) => ({
    name: 'shop',
    access_policy: [{ object_id: 'app', key_permissions: verbs }],
  });
  const { findings } = reviewSynthetic([update('azurerm_key_vault.a', vault('Get'), vault('get', 'Purge'))]);
  expect(findings.map(({ title }) => title)).toEqual(['gives app Purge on keys in shop']);
  expect(found(create('azurerm_key_vault.a', vault('Get')))).toEqual([]);
});
