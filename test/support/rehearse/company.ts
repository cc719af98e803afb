import { generateKeyPairSync } from 'node:crypto';
import type { EngineClient } from '../../../src/engine/index.js';
import type { Original } from './laptop.js';

export const rule = (path: string, ...capabilities: readonly string[]) =>
  `path "${path}" {\n  capabilities = ${JSON.stringify(capabilities)}\n}\n`;

/** Adds a user whose password is its name, with an entity. @returns the entity's id */
export async function addPerson(root: EngineClient, name: string, policies: string, metadata: Record<string, string>) {
  const mount_accessor = (await root.auth.list())['userpass/']?.accessor;
  await root.write(`auth/userpass/users/${name}`, { password: name, token_policies: policies });
  const canonical_id = (await root.write('identity/entity', { name, metadata })).data?.['id'];
  await root.write('identity/entity-alias', { name, canonical_id, mount_accessor });
  return String(canonical_id);
}

export async function tokenOf(root: EngineClient, name: string): Promise<EngineClient> {
  const { auth } = await root.withToken(() => undefined).write(`auth/userpass/login/${name}`, { password: name });
  return root.withToken(String(auth?.['client_token']));
}

/** Adds to {@link Original.fill} what a company collects over the years, and what every tested release accepts. */
export async function furnish({ root }: Original): Promise<void> {
  for (const type of ['kv', 'ssh', 'totp', 'database']) await root.mounts.enable(type, { type });
  for (const type of ['jwt', 'cert']) await root.auth.enable(type, { type });
  await root.write('kv/teams/search/a name #1', { value: 'kept' });
  await root.write('transit/keys/tags', { derived: true, convergent_encryption: true });
  await root.write('totp/keys/console', { generate: true, issuer: 'tests', account_name: 'ops' });

  await root.mounts.enable('issuing', { type: 'pki' });
  const request = await root.write('issuing/intermediate/generate/internal', {
    common_name: 'issuing',
    key_type: 'ec',
  });
  const signing = { csr: request.data?.['csr'], ttl: '40h', permitted_dns_domains: 'corp.test' };
  const certificate = (await root.write('pki/root/sign-intermediate', signing)).data?.['certificate'];
  await root.write('issuing/intermediate/set-signed', { certificate });
  await root.write('issuing/roles/servers', { key_type: 'ec', allowed_domains: 'corp.test', allow_subdomains: true });
  const own = { allowed_domains: '{{identity.entity.metadata.host}}', allowed_domains_template: true };
  await root.write('issuing/roles/own', { key_type: 'ec', ...own, allow_glob_domains: true, allow_bare_domains: true });
  await root.write('ssh/config/ca', { generate_signing_key: true, key_type: 'ed25519' });
  const users = { allowed_users: '{{identity.entity.metadata.accounts}}', allowed_users_template: true };
  await root.write('ssh/roles/own', { key_type: 'ca', allow_user_certificates: true, ...users });

  const connection_url = 'postgresql://{{username}}:{{password}}@127.0.0.1:1/stock';
  const connection = { plugin_name: 'postgresql-database-plugin', connection_url, verify_connection: false };
  await root.write('database/config/stock', { ...connection, username: 'u', password: 'p', allowed_roles: '*' });
  await root.write('database/roles/report', { db_name: 'stock', creation_statements: 'SELECT 1' });

  const team = rule('kv/teams/{{identity.entity.metadata.team}}/*', 'read', 'list');
  await root.policies.put('staff', team + rule('issuing/issue/own', 'update') + rule('ssh/sign/own', 'update'));
  const kim = await addPerson(root, 'kim', 'staff', { team: 'search', host: 'kim.corp.test', accounts: 'kim' });
  await root.write('identity/group', { name: 'readers', policies: 'app', member_entity_ids: kim });
  await root.write('identity/oidc/key/services', { allowed_client_ids: '*', algorithm: 'ES256' });
  await root.write('identity/oidc/role/services', { key: 'services', template: '{"name": {{identity.entity.name}}}' });

  await root.write('auth/approle/role/batch', { token_policies: 'app,staff', secret_id_num_uses: 1 });
  await root.write('auth/token/roles/scheduler', { allowed_policies: 'app', orphan: true, token_period: '48h' });
  const { publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  await root.write('auth/jwt/config', { jwt_validation_pubkeys: publicKey.export({ type: 'spki', format: 'pem' }) });
  const claims = { bound_claims: { ref: 'release/*' }, bound_claims_type: 'glob', claim_mappings: { repo: 'repo' } };
  await root.write('auth/jwt/role/builds', { role_type: 'jwt', user_claim: 'sub', bound_audiences: 'v', ...claims });
  await root.write('auth/cert/certs/hosts', {
    certificate,
    allowed_common_names: '*.corp.test',
    token_policies: 'app',
  });
  await root.write('sys/quotas/rate-limit/logins', { path: 'auth/jwt/', rate: 1 });
}
