import * as z from 'zod';
import { arm } from '../../cloud-clients/azure/index.js';
import { nullOn } from '../../lib/index.js';
import type { Account, StoredObject } from '../platform.js';
import { permissions } from './permissions.js';
import { NAMED, preflight } from './preflight.js';
import { lockStorage } from './storage-lock.js';

const object = z.object({ properties: z.object({ provisioningState: z.string().optional() }) });

/** The subscription that a stack names. */
export const azureAccount: Account = { preflight, permissions, isWhole, lockStorage };

/** Knows the objects that stacks protect: key vaults and storage accounts. */
async function isWhole({ type, id }: StoredObject): Promise<boolean> {
  const version = { azurerm_key_vault: NAMED.key.version, azurerm_storage_account: NAMED.storage.version }[type];
  const answer = version === undefined ? null : await arm('GET', `${id}?${version}`).catch(nullOn(404));
  return answer !== null && object.parse(answer.found).properties.provisioningState === 'Succeeded';
}
