import * as z from 'zod';
import { architecture, imageDigest, machineId } from '../../protocol/index.js';
import { provisioningStep } from '../image.js';
import { computed, fixedEnvironment, optional, required, resourceSchema } from './attributes.js';

const fixed = { requiresReplace: true };

/** A server of another provider that has booted a stock system, and was set up as a machine over SSH. */
export const quorateStockMachine = resourceSchema(
  'quorate_stock_machine',
  'A server of another provider, set up as a machine.',
  {
    environment: fixedEnvironment,
    generation: required(machineId, {
      ...fixed,
      description: 'Id of the generation that the server was created with.',
    }),
    server_id: required(z.string(), {
      ...fixed,
      description: 'What its provider calls the server. It must stay the same as long as the server exists.',
    }),
    address: required(z.string(), {
      ...fixed,
      description: 'IPv4 address of the server. Ignore its changes: a provider may report none while a server is off.',
    }),
    slot: required(z.string(), { ...fixed, description: 'The same as in the quorate_generation.' }),
    zone: required(z.string(), { ...fixed, description: 'The same as in the quorate_generation.' }),
    image: required(imageDigest, { ...fixed, description: 'The same as in the quorate_generation.' }),
    architecture: optional(architecture, { ...fixed, description: 'Architecture of the image; amd64 by default.' }),
    identity: required(z.string(), {
      description:
        'JSON: under `access` the networks of `operators`, `members` and `balancers`, which change in place; settings of the entry.',
    }),
    packages: optional(z.array(z.string().regex(/^[a-z0-9][a-z0-9.+-]+$/, 'expected the name of a Debian package')), {
      ...fixed,
      default: [],
      description: 'Packages that are installed in addition to those that every machine needs.',
    }),
    provision: optional(z.array(provisioningStep), {
      ...fixed,
      default: [],
      anyLineEnds: true,
      description: "The provisioning steps of the image. They run on the server after Quorate's own.",
    }),
    id: computed(machineId, { description: 'Id of the node.' }),
  },
);
