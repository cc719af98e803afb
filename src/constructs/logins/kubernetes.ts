import { TerraformStack } from 'cdktf';
import { Construct } from 'constructs';
import type * as z from 'zod';
import { hexSha256 } from '../../lib/index.js';
import type { KubernetesLoginProps, KubernetesRoleProps } from './props.js';
import { type AddRole, jwtLogin, loginResource, roleValues } from './resources.js';
import { kubernetesLogin, kubernetesRole, UID_WITH_HOST, validated, validRole } from './validate.js';

type Role = z.infer<typeof kubernetesRole>;

/**
 * Lets pods of one Kubernetes cluster log in at `auth/ID` with a projected service account token. The stack needs the
 * provider `vault`.
 *
 * @example
 * new KubernetesLogin(stack, 'kubernetes', {
 *   issuer: 'https://oidc.eks.eu-west-1.amazonaws.com/id/EXAMPLE',
 *   audience: 'vault-prod',
 *   roles: { app: { namespace: 'shop', serviceAccount: 'app', policies: ['app-secrets'] } },
 * });
 */
export class KubernetesLogin extends Construct {
  /** URL of the issuer of the tokens; undefined where the API server reviews them. */
  readonly issuer: string | undefined;
  readonly #addRole: AddRole<Role>;

  /** @throws Error when an option is unknown or invalid, or a role is not bound to one service account */
  constructor(scope: Construct, id: string, props: KubernetesLoginProps) {
    super(scope, id);
    const login = validated(id, kubernetesLogin, props);
    this.issuer = login.issuer;
    if (login.issuer === undefined) this.#addRole = tokenReviewLogin(this, login);
    else {
      this.#addRole = jwtLogin(this, {
        ...login,
        issuer: login.issuer,
        userClaim: 'sub',
        logged: ['sub'],
        boundClaims: ({ namespace, serviceAccount, uid }) => ({
          sub: `system:serviceaccount:${namespace}:${serviceAccount}`,
          '/kubernetes.io/serviceaccount/uid': uid,
        }),
      });
    }
  }

  /** Declares one more role. @throws Error as the constructor */
  addRole(name: string, role: KubernetesRoleProps): void {
    const schema = kubernetesRole.refine(({ uid }) => !uid || this.issuer !== undefined, UID_WITH_HOST);
    this.#addRole(name, validRole(this, name, schema, role));
  }
}

/** A pod's token cannot ask for its own review, because the API server is not its audience. */
function tokenReviewLogin(scope: Construct, login: z.infer<typeof kubernetesLogin>): AddRole<Role> {
  const { host, ca, audience, roles, secretVersion: version } = login;
  const path = scope.node.id;
  const backend = loginResource(scope, 'vault_auth_backend', { type: 'kubernetes', path });
  const secret = `ephemeral.vault_kv_secret_v2.setup_${backend.friendlyUniqueId}`;
  TerraformStack.of(scope).addOverride(secret, { mount: 'secret', name: `setup/${path}`, version });
  loginResource(scope, 'vault_kubernetes_auth_backend_config', {
    backend: backend.getStringAttribute('path'),
    kubernetes_host: host,
    kubernetes_ca_cert: ca,
    disable_local_ca_jwt: true,
    disable_iss_validation: true,
    token_reviewer_jwt_wo: `\${trimspace(${secret}.data.token)}`,
    // The provider sends the token only when this number changes, and any update without the token erases it.
    token_reviewer_jwt_wo_version: Number.parseInt(hexSha256(JSON.stringify([version, host, ca])).slice(0, 7), 16),
  });
  const addRole: AddRole<Role> = (name, role) => {
    loginResource(scope, 'vault_kubernetes_auth_backend_role', {
      ...roleValues(backend, name, role),
      audience,
      bound_service_account_namespaces: [role.namespace],
      bound_service_account_names: [role.serviceAccount],
    });
  };
  for (const [name, role] of Object.entries(roles)) addRole(name, role);
  return addRole;
}
