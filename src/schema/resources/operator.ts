import * as z from 'zod';
import { anySite } from '../site.js';
import { computed, fixedEnvironment, optional, resourceSchema } from './attributes.js';

/** The SSH key with which deploys log in to an environment's machines. Its private half is in the credential store. */
export const quorateOperator = resourceSchema(
  'quorate_operator',
  'The SSH key with which deploys log in to machines.',
  {
    environment: fixedEnvironment,
    site: optional(anySite, { description: 'Where the machines run, if another provider creates them.' }),
    id: computed(z.string(), { description: 'Identity of the key.' }),
    public_key: computed(z.string(), { description: 'The public key in OpenSSH format.' }),
  },
);
