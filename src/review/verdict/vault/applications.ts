// What the resources of an `Application` allow, as one sentence.
import { groupBy } from '../../../lib/index.js';
import { APPLICATION_PREFIX, periodOf, withoutPlaceholders } from '../../../schema/index.js';
import type { Reviewed } from '../../changes/resource-change.js';
import { isIssuerCheck } from '../../mask/sensitive-attributes.js';
import type { ResourceChange } from '../../plan/format.js';
import { textsIn } from '../../semantic/iam/grants.js';
import { field, isRecord, isUnset, stringField } from '../../value/json.js';
import { anyMarked } from '../../value/marks.js';
import { LONGEST_VALUE, UNKNOWN } from '../../value/show.js';
import type { Surroundings } from '../security/surroundings.js';

/** An application that gains access. */
export interface Gain {
  /** The change to which the finding belongs. */
  readonly subject: Reviewed;
  /** Not masked. */
  readonly sentence: string;
  /** The changes about which the sentence says all that matters. Any other is left to the other rules. */
  readonly explained: readonly Reviewed[];
}

const RULE = /^path "([\w-]+(?:\/[\w-]+)*?)\/data\/([\w.@/+*-]+)" \{ capabilities = \[(.*)\] \}$/;
const VERBS: Readonly<Record<string, readonly string[]>> = {
  '"read"': ['read'],
  '"create","update","patch"': ['write'],
  '"read","create","update","patch"': ['read', 'write'],
};
const HOUR = 3_600;
const OF_ROLES = 'backend role role_name token_policies token_ttl token_max_ttl';
const OF_JWT = `role_type user_claim claim_mappings bound_audiences bound_claims bound_claims_type disable_bound_claims_parsing`;

/** For each kind of role: who logs in, and the arguments that this describes or that cannot widen it. */
const ROLES: Readonly<Record<string, readonly [who: (values: unknown) => string, described: string]>> = {
  vault_aws_auth_backend_role: [
    (values) => `role ${withoutPlaceholders(textsIn(values, ['bound_iam_principal_arns']).join(' or '))}`,
    'auth_type bound_iam_principal_arns',
  ],
  vault_jwt_auth_backend_role: [(values) => `${backendOf(values)} with ${claimsOf(values)}`, OF_JWT],
  vault_kubernetes_auth_backend_role: [
    (values) =>
      `service account ${textsIn(values, ['bound_service_account_names'])} in ${textsIn(values, ['bound_service_account_namespaces'])}`,
    'audience bound_service_account_names bound_service_account_namespaces',
  ],
  vault_approle_auth_backend_role: [() => 'AppRole', 'bind_secret_id secret_id_num_uses secret_id_ttl'],
};

/** The applications that may do more, or log in in a new way. */
export function applicationGains(items: readonly Reviewed[], around: Surroundings): Gain[] {
  const changed = new Map(items.map((item) => [item.raw, item]));
  const all = around.all.filter(
    ({ type, mode, change }) => type.startsWith('vault_') && mode !== 'data' && change.after,
  );
  const roles = all.filter(({ type }) => Object.hasOwn(ROLES, type));
  const rolesByPolicy = groupBy(roles, ({ change }) => textsIn(change.after, ['token_policies']));
  const shared = items.filter(({ raw, change }) => change.kind === 'create' && isShared(raw));
  const gains = all.flatMap((policy) => {
    const name = policy.type === 'vault_policy' ? (stringField(policy.change.after, 'name') ?? '') : '';
    if (!name.startsWith(APPLICATION_PREFIX)) return [];
    return gainOf(name, policy, rolesByPolicy.get(name) ?? [], changed) ?? [];
  });
  return gains.map((gain, index) => {
    const explained = gain.sentence.length > LONGEST_VALUE ? [] : [...gain.explained, ...(index === 0 ? shared : [])];
    return { ...gain, explained: explained.filter((item) => isKnown(item, around)) };
  });
}

/** Whether the plan has every value that the configuration sets. */
function isKnown({ raw, after }: Reviewed, around: Surroundings): boolean {
  return Object.entries(isRecord(after) ? after : {}).every(([name, value]) =>
    value === UNKNOWN ? around.isWritten(raw, name) !== true : !JSON.stringify(value ?? null).includes(UNKNOWN),
  );
}

function gainOf(
  policyName: string,
  policy: ResourceChange,
  roles: readonly ResourceChange[],
  changed: ReadonlyMap<ResourceChange, Reviewed>,
): Gain | undefined {
  const [had, has] = [policy.change.before, policy.change.after].map(rightsIn);
  const isSensitive = [policy, ...roles].some(({ change }) => anyMarked(change.after_sensitive));
  if (!had || !has || roles.length === 0 || isSensitive) return undefined;
  const gained = has.filter((right) => !had.includes(right));
  const added = roles.flatMap((role) => changed.get(role) ?? []).filter(({ change }) => change.kind === 'create');
  const edited = gained.length > 0 ? changed.get(policy) : undefined;
  const subject = edited ?? added[0];
  if (subject === undefined) return undefined;
  const logins = (edited ? roles : added.map(({ raw }) => raw)).map((role) =>
    loginOf(changed.get(role)?.after ?? role.change.after, role),
  );
  const application = policyName.slice(APPLICATION_PREFIX.length);
  return {
    subject,
    sentence: `${application} may now ${inWords(added.length > 0 ? has : gained)}, from ${logins.join(', or ')}`,
    explained: [
      ...(edited && had.every((right) => has.includes(right)) && hasOnly(policy.change.after, ['id', 'name', 'policy'])
        ? [edited]
        : []),
      ...added.filter(({ raw }) => isDescribed(raw, policyName)),
    ],
  };
}

/** Such as `read shop/*`; undefined unless the construct could have written the policy. */
function rightsIn(values: unknown): string[] | undefined {
  if (values === null) return [];
  const rights = (stringField(values, 'policy') ?? '').split('\n').map((line) => {
    const [, mount = '', path, capabilities = ''] = RULE.exec(line) ?? [];
    if (/^(?:sys|auth|identity)(?:\/|$)/.test(mount)) return undefined;
    return VERBS[capabilities]?.map((verb) => `${verb} ${path}${mount === 'secret' ? '' : ` in ${mount}/`}`);
  });
  return rights.every((some) => some !== undefined) ? rights.flat() : undefined;
}

function inWords(rights: readonly string[]): string {
  const clauses = ['read ', 'write '].flatMap((verb) => {
    const paths = rights.filter((right) => right.startsWith(verb)).map((right) => right.slice(verb.length));
    return paths.length === 0 ? [] : `${verb}${paths.join(', ')}`;
  });
  return clauses.join(' and ');
}

function loginOf(values: unknown, { type }: ResourceChange): string {
  const seconds = Number(field(values, 'token_max_ttl'));
  const lifetime = seconds > HOUR ? ` for up to ${periodOf(seconds)}` : '';
  return `${ROLES[type]?.[0](values)}${lifetime}`;
}

function backendOf(values: unknown): string {
  return `auth/${stringField(values, 'backend')}`;
}

function claimsOf(values: unknown): string {
  const claims = field(values, 'bound_claims');
  const pairs = Object.entries(isRecord(claims) ? claims : {}).map(([name, value]) => `${name} ${value}`);
  return pairs.join(' and ') || 'any claims';
}

/** Whether a new role has nothing but the application's policy, a limited lifetime and what its login's words cover. */
function isDescribed({ type, change: { after } }: ResourceChange, policyName: string): boolean {
  const known = `${OF_ROLES} ${ROLES[type]?.[1]}`.split(/\s+/);
  if (field(after, 'bind_secret_id') === false) return false;
  const isPlain = hasOnly(after, known) && [undefined, 'default'].includes(stringField(after, 'token_type'));
  return (
    isPlain && Number(field(after, 'token_max_ttl')) > 0 && textsIn(after, ['token_policies']).join() === policyName
  );
}

function hasOnly(values: unknown, names: readonly string[]): boolean {
  const isDefault = (value: unknown) => isUnset(value) || value === false || value === 0;
  return Object.entries(isRecord(values) ? values : {}).every(
    ([name, value]) => names.includes(name) || name === 'token_type' || isDefault(value),
  );
}

const STS = /^https:\/\/sts\.[a-z0-9-]+\.amazonaws\.com(?:\.cn)?$/;

/** By the paths of their auth methods. */
const PUBLIC_ISSUERS = { github: 'https://token.actions.githubusercontent.com', gitlab: 'https://gitlab.com' };
const OF_ISSUERS = ['path', 'type', 'oidc_discovery_url', 'bound_issuer', 'jwt_supported_algs', 'namespace_in_state'];

/** Whether it is what applications share, with settings that trust nobody but AWS, github.com or gitlab.com. */
function isShared({ type, change: { after } }: ResourceChange): boolean {
  const text = (name: string) => stringField(after, name) ?? '';
  switch (type) {
    case 'vault_mount':
      return text('type') === 'kv' && text('path') === 'secret' && hasOnly(after, ['path', 'type', 'options']);
    case 'vault_auth_backend':
      return ['aws', 'approle', 'jwt'].includes(text('type')) && hasOnly(after, ['path', 'type', 'description']);
    case 'vault_aws_auth_backend_client':
      return (
        STS.test(text('sts_endpoint')) &&
        text('iam_server_id_header_value') !== '' &&
        hasOnly(after, ['backend', 'sts_endpoint', 'sts_region', 'iam_server_id_header_value', 'max_retries'])
      );
    case 'vault_jwt_auth_backend':
      return field(PUBLIC_ISSUERS, text('path')) === text('oidc_discovery_url') && hasOnly(after, OF_ISSUERS);
    default:
      return (
        isIssuerCheck(type, after) &&
        Object.values(PUBLIC_ISSUERS).some((url) => text('data_json') === JSON.stringify({ oidc_discovery_url: url }))
      );
  }
}
