import * as z from 'zod';
import { architecture, clientListener, imageDigest, machineId, nodeAddress } from '../../protocol/index.js';
import { clientTls, host, hostLogin } from '../host.js';
import { computed, fixedEnvironment, optional, required, resourceSchema } from './attributes.js';
import { machineStatus } from './machine.js';

const fixed = { requiresReplace: true };

/** A machine inside a server that exists already. Only its networks, and the server's name and login, can change during its life. */
export const quorateHostedMachine = resourceSchema('quorate_hosted_machine', 'A machine on an existing server.', {
  environment: fixedEnvironment,
  slot: required(z.string(), {
    ...fixed,
    description: 'Position in the cluster; a machine is replaced, its slot stays.',
  }),
  zone: required(z.string(), { ...fixed, description: 'Name of the zone that its host is in.' }),
  image: required(imageDigest, { ...fixed, description: 'Digest of the image that it boots from.' }),
  bake: optional(z.string(), {
    description: 'Its `quorate_image` as JSON. That image is baked if this workstation does not have it.',
  }),
  architecture: optional(architecture, { ...fixed, description: 'Architecture of its image; amd64 by default.' }),
  host: required(host.shape.address, {
    description: 'Address or name of the server that runs it. Another server replaces it; another name does not.',
  }),
  login: required(hostLogin, { description: 'How deploys log in to the server with SSH.' }),
  node_addresses: required(z.array(nodeAddress).min(1), {
    description:
      "Addresses of which it takes a free one: unused IP addresses, or the server's own with the ports 8210 and 8220. It is replaced when its own leaves the list.",
  }),
  gateway: optional(z.ipv4(), { ...fixed, description: 'Its default gateway; without it, that of the server.' }),
  listener: optional(clientListener, {
    ...fixed,
    description: "The clients' listener, with certificate and key files on the server; without files it has no TLS.",
  }),
  client_tls: optional(clientTls, {
    description: 'What that certificate is verified with before the machine is created.',
  }),
  seed: required(z.string(), {
    description:
      'JSON with the networks that may connect (`access`), and what else it has to know when it boots. Only a change of the rest replaces it.',
  }),
  id: computed(machineId, { description: 'Identity of this machine object, never used again.' }),
  address: computed(z.string(), { description: 'Its own address.' }),
  status: computed(machineStatus, { description: 'Planned as running: one that is off is started or replaced.' }),
});
