import { describe, expect, it } from 'vitest';
import type { SyntheticChange } from '../../../support/review/plans.js';
import { create, reviewSynthetic, update } from '../../../support/review/review.js';

const titles = (changes: readonly SyntheticChange[], rest: Readonly<Record<string, unknown>> = {}) =>
  reviewSynthetic(changes, {}, rest)
    .findings.filter(({ code }) => code === 'QRV-IAM-ATTACHED')
    .map(({ title }) => title);

const SUBSCRIPTION = '/subscriptions/0a0a';
const roleId = (id: string) => `${SUBSCRIPTION}/providers/Microsoft.Authorization/roleDefinitions/${id}`;
const OWNER = '8e3af657-a8ff-443c-a75c-2fe8c4bcb635';
const policy = (...bindings: readonly [string, ...string[]][]) =>
  JSON.stringify({ bindings: bindings.map(([role, ...members]) => ({ role, members })) });

describe('a role that is given', () => {
  it.each<[string, SyntheticChange, string[]]>([
    [
      'an assignment on a vault',
      create('azurerm_role_assignment.a', {
        scope: `${SUBSCRIPTION}/resourceGroups/ops/providers/Microsoft.KeyVault/vaults/kv-ops`,
        role_definition_id: roleId('4633458B-17DE-408A-B874-0445C86B69E6'),
        principal_id: 'p',
      }),
      ['gives Key Vault Secrets User to p on vault kv-ops'],
    ],
    [
      'an eligible assignment',
      create('azurerm_pim_eligible_role_assignment.a', {
        scope: SUBSCRIPTION,
        role_definition_id: roleId(OWNER),
        principal_id: 'p',
      }),
      ['gives Owner to p on subscription 0a0a'],
    ],
    [
      'a role of the directory',
      create('azuread_directory_role_assignment.a', {
        role_id: '62e90394-69f5-4237-9190-012177145e10',
        principal_object_id: 'p',
      }),
      ['gives Global Administrator to p'],
    ],
    [
      'a managed policy',
      create('aws_iam_user_policy_attachment.a', {
        user: 'jane',
        policy_arn: 'arn:aws:iam::aws:policy/job-function/ViewOnlyAccess',
      }),
      ['attaches ViewOnlyAccess to user jane'],
    ],
    [
      'the administrator of a cluster',
      create('aws_eks_access_policy_association.a', {
        cluster_name: 'shop',
        principal_arn: 'arn:aws:iam::1:role/ci',
        policy_arn: 'arn:aws:eks::aws:cluster-access-policy/AmazonEKSClusterAdminPolicy',
      }),
      ['gives AmazonEKSClusterAdminPolicy to arn:aws:iam::1:role/ci on cluster shop'],
    ],
    [
      'one more member',
      update(
        'google_storage_bucket_iam_binding.a',
        { bucket: 'b', role: 'roles/storage.objectViewer', members: ['user:a@x'] },
        { bucket: 'b', role: 'roles/storage.objectViewer', members: ['user:b@x', 'user:a@x'] },
      ),
      ['gives roles/storage.objectViewer to user:b@x on bucket b'],
    ],
    [
      'a whole policy as JSON',
      update(
        'google_project_iam_policy.a',
        { project: 'p', policy_data: policy(['roles/viewer', 'user:a@x']) },
        { project: 'p', policy_data: policy(['roles/owner', 'user:b@x'], ['roles/viewer', 'user:a@x']) },
      ),
      ['gives roles/owner to user:b@x on project p'],
    ],
    [
      'a binding of Kubernetes',
      create('kubernetes_cluster_role_binding_v1.a', {
        role_ref: [{ kind: 'ClusterRole', name: 'cluster-admin' }],
        subject: [{ kind: 'User', name: 'jane' }],
      }),
      ['gives cluster-admin to jane'],
    ],
    [
      'a group of administrators',
      create('aws_iam_user_group_membership.a', { user: 'jane', groups: ['readers', 'admins'] }),
      ['adds user jane to admins'],
    ],
    [
      'to act as every other account of a project',
      create('google_project_iam_member.a', { project: 'p', role: 'roles/iam.serviceAccountUser', member: 'user:a@x' }),
      ['gives roles/iam.serviceAccountUser to user:a@x on project p'],
    ],
    [
      'an owner of an organization on GitHub',
      create('github_membership.a', { username: 'jane', role: 'admin' }),
      ['gives admin to jane'],
    ],
    [
      'an administrator of databases',
      create('mongodbatlas_database_user.a', {
        username: 'jane',
        project_id: 'p',
        roles: [{ role_name: 'atlasAdmin', database_name: 'admin' }],
      }),
      ['gives atlasAdmin to user jane on project p'],
    ],
  ])('says who gets it, what it is and where: %s', (_name, change, expected) => {
    expect(titles([change])).toEqual(expected);
  });

  it.each<[string, SyntheticChange]>([
    [
      'one that is only written in another way',
      update(
        'azurerm_role_assignment.a',
        { scope: SUBSCRIPTION, principal_id: 'p', role_definition_id: roleId(OWNER) },
        {
          scope: SUBSCRIPTION,
          principal_id: 'p',
          role_definition_id: `/providers/Microsoft.Authorization/roleDefinitions/${OWNER}`,
        },
      ),
    ],
    [
      'an ordinary one where only administrators matter',
      create('github_membership.a', { username: 'jane', role: 'member' }),
    ],
  ])('is no finding: %s', (_name, change) => {
    expect(titles([change])).toEqual([]);
  });

  it('names the account by what the state and the configuration say of it', () => {
    const assignment = { scope: SUBSCRIPTION, role_definition_name: 'Owner' };
    const known = create('azurerm_role_assignment.a', { ...assignment, principal_id: '7777' });
    const user = { type: 'azuread_user', values: { object_id: '7777', display_name: 'Jane Doe' } };
    expect(titles([known], { prior_state: { values: { root_module: { resources: [user] } } } })).toEqual([
      'gives Owner to Jane Doe on subscription 0a0a',
    ]);
    const later = create('azurerm_role_assignment.a', assignment, { unknown: { principal_id: true } });
    const references = ['module.identity.principal', 'module.identity'];
    const inner = {
      references: ['azurerm_user_assigned_identity.ci.principal_id', 'azurerm_user_assigned_identity.ci'],
    };
    const configuration = {
      root_module: {
        resources: [{ address: 'azurerm_role_assignment.a', expressions: { principal_id: { references } } }],
        module_calls: { identity: { module: { outputs: { principal: { expression: inner } } } } },
      },
    };
    const identity = create('module.identity.azurerm_user_assigned_identity.ci', { name: 'deployer' });
    expect(titles([later, identity], { configuration })).toEqual(['gives Owner to deployer on subscription 0a0a']);
  });

  it('is found when an account that exists gets it, whose id is read again', () => {
    const references = ['google_service_account.ci.member', 'google_service_account.ci'];
    const resources = [{ address: 'google_project_iam_member.a', expressions: { member: { references } } }];
    const found = titles(
      [
        update('google_service_account.ci', { email: 'a' }, {}, { unknown: { email: true } }),
        create('google_project_iam_member.a', { project: 'p', role: 'roles/viewer' }, { unknown: { member: true } }),
      ],
      { configuration: { root_module: { resources } } },
    );
    expect(found).toEqual(['gives roles/viewer to google_service_account.ci on project p']);
  });
});
