import * as z from 'zod';
import { admittedNetworks, imageDigest, machineId, serverName } from '../../protocol/index.js';
import { computed, fixedEnvironment, optional, required, resourceSchema } from './attributes.js';

/** The enrollment of one machine: host key pinned, certificate signed, runtime configuration delivered. */
export const quorateMember = resourceSchema('quorate_member', 'A machine enrolled to become a member.', {
  environment: fixedEnvironment,
  machine_id: required(machineId, { requiresReplace: true, description: 'Machine to enroll.' }),
  address: required(z.string(), {
    requiresReplace: true,
    description: 'Address of the machine, a name in its certificate.',
  }),
  slot: required(z.string(), { requiresReplace: true, description: 'Position in the cluster.' }),
  zone: required(z.string(), { requiresReplace: true, description: 'Zone of the machine.' }),
  image: required(imageDigest, {
    requiresReplace: true,
    description: 'Digest of the image that the machine booted from.',
  }),
  engine_version: required(z.string(), { description: 'Version of the engine in the image.' }),
  cluster_name: required(z.string(), { description: 'Name of the cluster, a name in every certificate.' }),
  balancer_address: optional(z.string(), { description: 'Address of the balancer, a name in the certificate.' }),
  names: optional(z.array(serverName), { description: 'Further names of the cluster that the certificate carries.' }),
  networks: optional(admittedNetworks, {
    description: "What the machine's packet filter admits, where no resource of Quorate's declares the machine.",
  }),
  id: computed(machineId, { description: 'The machine that is enrolled.' }),
  enrolled: computed(z.boolean(), { description: 'Whether the machine holds a valid certificate.' }),
});
