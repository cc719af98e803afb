import * as z from 'zod';
import { imageDigest, machineId } from '../../protocol/index.js';
import { computed, fixedEnvironment, optional, required, resourceSchema } from './attributes.js';

const fixed = { requiresReplace: true };

/**
 * What another provider needs to create one machine: a name that was never used, and user data. The machine's resources
 * are replaced whenever this one is.
 */
export const quorateGeneration = resourceSchema(
  'quorate_generation',
  'Name and user data for one machine of another provider.',
  {
    environment: fixedEnvironment,
    slot: required(z.string().regex(/^[a-z]+$/, 'a slot is named with lower-case letters'), {
      ...fixed,
      description: 'Position in the cluster; a machine is replaced, its slot stays.',
    }),
    zone: required(z.string(), { ...fixed, description: 'Name of the zone that the machine is in.' }),
    image: required(imageDigest, { ...fixed, description: 'Digest of the image that the machine is set up from.' }),
    settings: required(z.string(), {
      ...fixed,
      description: 'Any text that changes with the settings of the machine, for example their checksum.',
    }),
    resources: optional(z.array(z.string()), {
      description: "Addresses of the machine's resources, the server first. Reviews and healing find them by it.",
    }),
    id: computed(machineId, { description: "Id of the machine's node, never used again." }),
    name: computed(z.string(), { description: 'Name for the server: the environment, a dash and the id.' }),
    user_data: computed(z.string(), { description: 'For cloud-init. It is valid for one server, once.' }),
    ssh_key: computed(z.string(), { description: 'The public key in the user data, for a provider that demands one.' }),
    status: computed(z.enum(['usable', 'unused', 'spoiled', 'stopped', 'gone']), {
      description: 'Planned as usable: anything else seen is a reason to replace.',
    }),
  },
);
