import * as z from 'zod';
import { environmentName, nodeAddress } from '../../protocol/index.js';
import { host } from '../host.js';
import { computed, optional, required, resourceSchema } from './attributes.js';

const slottedHost = z.object({
  address: host.shape.address,
  node_addresses: z.array(nodeAddress),
  /** Whether its node is a non-voter in the secondary site. */
  follower: z.boolean().default(false),
});

/** Remembers which slot each existing server has, so that the order in which a stack lists them does not matter. */
export const quorateSlots = resourceSchema('quorate_slots', 'Gives each existing server a slot, which it keeps.', {
  environment: required(environmentName, { description: 'Name of the environment that it belongs to.' }),
  hosts: optional(z.array(slottedHost), {
    default: [],
    description: 'The servers. New ones take the free slots in this order; another order alone is no change.',
  }),
  id: computed(z.string(), { description: 'Identity of the assignment.' }),
  by_address: computed(z.record(z.string(), z.string()), {
    description: 'The slot of each server, by its address. It is known when Terraform plans.',
  }),
});
