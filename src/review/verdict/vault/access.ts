// Who gets more access through resources of the provider `vault`. Its auth methods share their attribute names.

import type { Reviewed } from '../../changes/resource-change.js';
import type { Masker } from '../../mask/masker.js';
import { type SafeText, say } from '../../mask/safe-text.js';
import { isIssuerCheck } from '../../mask/sensitive-attributes.js';
import { textsIn } from '../../semantic/iam/grants.js';
import { field, isRecord, isUnset, stringField } from '../../value/json.js';
import { markOf } from '../../value/marks.js';
import { UNKNOWN } from '../../value/show.js';
import type { Code } from '../catalogue.js';
import type { Draft } from '../draft.js';
import type { Surroundings } from '../security/surroundings.js';
import type { ArgumentFinding } from './arguments.js';
import { policyEffects } from './policy.js';

type Found = Omit<ArgumentFinding, 'address'>;

/** Names of the policies that a new role may have. What a new policy allows is judged where it is created. */
export function harmlessPolicies(items: readonly Reviewed[]): ReadonlySet<string> {
  const created = items.filter(({ raw, change }) => raw.type === 'vault_policy' && change.kind === 'create');
  return new Set(['default', ...created.flatMap(({ after }) => textsIn(after, ['name']))]);
}

/** Findings for a policy, role, group or setting that allows more. */
export function accessFindings(
  item: Reviewed,
  harmless: ReadonlySet<string>,
  around: Surroundings,
  masker: Masker,
): ArgumentFinding[] {
  return [
    ...policyText(item, around, masker).map((found) => ({ ...found, about: ['path', 'data_json'] })),
    ...attached(item, harmless, around, masker),
    ...everyBranch(item),
    ...bindings(item, masker),
    ...switches(item, masker),
  ].map((found) => ({ ...found, address: item.change.address }));
}

const shown = (texts: readonly string[], masker: Masker) => masker.list(texts, 3);

function policyText({ raw, after, change }: Reviewed, around: Surroundings, masker: Masker): Draft[] {
  const path = stringField(after, 'path') ?? '';
  // The provider marks what is written as sensitive.
  if (isIssuerCheck(raw.type, after))
    return [{ code: 'QRV-VALUE-UNKNOWN', title: say`a login trusts a new issuer or CA: check its oidc_discovery_url` }];
  if (/^vault_generic_(?:endpoint|secret)$/.test(raw.type) && /^\/?(?:sys|auth|identity)\//.test(path))
    return [{ code: 'QRV-VALUE-UNKNOWN', title: say`cannot tell what a direct write to ${masker.text(path)} allows` }];
  const [old = '', text = ''] = [raw.change.before, after].map((values) => stringField(values, 'policy'));
  if (raw.type !== 'vault_policy' || text === UNKNOWN || text === old) return [];
  const name = stringField(after, 'name') ?? '';
  const roles = around.listing(name, POLICIES);
  const holders = roles.length === 0 ? 'tokens with this policy' : `tokens of ${shown(roles, masker)}`;
  // `default` is attached to every token.
  const use =
    name === 'default' ? { holders: 'all tokens', isUsed: true } : { holders, isUsed: change.kind !== 'create' };
  const isSensitive = [raw.change.before_sensitive, raw.change.after_sensitive].some(
    (marks) => markOf(marks, 'policy') === true,
  );
  return policyEffects(old, text, use).map(({ code, reason, detail }) => ({
    code,
    title: masker.text(reason),
    ...(detail !== undefined && !isSensitive && { detail: masker.text(detail) }),
  }));
}

const POLICIES = ['token_policies', 'policies', 'allowed_policies', 'allowed_policies_glob'];
const MEMBERS = ['member_entity_ids', 'member_group_ids', 'groups'];

function attached(item: Reviewed, harmless: ReadonlySet<string>, around: Surroundings, masker: Masker): Found[] {
  const { raw, after, change } = item;
  // In secrets engines these names mean policies of other systems.
  if (/_secret_/.test(raw.type) && !raw.type.includes('_auth_')) return [];
  const gained = (names: readonly string[]) => {
    const had = textsIn(raw.change.before, names);
    const isWritten = (name: string) => field(after, name) !== UNKNOWN || around.isWritten(raw, name) === true;
    return textsIn(after, names.filter(isWritten)).filter((text) => !had.includes(text));
  };
  const policies = gained(POLICIES).filter((name) => change.kind !== 'create' || !harmless.has(name));
  const isAlias = raw.type.endsWith('_alias');
  const isOfNew =
    change.kind === 'create' &&
    (raw.type === 'vault_identity_group' || around.isNew(raw, ['group_id', 'canonical_id']));
  const members = isOfNew ? [] : gained(isAlias ? ['name'] : MEMBERS);
  const found = (names: readonly string[], about: readonly string[], title: SafeText): Found[] =>
    names.length === 0 ? [] : [{ code: 'QRV-IAM-ATTACHED', about, title }];
  return [
    ...found(policies, POLICIES, say`its tokens get the policy ${shown(policies, masker)}`),
    ...found(
      members,
      isAlias ? ['name'] : MEMBERS,
      say`${shown(members, masker)} gets the policies of an existing identity or group`,
    ),
  ];
}

/** The claims that identify a repository of GitHub or a project of GitLab, or their owner. */
const REPOSITORY_CLAIM = /^(?:repository(?:_owner)?(?:_id)?|(?:project|namespace)_(?:id|path))$/;
const EVERY_REF = /^(?:refs\/(?:heads\/)?)?\*+$/;

/** Whether a JWT role admits the CI jobs of every branch. */
function admitsEveryBranch(values: unknown): boolean {
  const claims = field(values, 'bound_claims');
  if (!isRecord(claims) || !Object.keys(claims).some((name) => REPOSITORY_CLAIM.test(name))) return false;
  if (claims['ref_protected'] === 'true' || claims['sub'] || stringField(values, 'bound_subject')) return false;
  return textsIn(claims, ['ref', 'ref_path']).every((ref) => EVERY_REF.test(ref));
}

function everyBranch({ raw, after }: Reviewed): Found[] {
  if (!admitsEveryBranch(after) || admitsEveryBranch(raw.change.before)) return [];
  const title = say`jobs of every branch can log in, and so can everybody who may push one`;
  return [{ code: 'QRV-IAM-WILDCARD', about: ['bound_claims'], title }];
}

/** Without a value, these allow everybody. */
const LIMITS =
  /^bound_(?!\w+_type$)|_bound_cidrs$|^(?:required_extensions|cidr_list|organization|(?:user|group)filter)$/;
/** Without a value, these allow nothing, except in an auth method. */
const ALLOWED = /^allowed_(?!policies|response_headers|managed_keys)/;
const DENIED = /^(?:disallowed_policies|exclude_cidr_list)/;

function bindings({ raw, after, change }: Reviewed, masker: Masker): Found[] {
  const entries = (values: unknown, name: string): string[] => {
    const value = field(values, name);
    return isRecord(value) ? Object.entries(value).map(([key, one]) => `${key}=${one}`) : textsIn(values, [name]);
  };
  const names = Object.keys({ ...(isRecord(raw.change.before) && raw.change.before), ...(isRecord(after) && after) });
  const isLogin = raw.type.includes('_auth_backend');
  const widened = names.filter((name) => {
    const isLimit = LIMITS.test(name) || (isLogin && ALLOWED.test(name) && name !== 'allowed_redirect_uris');
    if (!isLimit && !ALLOWED.test(name) && !DENIED.test(name)) return false;
    const [had, has] = [entries(raw.change.before, name), entries(after, name)];
    if (change.kind === 'create')
      return isLogin && isLimit && has.some((text) => /(?:^|=|:)\*$/.test(text) && !/\/.*:\*$/.test(text));
    // All claims must match, so each one less is wider.
    if (DENIED.test(name) || isRecord(field(raw.change.before, name))) return had.some((text) => !has.includes(text));
    if (isLimit && (had.length === 0 || has.length === 0)) return had.length > 0;
    return has.some((text) => !had.includes(text)) && !had.includes('*');
  });
  if (widened.length === 0) return [];
  const what = shown(widened, masker);
  return change.kind === 'create'
    ? [{ code: 'QRV-IAM-WILDCARD', about: widened, title: say`${what} admits everybody` }]
    : [{ code: 'QRV-IAM-BROADENED', about: widened, title: say`${what} admits more than before` }];
}

/** Settings with their weak value. New objects count unless that value is common. */
const SWITCHES: readonly (readonly [names: string, weak: boolean, code: Code, effect: SafeText, isCommon?: true])[] = [
  ['exportable allow_plaintext_backup', true, 'QRV-KEY-POLICY', say`the key can be read, and that cannot be undone`],
  ['deletion_allowed', true, 'QRV-PROTECTION-OFF', say`the key can be deleted`, true],
  ['allow_any_name allow_empty_principals', true, 'QRV-IAM-WILDCARD', say`it issues certificates for anybody`],
  [
    'allow_subdomains allow_glob_domains allow_bare_domains allow_host_certificates',
    true,
    'QRV-IAM-BROADENED',
    say`it issues certificates for more names`,
    true,
  ],
  ['bind_secret_id deny_null_bind', false, 'QRV-IAM-BROADENED', say`a login needs no secret`],
  ['insecure_tls tls_skip_verify', true, 'QRV-ENCRYPTION-OFF', say`the server's certificate is not verified`],
  ['starttls', false, 'QRV-ENCRYPTION-OFF', say`passwords are sent without encryption`, true],
  ['log_raw', true, 'QRV-SECRET-CLEAR', say`the audit log gets secrets in plaintext`],
  ['hmac hmac_accessor', false, 'QRV-SECRET-CLEAR', say`the audit log gets these values in plaintext`, true],
];

function switches({ raw, after, change }: Reviewed, masker: Masker): Found[] {
  const { before } = raw.change;
  const settingOf = (values: unknown, name: string) =>
    String(field(values, name) ?? field(field(values, 'options'), name));
  const flipped = SWITCHES.flatMap(([names, weak, code, effect, isCommon]) =>
    names
      .split(' ')
      .filter((name) => settingOf(after, name) === String(weak) && settingOf(before, name) !== String(weak))
      .filter(() => !(isCommon && change.kind === 'create'))
      .map((name) => ({ code, about: [name, 'options'], title: say`${masker.text(`${name} = ${weak}`)}: ${effect}` })),
  );
  const unhashed = ['audit_non_hmac_request_keys', 'audit_non_hmac_response_keys'];
  const keys = textsIn(raw.change.after, unhashed).filter((key) => !textsIn(before, unhashed).includes(key));
  if (keys.length === 0 || isUnset(before)) return flipped;
  return [
    ...flipped,
    { code: 'QRV-SECRET-CLEAR', about: unhashed, title: say`the audit log gets ${shown(keys, masker)} in plaintext` },
  ];
}
