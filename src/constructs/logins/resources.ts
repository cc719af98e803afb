// Resources of Terraform's provider `vault` that the logins share.
import type { TerraformResource } from 'cdktf';
import type { Construct } from 'constructs';
import { Resource } from '../cloud/blocks.js';
import { pinned } from '../pinned.js';
import { checkIssuerBefore } from './issuer-check.js';
import { requirePolicies } from './policy-names.js';
import type { WorkloadRole } from './validate.js';

/** A resource whose Terraform name is the login's path, and the role's name if it is one. */
export function loginResource(login: Construct, type: string, values: Record<string, unknown>): TerraformResource {
  const { role_name: role, ...rest } = values;
  const id = [login.node.id, role ?? []].flat().join('_');
  // The one resource that calls it otherwise.
  const given = type === 'vault_aws_auth_backend_role' ? { ...rest, role } : values;
  return pinned(new Resource(login, type, id, given), id.replace(/[^\w-]|^(?=\d)/g, '_'));
}

/** The arguments that roles of every auth method take. Synthesis fails unless the app declares the role's `policies`. */
export function roleValues(backend: TerraformResource, name: string, role: WorkloadRole) {
  const { policies, existingPolicies, ttl, maxTtl = ttl } = role;
  requirePolicies(backend, `The role ${name} of ${backend.node.scope?.node.id}`, policies);
  return {
    backend: backend.getStringAttribute('path'),
    role_name: name,
    token_policies: [...policies, ...existingPolicies],
    token_ttl: ttl,
    token_max_ttl: maxTtl,
  };
}

/** Declares one more role of an auth method. */
export type AddRole<Role> = (name: string, role: Role) => void;

interface JwtLogin<Role> {
  readonly issuer: string;
  readonly ca?: string | undefined;
  readonly audience: string;
  readonly roles: Readonly<Record<string, Role>>;
  /** Identifies the entity. It must not differ between runs, because entities are never deleted. */
  readonly userClaim: string;
  /** Claims for the audit log. */
  readonly logged: readonly string[];
  /** Claims that must all match, each its value or one of its values; undefined ones are left out. */
  readonly boundClaims: (role: Role) => Record<string, string | readonly string[] | undefined>;
}

/** Declares a JWT auth method at the construct's id, and its roles. */
export function jwtLogin<Role extends WorkloadRole>(scope: Construct, login: JwtLogin<Role>): AddRole<Role> {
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
  const addRole: AddRole<Role> = (name, role) => {
    const claims = Object.entries(boundClaims(role)).map(([claim, value]) => [claim, [value ?? []].flat()] as const);
    loginResource(scope, 'vault_jwt_auth_backend_role', {
      ...roleValues(backend, name, role),
      role_type: 'jwt',
      user_claim: userClaim,
      claim_mappings: Object.fromEntries(logged.map((claim) => [claim, claim])),
      bound_audiences: [audience],
      bound_claims_type: 'glob',
      bound_claims: Object.fromEntries(
        claims.flatMap(([claim, values]) => (values.length > 0 ? [[claim, values.join()]] : [])),
      ),
      // The provider would take a comma in a branch's name for a list.
      disable_bound_claims_parsing: claims.every(([, values]) => values.length < 2),
    });
  };
  for (const [name, role] of Object.entries(roles)) addRole(name, role);
  return addRole;
}
