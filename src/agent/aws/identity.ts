import type { Roles } from '../../cloud-clients/aws/roles.js';
import { openRoles } from '../../cloud-clients/aws/roles.js';
import { awsIdentity } from '../../engine/cloud-identity.js';
import { cachedToken } from '../../lib/cached-token.js';

/**
 * The engine's own IAM role, which the machine's role may assume.
 *
 * @param roles called for each new session: the agent may learn its proxy after it has started
 */
export function onAws(role: string, machineId: string, roles: () => Promise<Roles>, now = Date.now) {
  const credentials = cachedToken(async () => {
    const assumed = await (await roles()).assume(role, machineId);
    return { ...assumed, expires: assumed.expiration.getTime() };
  }, now);
  return { ...awsIdentity(credentials), rules: [] };
}

export const rolesIn = (region: string) => () => openRoles({ region });
