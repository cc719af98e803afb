import { KmsAlias } from '@cdktf/provider-aws/lib/kms-alias/index.js';
import { KmsKey } from '@cdktf/provider-aws/lib/kms-key/index.js';
import { KmsReplicaKey } from '@cdktf/provider-aws/lib/kms-replica-key/index.js';
import type { Construct } from 'constructs';
import { pinned } from '../pinned.js';
import { placeholder } from '../placeholder.js';
import { policy, type Statement } from './policy.js';
import { clusterAwsProvider } from './provider.js';

/** Days during which a scheduled deletion can be cancelled: the maximum of KMS. */
const DELETION_WINDOW_DAYS = 30;

/** What administrators of the account may do with a key, if their own IAM policies allow it too. */
const ADMINISTRATION = [
  'kms:CancelKeyDeletion',
  'kms:CreateAlias',
  'kms:DeleteAlias',
  'kms:DescribeKey',
  'kms:DisableKey',
  'kms:EnableKey',
  'kms:EnableKeyRotation',
  'kms:GetKeyPolicy',
  'kms:GetKeyRotationStatus',
  'kms:ListGrants',
  'kms:ListResourceTags',
  'kms:PutKeyPolicy',
  'kms:RevokeGrant',
  'kms:ScheduleKeyDeletion',
  'kms:TagResource',
  'kms:UntagResource',
  'kms:UpdateAlias',
  'kms:UpdateKeyDescription',
];

/**
 * Limits grants, because a grant allows the use of a key whatever the key policy says. Users and roles of the account
 * cannot create grants; only AWS services can, for resources that they encrypt on a user's behalf.
 */
const GRANTS_OF_SERVICES = { Bool: { 'kms:GrantIsForAWSResource': 'true' } };

/** Actions that make a key unusable, or that change who may do so. */
const DESTRUCTION = ['kms:DisableKey', 'kms:PutKeyPolicy', 'kms:ScheduleKeyDeletion'];

export interface KeyProps {
  /** Whether Terraform refuses to destroy the key. */
  readonly isProtected: boolean;
  readonly alias: string;
  readonly description: string;
  /** Id of the account. */
  readonly account: string;
  readonly partition: string;
  /** Name, with its path, of the one role of this account that may disable or delete the key. */
  readonly breakGlassRole: string;
  /**
   * Whether the key can have replicas in other regions.
   * @default false
   */
  readonly isMultiRegion?: boolean;
  /** Whether a deploy updates the policy of an existing key. Only {@link breakGlassRole} can. */
  readonly renewsPolicy: boolean;
  /** Who may use the key, and for which actions. */
  readonly users: KeyUsers;
}

/**
 * Who may use a key. The policy names roles by ARN in a condition, not as principals: KMS would replace a principal by
 * the role's internal id and lock out a role that is recreated under the same name. Each role also needs an IAM policy
 * of its own that allows the use.
 */
export interface KeyUsers {
  readonly sid: string;
  readonly actions: readonly string[];
  readonly condition: NonNullable<Statement['Condition']>;
}

/**
 * A KMS key whose loss is the loss of everything that it encrypts. So only one named role may disable it, schedule its
 * deletion or change its policy; Terraform refuses to destroy it; and KMS rotates it every year.
 */
export function protectedKey(scope: Construct, id: string, props: KeyProps): KmsKey {
  const { alias, description, account, breakGlassRole, users, isMultiRegion = false } = props;
  const iam = `arn:${props.partition}:iam::${account}`;
  const Principal = { AWS: `${iam}:root` };
  const key = new KmsKey(scope, `key-${id}`, {
    description,
    enableKeyRotation: true,
    ...(isMultiRegion && { multiRegion: true }),
    deletionWindowInDays: DELETION_WINDOW_DAYS,
    // By default KMS refuses a policy that its author could not change afterwards. Here that is the purpose.
    bypassPolicyLockoutSafetyCheck: true,
    policy: policy(
      {
        Sid: 'Administration',
        Effect: 'Allow',
        Principal,
        Action: [...ADMINISTRATION, ...(isMultiRegion ? ['kms:ReplicateKey'] : [])],
        // In a key policy, `*` means the key that the policy belongs to.
        Resource: '*',
      },
      {
        Sid: 'GrantsOfServices',
        Effect: 'Allow',
        Principal,
        Action: ['kms:CreateGrant'],
        Resource: '*',
        Condition: GRANTS_OF_SERVICES,
      },
      {
        Sid: 'NobodyDestroysIt',
        Effect: 'Deny',
        Principal: '*',
        Action: DESTRUCTION,
        Resource: '*',
        Condition: { ArnNotEquals: { 'aws:PrincipalArn': `${iam}:role/${breakGlassRole}` } },
      },
      { Sid: users.sid, Effect: 'Allow', Principal, Action: users.actions, Resource: '*', Condition: users.condition },
    ),
    lifecycle: lifecycleOf(props),
  });
  pinned(key, id);
  pinned(new KmsAlias(scope, `alias-${id}`, { name: `alias/${alias}`, targetKeyId: key.keyId }), id);
  return key;
}

/** Keeps Terraform from destroying the {@link protectedKey} of an earlier deploy, when the stack has none with this id. */
export function protectFormerKey(scope: Construct, id: string): void {
  placeholder(pinned(new KmsKey(scope, `key-${id}`), id));
}

/** Replicates the key into another region, with the same policy. Each of the two decrypts what the other encrypted. */
export function replicaOf(
  scope: Construct,
  id: string,
  key: KmsKey,
  region: string,
  owner: Pick<KeyProps, 'isProtected' | 'renewsPolicy'>,
): void {
  const provider = clusterAwsProvider(scope, `aws-${id}-replica`, { region, alias: `${id}_replica` });
  const replica = new KmsReplicaKey(scope, `replica-${id}`, {
    provider,
    primaryKeyArn: key.arn,
    description: `Replica of ${key.arn}`,
    deletionWindowInDays: DELETION_WINDOW_DAYS,
    bypassPolicyLockoutSafetyCheck: true,
    policy: key.policy,
    lifecycle: lifecycleOf(owner),
  });
  pinned(replica, id);
}

/**
 * Ignores changes of the key policy unless `renewsPolicy` is set: for most roles KMS would refuse them and fail the
 * deploy.
 */
function lifecycleOf({ isProtected, renewsPolicy }: Pick<KeyProps, 'isProtected' | 'renewsPolicy'>) {
  return { preventDestroy: isProtected, ...(!renewsPolicy && { ignoreChanges: ['policy'] }) };
}
