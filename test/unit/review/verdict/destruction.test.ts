import { describe, expect, it } from 'vitest';
import { codes, create, destroy, findingWith, reviewSynthetic, update } from '../../../support/review/review.js';

const seal = { description: 'Vault unseal key', deletion_window_in_days: 30, tags: { 'quorate:environment': 'prod' } };

describe('destroying objects that cannot be recreated', () => {
  it('blocks the plan for the seal key, and says what would be lost', () => {
    const review = reviewSynthetic([destroy('aws_kms_key.seal', seal)]);
    expect(review.exit_code).toBe(4);
    expect(findingWith(review, 'QRV-SEAL-DESTROYED').detail).toContain(
      'deleted after 30 days: everything that it encrypts is lost',
    );
  });

  it('needs approval for snapshots that fit on no member, and names them', () => {
    const [before, after] = [{ stranded_snapshots: ['20260101T000000Z-42'] }, { stranded_snapshots: null }];
    const review = reviewSynthetic([update('quorate_cluster.cluster', before, after)]);
    expect(findingWith(review, 'QRV-DATA-DESTROYED')).toMatchObject({
      severity: 'approval',
      title: expect.stringContaining('20260101T000000Z-42'),
    });
  });

  it('blocks the plan when the seal key would be replaced, in either order', () => {
    for (const actions of [
      ['create', 'delete'],
      ['delete', 'create'],
    ]) {
      const review = reviewSynthetic([
        {
          address: 'aws_kms_key.seal',
          actions,
          before: seal,
          after: { ...seal, multi_region: true },
          replacePaths: [['multi_region']],
        },
      ]);
      expect(codes(review)).toContain('QRV-SEAL-DESTROYED');
    }
  });

  it('blocks the plan when the local seal is destroyed and the cluster stays', () => {
    expect(codes(reviewSynthetic([destroy('quorate_seal.a', { environment: 'lab' })]))).toEqual(['QRV-SEAL-DESTROYED']);
    expect(codes(reviewSynthetic([destroy('quorate_machine.seal', { environment: 'lab', role: 'seal' })]))).toContain(
      'QRV-SEAL-DESTROYED',
    );
  });

  describe('a seal server that is removed from the stack', () => {
    const [shamir, transit] = [{ type: 'shamir' }, { type: 'transit' }];
    const removal = (before: object, after: object) =>
      reviewSynthetic([
        destroy('quorate_seal.a', { environment: 'lab' }),
        update('quorate_cluster.a', { environment: 'lab', ...before }, { environment: 'lab', ...after }),
      ]);

    it('needs approval after the migration to Shamir, because older snapshots depend on it', () => {
      const review = removal({ seal: shamir, former_seal: transit }, { seal: shamir });
      expect(codes(review)).not.toContain('QRV-SEAL-DESTROYED');
      expect(findingWith(review, 'QRV-DATA-DESTROYED').detail).toContain('snapshots from before that');
    });

    it.each([
      ['before the migration', { seal: transit }, { seal: shamir }],
      ['in the plan that migrates', { seal: transit }, { seal: shamir, former_seal: transit }],
      ['after an unfinished migration to it', { seal: shamir }, { seal: shamir, ui: true }],
      ['in a plan that returns to it', { seal: shamir, former_seal: transit }, { seal: transit }],
    ])('is blocked %s', (_, before, after) => {
      expect(codes(removal(before, after))).toContain('QRV-SEAL-DESTROYED');
    });
  });

  it('blocks the plan when the seal key would be disabled', () => {
    expect(
      reviewSynthetic([update('aws_kms_key.seal', { ...seal, is_enabled: true }, { ...seal, is_enabled: false })])
        .exit_code,
    ).toBe(4);
  });

  it('needs approval for other keys', () => {
    const review = reviewSynthetic([destroy('aws_kms_key.logs', { deletion_window_in_days: 7 })]);
    expect(codes(review)).toEqual(['QRV-DATA-DESTROYED']);
    expect(review.findings[0]?.detail).toContain('after 7 days');
    expect(review.exit_code).toBe(3);
  });

  it('blocks the plan for an object with deletion protection', () => {
    expect(codes(reviewSynthetic([destroy('aws_lb.a', { enable_deletion_protection: true })]))).toEqual([
      'QRV-PROTECTED-DESTROYED',
    ]);
  });

  it('says what is lost with a bucket, a database and a secret', () => {
    const detail = (address: string, before: object) => reviewSynthetic([destroy(address, before)]).findings[0]?.detail;
    expect(detail('aws_s3_bucket.a', { force_destroy: true })).toContain('everything in it is deleted at once');
    expect(detail('aws_db_instance.a', { skip_final_snapshot: true })).toContain('without a last snapshot');
    expect(detail('aws_secretsmanager_secret.a', { recovery_window_in_days: 0 })).toContain('for 0 days');
  });

  it.each([
    ...['azurerm_resource_group', 'aws_cloudformation_stack', 'oci_identity_compartment', 'google_folder'],
    ...['aws_cloudwatch_log_group', 'azurerm_log_analytics_workspace', 'google_logging_project_bucket_config'],
    ...['aws_eks_cluster', 'azurerm_kubernetes_cluster', 'aws_msk_cluster', 'aws_codecommit_repository'],
  ])('needs approval for everything inside, for records, for messages and for code: %s', (type) => {
    expect(codes(reviewSynthetic([destroy(`${type}.a`, { name: 'a' })]))).toEqual(['QRV-DATA-DESTROYED']);
  });

  it.each<[string, object, object, string]>([
    ['aws_cloudwatch_log_group', { retention_in_days: 3653 }, { retention_in_days: 1 }, 'QRV-DATA-DESTROYED'],
    ['aws_cloudwatch_log_group', { retention_in_days: 0 }, { retention_in_days: 30 }, 'QRV-DATA-DESTROYED'],
    ['aws_db_instance', { backup_retention_period: 7 }, { backup_retention_period: 0 }, 'QRV-DATA-DESTROYED'],
    ['aws_db_instance', { backup_retention_period: 7 }, { backup_retention_period: 1 }, 'QRV-PROTECTION-OFF'],
  ])('needs approval when records or backups are kept for less time: %s %j %j', (type, before, after, code) => {
    const encrypted = { storage_encrypted: true };
    expect(
      codes(reviewSynthetic([update(`${type}.a`, { ...encrypted, ...before }, { ...encrypted, ...after })])),
    ).toEqual([code]);
    expect(
      codes(reviewSynthetic([update(`${type}.a`, { ...encrypted, ...after }, { ...encrypted, ...before })])),
    ).toEqual([]);
  });

  it('says how to keep an object whose block was only renamed', () => {
    const review = reviewSynthetic([
      destroy('aws_dynamodb_table.old', { name: 'orders' }),
      create('aws_dynamodb_table.orders', { name: 'orders' }),
    ]);
    expect(findingWith(review, 'QRV-DATA-DESTROYED').cure).toContain(
      'add a moved block from aws_dynamodb_table.old to aws_dynamodb_table.orders',
    );
  });

  it.each<[string, object]>([
    ['aws_cloudwatch_log_group', { skip_destroy: true }],
    ['github_repository', { archive_on_destroy: true }],
    ['google_sql_database_instance', { deletion_policy: 'ABANDON' }],
  ])('knows what goes on existing: %s', (type, before) => {
    expect(codes(reviewSynthetic([destroy(`${type}.a`, before)]))).toEqual(['QRV-FORGOTTEN']);
  });

  it('needs approval when Terraform would forget a stateful object', () => {
    expect(codes(reviewSynthetic([{ address: 'aws_s3_bucket.a', actions: ['forget'], before: {} }]))).toEqual([
      'QRV-FORGOTTEN',
    ]);
  });

  it('needs no approval for objects that can be recreated', () => {
    expect(codes(reviewSynthetic([destroy('aws_route_table.a', {})]))).toEqual([]);
  });
});

describe('protections that are switched off', () => {
  it.each([
    ['quorate_cluster.a', 'deletion_protection', true, false],
    ['aws_lb.a', 'enable_deletion_protection', true, false],
    ['aws_instance.other', 'disable_api_termination', true, false],
    ['aws_s3_bucket.a', 'force_destroy', false, true],
  ])('%s: %s', (address, name, before, after) => {
    const review = reviewSynthetic([update(address, { [name]: before }, { [name]: after })]);
    expect(codes(review)).toContain('QRV-PROTECTION-OFF');
    expect(codes(reviewSynthetic([update(address, { [name]: after }, { [name]: before })]))).not.toContain(
      'QRV-PROTECTION-OFF',
    );
  });

  it('are not reported for a machine whose member is being removed', () => {
    const tags = { 'quorate:environment': 'prod', 'quorate:slot': 'a' };
    const review = reviewSynthetic([
      update(
        'aws_instance.vault["a"]',
        { tags, disable_api_termination: true },
        { tags, disable_api_termination: false },
      ),
    ]);
    expect(codes(review)).not.toContain('QRV-PROTECTION-OFF');
  });

  it('include prevent_destroy, which only the configurations show', () => {
    const block = (lifecycle: object) => ({ resource: { aws_kms_key: { seal: { description: 'x', lifecycle } } } });
    const review = reviewSynthetic([], {
      configurations: { before: block({ prevent_destroy: true }), after: block({}) },
    });
    expect(findingWith(review, 'QRV-PROTECTION-OFF')).toMatchObject({
      address: 'aws_kms_key.seal',
      title: 'prevent_destroy is removed',
    });
    expect(
      codes(reviewSynthetic([], { configurations: { before: block({}), after: block({ prevent_destroy: true }) } })),
    ).toEqual([]);
  });
});
