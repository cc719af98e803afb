import { TerraformStack } from 'cdktf';
import { Construct } from 'constructs';
import type * as z from 'zod';
import { hexSha256 } from '../../lib/index.js';
import type { KubernetesLoginProps } from './props.js';
import { jwtLogin, loginResource, roleValues } from './resources.js';
import { kubernetesLogin, validated } from './validate.js';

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
  /** @throws Error when an option is unknown or invalid, or a role is not bound to one service account */
  constructor(scope: Construct, id: string, props: KubernetesLoginProps) {
    super(scope, id);
    const login = validated(id, kubernetesLogin, props);
    if (login.issuer === undefined) tokenReviewLogin(this, login);
    else {
      jwtLogin(this, {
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
}

/** A pod's token cannot ask for its own review, because the API server is not its audience. */
function tokenReviewLogin(scope: Construct, login: z.infer<typeof kubernetesLogin>): void {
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
  for (const [name, role] of Object.entries(roles)) {
    loginResource(scope, 'vault_kubernetes_auth_backend_role', {
      ...roleValues(backend, name, role),
      audience,
      bound_service_account_namespaces: [role.namespace],
      bound_service_account_names: [role.serviceAccount],
    });
  }
}
