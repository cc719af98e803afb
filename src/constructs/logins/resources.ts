// Resources of Terraform's provider `vault` that the logins share.
import type { TerraformResource } from 'cdktf';
import type { Construct } from 'constructs';
import { Resource } from '../cloud/blocks.js';
import { pinned } from '../pinned.js';
import { checkIssuerBefore } from './issuer-check.js';
import type { WorkloadRole } from './validate.js';

/** A resource whose Terraform name is the login's path, and the role's name if it is one. */
export function loginResource(login: Construct, type: string, values: Record<string, unknown>): TerraformResource {
  const id = [login.node.id, values['role_name'] ?? []].flat().join('_');
  return pinned(new Resource(login, type, id, values), id.replace(/[^\w-]|^(?=\d)/g, '_'));
}

/** The arguments that roles of every auth method take. */
export function roleValues(backend: TerraformResource, name: string, { policies, ttl, maxTtl = ttl }: WorkloadRole) {
  return {
    backend: backend.getStringAttribute('path'),
    role_name: name,
    token_policies: policies,
    token_ttl: ttl,
    token_max_ttl: maxTtl,
  };
}

interface JwtLogin<Role> {
  readonly issuer: string;
  readonly ca?: string | undefined;
  readonly audience: string;
  readonly roles: Readonly<Record<string, Role>>;
  /** Identifies the entity. It must not differ between runs, because entities are never deleted. */
  readonly userClaim: string;
  /** Claims for the audit log. */
  readonly logged: readonly string[];
  /** Claims that must all match; undefined ones are left out. */
  readonly boundClaims: (role: Role) => Record<string, string | undefined>;
}

/** Declares a JWT auth method at the construct's id, and its roles. */
export function jwtLogin<Role extends WorkloadRole>(scope: Construct, login: JwtLogin<Role>): void {
  const { issuer, ca, audience, roles, userClaim, logged, boundClaims } = login;
  const backend = loginResource(scope, 'vault_jwt_auth_backend', {
    path: scope.node.id,
    oidc_discovery_url: issuer,
    oidc_discovery_ca_pem: ca,
    bound_issuer: issuer,
    // Kubernetes signs with the algorithm of its key.
    jwt_supported_algs: ['RS256', 'ES256', 'ES384', 'ES512'],
  });
  checkIssuerBefore(backend, issuer, ca);
  for (const [name, role] of Object.entries(roles)) {
    loginResource(scope, 'vault_jwt_auth_backend_role', {
      ...roleValues(backend, name, role),
      role_type: 'jwt',
      user_claim: userClaim,
      claim_mappings: Object.fromEntries(logged.map((claim) => [claim, claim])),
      bound_audiences: [audience],
      bound_claims_type: 'glob',
      bound_claims: boundClaims(role),
      // The provider would take a comma in a branch's name for a list.
      disable_bound_claims_parsing: true,
    });
  }
}
