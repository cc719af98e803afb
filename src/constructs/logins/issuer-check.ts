import { TerraformResource, TerraformStack } from 'cdktf';
import { Resource } from '../cloud/blocks.js';
import { pinned } from '../pinned.js';

const MOUNT = 'issuer-check';

/**
 * Has the cluster contact an issuer before a `vault_jwt_auth_backend` is created, so that a failed deploy can be
 * repeated. On a wrong issuer that resource leaves its auth method enabled and drops out of the state, and the next
 * deploy fails with "path is already in use". The check uses the auth method `issuer-check`, which has no roles.
 *
 * @param ca certificate (PEM) of the issuer's CA, if the nodes' system does not trust it
 * @example
 * checkIssuerBefore(oidcBackend, 'https://login.example.com');
 */
export function checkIssuerBefore(backend: TerraformResource, issuer: string, ca?: string): void {
  const stack = TerraformStack.of(backend);
  const existing = stack.node.tryFindChild(`vault_auth_backend-${MOUNT}`);
  const description = 'Tests issuers before they are configured. Has no roles.';
  const mount = TerraformResource.isTerraformResource(existing)
    ? existing
    : new Resource(stack, 'vault_auth_backend', MOUNT, { type: 'jwt', path: MOUNT, description });
  pinned(mount, MOUNT);
  const values = {
    path: `auth/${MOUNT}/config`,
    data_json: JSON.stringify({ oidc_discovery_url: issuer, oidc_discovery_ca_pem: ca }),
    // All issuers are written to this path, and nothing uses what it holds.
    disable_read: true,
    disable_delete: true,
  };
  const check = new Resource(backend, 'vault_generic_endpoint', MOUNT, values, { dependsOn: [mount] });
  pinned(check, `${backend.friendlyUniqueId}_issuer`);
  backend.dependsOn = [...(backend.dependsOn ?? []), `vault_generic_endpoint.${check.friendlyUniqueId}`];
}
