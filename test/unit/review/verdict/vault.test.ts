import { describe, expect, it } from 'vitest';
import { codes, create, destroy, reviewSynthetic, update } from '../../../support/review/review.js';

const found = (...changes: Parameters<typeof reviewSynthetic>[0]) => codes(reviewSynthetic(changes));

describe('destroying', () => {
  it.each([
    ...['jwt_auth_backend', 'kubernetes_auth_backend_role', 'kubernetes_auth_backend_config', 'github_team', 'policy'],
    ...['identity_group', 'identity_entity_alias', 'database_secret_backend_role', 'gcp_secret_roleset'],
  ])('vault_%s locks somebody out', (type) => {
    expect(found(destroy(`vault_${type}.a`, { name: 'a' }))).toEqual(['QRV-ACCESS-LOST']);
  });

  it.each(['aws_secret_backend', 'database_secrets_mount', 'pki_secret_backend_root_cert', 'ssh_secret_backend_ca'])(
    'vault_%s loses data',
    (type) => expect(found(destroy(`vault_${type}.a`, { path: 'a' }))).toEqual(['QRV-DATA-DESTROYED']),
  );

  it('an auth method is one finding, whatever roles it has', () => {
    const method = destroy('vault_auth_backend.a', { id: 'approle', path: 'approle' });
    const role = destroy('vault_approle_auth_backend_role.a', { backend: 'approle', role_name: 'app' });
    expect(reviewSynthetic([method, role]).findings).toHaveLength(1);
  });
});

it.each([
  ['mount', { path: 'kv' }, { path: 'secret' }, 'QRV-ACCESS-LOST'],
  ['transit_secret_backend_key', { min_decryption_version: 1 }, { min_decryption_version: 4 }, 'QRV-ACCESS-LOST'],
  ['transit_secret_backend_key', { exportable: false }, { exportable: true }, 'QRV-KEY-POLICY'],
  ['transit_secret_backend_key', { deletion_allowed: false }, { deletion_allowed: true }, 'QRV-PROTECTION-OFF'],
  ['approle_auth_backend_role', { token_policies: ['app'] }, { token_policies: ['app', 'ops'] }, 'QRV-IAM-ATTACHED'],
  ['approle_auth_backend_role', { token_bound_cidrs: ['10.0.0.0/8'] }, { token_bound_cidrs: [] }, 'QRV-IAM-BROADENED'],
  ['approle_auth_backend_role', { bind_secret_id: true }, { bind_secret_id: false }, 'QRV-IAM-BROADENED'],
  [
    'kubernetes_auth_backend_role',
    { bound_service_account_names: ['a'] },
    { bound_service_account_names: ['*'] },
    'QRV-IAM-BROADENED',
  ],
  [
    'jwt_auth_backend_role',
    { bound_claims: { repo: 'a', ref: 'main' } },
    { bound_claims: { repo: 'a' } },
    'QRV-IAM-BROADENED',
  ],
  ['identity_group', { member_entity_ids: ['a'] }, { member_entity_ids: ['a', 'b'] }, 'QRV-IAM-ATTACHED'],
  [
    'pki_secret_backend_role',
    { allowed_domains: ['a.example'] },
    { allowed_domains: ['a.example', 'example'] },
    'QRV-IAM-BROADENED',
  ],
  ['pki_secret_backend_role', { allow_any_name: false }, { allow_any_name: true }, 'QRV-IAM-WILDCARD'],
  ['audit', { options: {} }, { options: { log_raw: 'true' } }, 'QRV-SECRET-CLEAR'],
])('vault_%s from %j to %j is %s', (type, before, after, code) => {
  expect(found(update(`vault_${type}.a`, before, after))).toEqual([code]);
  if (type !== 'mount') expect(found(update(`vault_${type}.a`, after, before))).toEqual([]);
});

describe('a new role', () => {
  const policy = create('vault_policy.app', { name: 'app', policy: 'path "kv/app/*" { capabilities = ["read"] }' });
  const role = (more: object) =>
    create('vault_jwt_auth_backend_role.app', { token_policies: ['default', 'app'], ...more });

  it('needs no approval with its own new policy, but with an existing one', () => {
    expect(found(policy, role({ bound_claims: { sub: 'repo:acme/app:*' } }))).toEqual([]);
    expect(found(role({}))).toEqual(['QRV-IAM-ATTACHED']);
  });

  it('needs approval if it is bound to everybody', () => {
    expect(found(policy, role({ bound_claims: { sub: 'repo:*' } }))).toEqual(['QRV-IAM-WILDCARD']);
  });
});

describe('an ACL policy', () => {
  const hcl = (rules: Record<string, string>) =>
    Object.entries(rules)
      .map(([path, list]) => `path "${path}" {\n  capabilities = ${JSON.stringify(list.split(' '))} # path "*" {\n}`)
      .join('\n');
  const changed = (before: string, policy: string) => found(update('vault_policy.a', { policy: before }, { policy }));

  it.each([
    [{ 'kv/a': 'read' }, { 'kv/a': 'read update' }, ['QRV-IAM-BROADENED']],
    [{ 'kv/a': 'read' }, { 'kv/+': 'read' }, ['QRV-IAM-BROADENED']],
    [{ 'kv/+': 'read' }, { 'kv/*': 'read' }, ['QRV-IAM-BROADENED']],
    [{ 'kv/*': 'read update' }, { 'kv/a/+/b': 'read' }, ['QRV-ACCESS-NARROWED']],
    [{ 'kv/*': 'read update', 'kv/prod/*': 'read' }, { 'kv/*': 'read update' }, ['QRV-IAM-BROADENED']],
    [{ 'kv/prod/*': 'deny' }, { 'kv/prod/a': 'deny' }, ['QRV-IAM-DENY-REMOVED']],
    [{ 'kv/a': 'read' }, { 'kv/a': 'read', 'sys/policies/acl/*': 'update' }, ['QRV-IAM-WILDCARD']],
  ] as [Record<string, string>, Record<string, string>, string[]][])(
    'from %j to %j has %j',
    (before, after, expected) => {
      expect(changed(hcl(before), hcl(after))).toEqual(expected);
    },
  );

  it('means the same as JSON', () => {
    expect(changed(hcl({ 'kv/*': 'read list' }), '{"path":{"kv/*":{"capabilities":["list","read"]}}}')).toEqual([]);
  });

  it('is never passed unread', () => {
    expect(changed('', 'path "kv/*" { policy = "write" }')).toEqual(['QRV-IAM-BROADENED']);
    expect(changed('', 'path "kv/*" {')).toEqual(['QRV-VALUE-UNKNOWN']);
    expect(found(create('vault_generic_endpoint.a', { path: 'auth/userpass/users/a' }))).toEqual(['QRV-VALUE-UNKNOWN']);
  });
});
