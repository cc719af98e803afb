import * as z from 'zod';
import { imageDigest, machineId } from '../../protocol/index.js';
import { machineLimits } from '../host.js';
import { computed, fixedEnvironment, optional, required, resourceSchema } from './attributes.js';

/**
 * State of a machine as its platform reports it. `halted` is one that stopped together with most of its cluster: its
 * data is needed, so it is started again and not replaced.
 */
export const machineStatus = z.enum(['running', 'stopped', 'halted', 'unknown']);

const fixed = { requiresReplace: true };

/** One machine object of the local platform. Nothing about it changes during its life: a change is a new machine. */
export const quorateMachine = resourceSchema('quorate_machine', 'A machine of the local platform.', {
  environment: fixedEnvironment,
  role: required(z.enum(['member', 'seal']), {
    ...fixed,
    description: 'Whether it becomes a member of the cluster, or unseals one.',
  }),
  slot: required(z.string(), {
    ...fixed,
    description: 'Position in the cluster; a machine is replaced, its slot stays.',
  }),
  zone: required(z.string(), { ...fixed, description: 'Name of the zone that it is in; a label on this platform.' }),
  image: required(imageDigest, { ...fixed, description: 'Digest of the image that it boots from.' }),
  limits: optional(machineLimits, { ...fixed, description: 'Memory and processors that an nspawn machine may use.' }),
  id: computed(machineId, { description: 'Identity of this machine object, never used again.' }),
  address: computed(z.string(), { description: 'Address of this machine object alone.' }),
  status: computed(machineStatus, { description: 'Planned as running: anything else seen is a reason to replace.' }),
});
