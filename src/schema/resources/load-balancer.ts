import * as z from 'zod';
import { tcpPort } from '../../protocol/index.js';
import { computed, fixedEnvironment, optional, resourceSchema } from './attributes.js';
import { machineStatus } from './machine.js';

/** The local platform's balancer: layer 4, health checks, draining, fails open as a network load balancer does. */
export const quorateLoadBalancer = resourceSchema('quorate_load_balancer', 'A load balancer of the local platform.', {
  environment: fixedEnvironment,
  bind_address: optional(z.ipv4(), {
    requiresReplace: true,
    description: 'Loopback address to listen on; one is chosen when it is left out.',
  }),
  port: optional(tcpPort, { description: 'Port on which clients connect; 8200 when it is left out.' }),
  named: optional(z.boolean(), {
    description: 'Whether nodes serve its clients with the certificate of the cluster’s own names.',
  }),
  id: computed(z.string(), { description: 'Identity of the balancer.' }),
  status: computed(machineStatus, { description: 'Planned as running: a balancer that exited is started again.' }),
  address: computed(z.string(), { description: 'Address on which clients reach the cluster.' }),
});
