import { azureToken } from '../../cloud-clients/azure/index.js';
import { azureIdentity, type EngineIdentity } from '../../engine/index.js';
import type { SealConfiguration } from '../../schema/index.js';
import { OPERATOR_TOKEN_MS } from '../machines/cloud.js';

/** The operator's own login takes the place of the machines' identity. It is only used for Key Vault. */
export function operatorIdentity(seal: SealConfiguration): EngineIdentity {
  if (seal.type !== 'azurekeyvault') throw new Error(`Azure has no key for the seal ${seal.type}`);
  return azureIdentity(seal.client_id ?? '', async (resource) => {
    if (!/^https:\/\/(vault|managedhsm)\./.test(resource))
      throw new Error('the sandbox only gets tokens for Key Vault');
    const token = await azureToken(resource, process.env['ARM_SUBSCRIPTION_ID']);
    return { token, expires: Date.now() + OPERATOR_TOKEN_MS };
  });
}
