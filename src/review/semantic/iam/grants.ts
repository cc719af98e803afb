import { field, isRecord, listField } from '../../value/json.js';
import { remembered } from '../../value/remembered.js';
import { azureRoleName } from './azure.js';
import { parsePolicyData } from './google.js';

/** Attributes with their kind, in the words of a report. */
type Named = Readonly<Record<string, string>>;

/** Resources that give somebody a role or a managed policy. The plan does not contain what that role allows. */
export interface Grant {
  readonly type: RegExp;
  /** Attributes with the role or policy; the first one that is set counts. */
  readonly roles: readonly string[];
  /** Attributes with the account, group or role that gets it. */
  readonly who: Named;
  /** Attributes with the object that the grant is limited to. @default there is no such limit */
  readonly where?: Named;
  /** Attributes with the project, account or cluster that it is valid in. @default none */
  readonly within?: Named;
  /** Only roles that allow nearly everything are reported. @default false */
  readonly broadOnly?: true;
  /** The role is a group, which the account joins. @default false */
  readonly isGroup?: true;
}

const GRANTS: readonly Grant[] = [
  {
    type: /^aws_iam_(?:(?:role|user|group)_)?policy_attachment$/,
    roles: ['policy_arn'],
    who: { role: 'role', user: 'user', group: 'group', roles: 'role', users: 'user', groups: 'group' },
  },
  {
    type: /^aws_iam_user_group_membership$/,
    roles: ['groups'],
    who: { user: 'user' },
    isGroup: true,
    broadOnly: true,
  },
  {
    type: /^aws_iam_group_membership$/,
    roles: ['group'],
    who: { users: 'user' },
    isGroup: true,
    broadOnly: true,
  },
  {
    type: /^azuread_group_member$/,
    roles: ['group_object_id'],
    who: { member_object_id: '' },
    isGroup: true,
    broadOnly: true,
  },
  { type: /^aws_iam_role$/, roles: ['managed_policy_arns'], who: { name: 'role' } },
  {
    type: /^aws_ssoadmin_(?:managed|customer_managed)_policy_attachment$/,
    roles: ['managed_policy_arn'],
    who: { permission_set_arn: 'permission set' },
  },
  {
    type: /^aws_ssoadmin_account_assignment$/,
    roles: ['permission_set_arn'],
    who: { principal_id: '' },
    where: { target_id: 'account' },
  },
  {
    type: /^aws_eks_access_policy_association$/,
    roles: ['policy_arn'],
    who: { principal_arn: '' },
    where: { cluster_name: 'cluster' },
  },
  {
    type: /^aws_eks_access_entry$/,
    roles: ['kubernetes_groups'],
    who: { principal_arn: '' },
    where: { cluster_name: 'cluster' },
    broadOnly: true,
  },
  {
    type: /^google_\w+_iam_(?:member|binding|policy)$/,
    roles: ['role'],
    who: { member: '', members: '' },
    where: {
      ...{ bucket: 'bucket', topic: 'topic', subscription: 'subscription', secret_id: 'secret', service: 'service' },
      ...{ name: '', cloud_function: 'function', repository: 'repository', service_account_id: 'service account' },
      ...{ dataset_id: 'dataset', table_id: 'table', instance: 'instance', instance_name: 'instance' },
      ...{ key_ring_id: 'key ring', crypto_key_id: 'key', subnetwork: 'subnetwork', managed_zone: 'zone' },
    },
    within: { project: 'project', folder: 'folder', org_id: 'organization', billing_account_id: 'billing account' },
  },
  {
    type: /^azurerm_(?:role_assignment|pim_\w+_role_assignment)$/,
    roles: ['role_definition_name', 'role_definition_id'],
    who: { principal_id: '' },
    where: { scope: '' },
  },
  {
    type: /^azuread_directory_role_(?:assignment|eligibility_schedule_request)$/,
    roles: ['role_id', 'role_definition_id'],
    who: { principal_object_id: '', principal_id: '' },
  },
  {
    type: /^kubernetes_(?:cluster_)?role_binding(?:_v1)?$/,
    roles: ['role_ref'],
    who: { subject: '' },
    broadOnly: true,
  },
  { type: /^github_membership$/, roles: ['role'], who: { username: '' }, broadOnly: true },
  {
    type: /^github_(?:repository_collaborator|team_repository)$/,
    roles: ['permission'],
    who: { username: '', team_id: 'team' },
    where: { repository: 'repository' },
    broadOnly: true,
  },
  {
    type: /^gitlab_(?:group|project)_(?:membership|share_group)$/,
    roles: ['access_level', 'group_access'],
    who: { user_id: 'user', share_group_id: 'group' },
    where: { group_id: 'group', project: 'project', project_id: 'project' },
    broadOnly: true,
  },
  {
    type: /^okta_(?:user_admin_roles|group_role)$/,
    roles: ['role_type', 'admin_roles'],
    who: { user_id: 'user', group_id: 'group' },
    broadOnly: true,
  },
  {
    type: /^mongodbatlas_(?:database_user|project_invitation|org_invitation|cloud_user_\w+_assignment|\w*api_key\w*)$/,
    roles: ['roles', 'role_names'],
    who: { username: 'user', description: 'key' },
    within: { project_id: 'project', org_id: 'organization' },
    broadOnly: true,
  },
  {
    type: /^confluent_role_binding$/,
    roles: ['role_name'],
    who: { principal: '' },
    within: { crn_pattern: '' },
    broadOnly: true,
  },
  {
    type: /^snowflake_grant_account_role$/,
    roles: ['role_name'],
    who: { user_name: 'user', parent_role_name: 'role' },
    broadOnly: true,
  },
  { type: /^datadog_user_role$/, roles: ['role_id'], who: { user_id: 'user' }, broadOnly: true },
  {
    type: /^cloudflare_account_member$/,
    roles: ['role_ids', 'roles'],
    who: { email_address: '', email: '' },
  },
];

/** The kind of grant that objects of a type are; undefined for all others. */
export const grantOf = remembered((type) => GRANTS.find((grant) => grant.type.test(type)));

/** One role of one account. A text is undefined when it is known only after the apply. */
export interface Pair {
  readonly role: string | undefined;
  readonly who: string | undefined;
  /** What the account is; empty where its name says it. */
  readonly kind: string;
}

/** Who gets what, according to one side of a change. */
export function pairsOf({ roles, who }: Grant, values: unknown): Pair[] {
  const policy = parsePolicyData(field(values, 'policy_data'));
  if (policy !== undefined) return policy.map((pair) => ({ ...pair, kind: '' }));
  if (!isRecord(values)) return [];
  const given = roles.map((name) => textsIn(values, [name])).find((found) => found.length > 0) ?? [undefined];
  const holders = Object.keys(who).flatMap((name) =>
    textsIn(values, [name]).map((text) => ({ who: text, kind: who[name] || principalKind(values) })),
  );
  const found = holders.length === 0 ? [{ who: undefined, kind: Object.values(who)[0] ?? '' }] : holders;
  return given.flatMap((role) => found.map((holder) => ({ role, ...holder })));
}

/** What Azure and IAM Identity Center say of an account that they name only by its id; empty when they do not. */
function principalKind(values: unknown): string {
  const type = textsIn(values, ['principal_type'])[0]?.toLowerCase();
  return ['user', 'group', 'service principal'].find((kind) => kind.replace(' ', '') === type) ?? '';
}

/** Texts of these attributes; of blocks such as `role_ref` and `subject`, and of roles of databases, the name. */
export function textsIn(values: unknown, names: readonly string[]): string[] {
  return names
    .flatMap((name) => (Array.isArray(field(values, name)) ? listField(values, name) : [field(values, name)]))
    .map((value) => (isRecord(value) ? (value['role_name'] ?? value['name']) : value))
    .filter((value): value is string => typeof value === 'string' && value !== '');
}

/** Roles and policies that allow nearly everything, or everything of one service. */
const BROAD =
  /AdministratorAccess|FullAccess|PowerUser|ClusterAdmin|^arn:.*\*|^roles\/(?:owner|editor|[\w.]*admin)$|^(?:[\w-]+[-_ ])?(?:admin(?:istrator)?s|owners)$|^(?:Owner|Contributor|User Access Administrator|Role Based Access Control Administrator|(?:Global|Privileged \w+|(?:Cloud )?Application|User) Administrator|(?:cluster-)?admin|system:masters|Datadog Admin Role|maintainer|SUPER_ADMIN|ORG_ADMIN|(?:ORG|GROUP)_OWNER|atlasAdmin|(?:Organization|Environment|CloudCluster)Admin|ACCOUNTADMIN|SECURITYADMIN|ORGADMIN)$/i;

/** True for a role that lets its holder act as any other account of the project that it is given for. */
export function actsAsOthers(role: string): boolean {
  return /^roles\/iam\.serviceAccount(?:User|TokenCreator)$/.test(role);
}

/** True for a role that allows nearly everything. Pass its readable name. */
export function isBroad(role: string): boolean {
  return BROAD.test(role);
}

/** A role as people know it: roles of Azure by name, managed policies of AWS without the path. */
export function readableRole(role: string): string {
  const arn = /^arn:[\w-]+:(?:iam|eks|sso):.*[/:]([^/:]+)$/.exec(role);
  return azureRoleName(role) ?? arn?.[1] ?? role;
}
