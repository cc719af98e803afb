import * as z from 'zod';
import { assertCurrentStore, assertOwnStore, openEnvironment } from '../../environment/index.js';
import { assertNotRunning } from '../../operations/deploy/existing-cluster.js';
import { PORTS, QuorateError } from '../../schema/index.js';
import { type Finding, fail, type Surroundings } from './finding.js';

const cluster = z.object({
  balancer_address: z.string().regex(/^[\w.-]+$/),
  port: z.number().default(PORTS.api),
  standby_of: z.undefined().optional(),
});
const machines = z.record(z.string(), z.object({ identity: z.string().optional(), seed: z.string().optional() }));
const synthesised = z.object({
  resource: z.object({
    quorate_cluster: z.object({ cluster }),
    quorate_stock_machine: machines.default({}),
    quorate_hosted_machine: machines.default({}),
  }),
});

/** Checks that the store belongs to the environment and describes what is running. Empty when it does. */
export async function checkStore({ project, environment: name, configuration }: Surroundings): Promise<Finding[]> {
  if (name === null) return [];
  try {
    const environment = openEnvironment(project, name);
    await assertOwnStore(environment);
    await assertCurrentStore(environment);
    await assertNotRunning(environment, endpointOf(configuration));
    return [];
  } catch (error) {
    if (error instanceof QuorateError) return [fail('store', error.message, error.fix)];
    throw error;
  }
}

/** The endpoint of a new cluster on the user's own servers, if the stack specifies it literally. */
export function endpointOf(configuration: unknown) {
  const resource = synthesised.safeParse(configuration).data?.resource;
  const [machine] = Object.values({ ...resource?.quorate_stock_machine, ...resource?.quorate_hosted_machine });
  if (!resource || !machine) return null;
  const { balancer_address: host, port } = resource.quorate_cluster.cluster;
  return { host, port, isVirtual: (machine.identity ?? machine.seed ?? '').includes('virtual_ip') };
}
