import * as z from 'zod';
import { machineId } from '../../protocol/index.js';
import { computed, fixedEnvironment, required, resourceSchema } from './attributes.js';

/**
 * One machine behind one balancer. It is a resource of its own, replaced with its machine, so that a new target is
 * attached before the cluster converges and the old one detached after it.
 */
export const quorateAttachment = resourceSchema('quorate_attachment', 'A machine behind a load balancer.', {
  environment: fixedEnvironment,
  load_balancer_id: required(z.string(), { requiresReplace: true, description: 'Balancer that sends it traffic.' }),
  machine_id: required(machineId, {
    requiresReplace: true,
    description: 'Machine that gets traffic once it is verified.',
  }),
  address: required(z.string(), { requiresReplace: true, description: 'Address of the machine.' }),
  id: computed(z.string(), { description: 'Identity of the attachment.' }),
});
