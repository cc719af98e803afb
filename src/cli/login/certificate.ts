import type { ClusterSpec } from '../../cluster/index.js';
import { ROLES, type RoleName } from '../../custody/index.js';
import { EngineError, EngineUnreachable, type TokenGrant } from '../../engine/index.js';
import { type Environment, entryOf, withCluster } from '../../environment/index.js';
import { CERTIFICATE_MOUNT, QuorateError } from '../../schema/index.js';

/**
 * Gets a token of this role by certificate login, through the load balancer if there is one.
 *
 * @throws QuorateError `QRT-ROLE` when there is no such role in this environment, `QRT-UNREACHABLE` when nothing
 * answers.
 */
export async function requestToken(environment: Environment, spec: ClusterSpec, role: string): Promise<TokenGrant> {
  if (!isRole(role)) throw noSuchRole(environment.name, role);
  const { host, ...through } = await entryOf(environment, spec);
  return await withCluster(environment, spec, async ({ logins }) => {
    try {
      const client = await logins.connect(role, host, through);
      return await client.cert(CERTIFICATE_MOUNT).login(role);
    } catch (error) {
      if (error instanceof EngineUnreachable) throw unreachable(environment.name, error);
      // The engine answers the same when a role does not exist as when it does not accept the certificate.
      if (error instanceof EngineError && (error.status === 400 || error.status === 403)) {
        throw rejected(environment.name, role);
      }
      throw error;
    }
  });
}

function isRole(role: string): role is RoleName {
  return (ROLES as readonly string[]).includes(role);
}

function noSuchRole(environment: string, role: string): QuorateError {
  return new QuorateError(
    'QRT-ROLE',
    `there is no role "${role}" in ${environment}: roles are ${ROLES.join(', ')}`,
    'Choose one with --role. Only a lab has the role admin.',
  );
}

function rejected(environment: string, role: RoleName): QuorateError {
  return new QuorateError(
    'QRT-ROLE',
    `the cluster of ${environment} rejects the login with the role "${role}"`,
    `The role was changed or removed, or the certificate is not valid: see \`quorate status ${environment}\`.`,
  );
}

export function unreachable(environment: string, cause: EngineUnreachable): QuorateError {
  return new QuorateError(
    'QRT-UNREACHABLE',
    `the endpoint of ${environment} does not respond: ${cause.message}`,
    `\`quorate status ${environment}\` shows what is wrong.`,
    { cause },
  );
}
