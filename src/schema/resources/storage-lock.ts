import * as z from 'zod';
import { anySite } from '../site.js';
import { computed, fixedEnvironment, required, resourceSchema } from './attributes.js';

/** Azure refuses to delete a locked policy, so a resource that tries to, like that of azurerm, blocks every destroy. */
export const quorateStorageLock = resourceSchema(
  'quorate_storage_lock',
  'A retention policy that keeps a storage container with blobs from being deleted. A destroy leaves it.',
  {
    environment: fixedEnvironment,
    site: required(anySite, { description: 'The site of the quorate_operator.' }),
    container: required(z.string(), { requiresReplace: true, description: 'Resource ID of the container.' }),
    days: required(z.number().int().min(0), {
      description: 'Locked retention of each blob; it can only be raised. 0 for an unlocked policy of one day.',
    }),
    id: computed(z.string(), { description: 'The same as `container`.' }),
  },
);
